using System.Collections.Concurrent;
using System.Text;
using Akka.Actor;
using Keva.Journal.Checkpoints;
using Keva.Node.Backups.Files;
using Keva.Node.Backups.Transfer;
using Keva.Node.Contracts.Messages;
using Keva.Node.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Routing.Forwarding;
using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Tests.Node.Backups.Files;
using Keva.Tests.Node.Dispatch;
using Keva.Tests.Node.Routing.Forwarding;

namespace Keva.Tests.Node.Backups.Transfer;

/// <summary>A node without a replica of a space reads a snapshot of the space from a member.</summary>
public sealed class RemoteSnapshotTests : IDisposable
{
    private static readonly string[] Keys = ["s/1", "s/2", "s/3", "s/4", "s/5"];
    private static readonly TimeSpan Deadline = NodeActors.Deadline;

    private readonly NodeActors actors = new();
    private readonly ManualTime time = new();
    private readonly ConcurrentDictionary<NodeId, IActorRef> members = [];
    private readonly SemaphoreSlim measurements = new(0);
    private readonly IActorRef forwarder;

    public RemoteSnapshotTests() =>
        forwarder = RemoteSpace.Start(actors.System, RemoteSpace.Setup(Deadline, TimeSpan.FromMilliseconds(300), TimeProvider.System));

    public void Dispose()
    {
        actors.Dispose();
        measurements.Dispose();
    }

    [Fact]
    public async Task A_snapshot_is_read_from_one_member_and_closed_on_disposal()
    {
        var opened = new FakeSnapshot(Keys, chunk: 2, revision: 7);
        Connect((2, Serving(opened)), (3, Serving(new FakeSnapshot([], chunk: 1, revision: 9))));

        var snapshot = await OpenAsync();

        Assert.Equal((7, Keys.Length), (snapshot.Metadata.Revision, snapshot.RecordCount));
        Assert.Equal(Keys, await ReadAllAsync(snapshot));
        snapshot.Dispose();
        await opened.Closed.Task.WaitAsync(Deadline);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_member_tells_the_upper_bound_of_its_snapshot_only_to_a_node_that_asks_for_it(bool asks)
    {
        var bound = new EntryId(new LogIndex(8), new Term(2));
        var served = new BackupOpening(new FakeSnapshot(Keys, chunk: 2, revision: 7), null) { UpperBound = bound };
        Connect((2, Member(_ => Task.FromResult(served))));
        var space = ForwarderActor.GatewayOf(forwarder, RemoteSpace.Group);

        var opening = await RemoteSnapshot.OpenAsync(space, "s/", new(7) { WantsUpperBound = asks }, Deadline, time, CancellationToken.None)
            .WaitAsync(Deadline);

        using var snapshot = opening.Snapshot;
        Assert.NotNull(snapshot);
        Assert.Equal(asks ? bound : null, opening.UpperBound);
    }

    [Fact]
    public async Task A_snapshot_read_fails_instead_of_switching_members_when_its_member_dies()
    {
        Connect(
            (2, Serving(new FakeSnapshot(Keys, chunk: 2, revision: 7))), (3, Serving(new FakeSnapshot(Keys, chunk: 2, revision: 8))));
        using var snapshot = await OpenAsync();
        Assert.NotNull((await ReadAsync(snapshot, 0)).Chunk);

        forwarder.Tell(new PeerDisconnected(new NodeId(2)));

        var reading = await ReadAsync(snapshot, 1);
        Assert.Null(reading.Chunk);
        Assert.Contains("the space 's/' cannot be read: the connection to the member", reading.Problem!.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_restarted_member_refuses_chunk_requests_for_its_earlier_snapshot()
    {
        Connect((2, Serving(new FakeSnapshot(Keys, chunk: 2, revision: 7))));
        using var snapshot = await OpenAsync();
        members[new NodeId(2)] = Serving(new FakeSnapshot(Keys, chunk: 2, revision: 8), firstNumber: 500);
        using var other = await OpenAsync();

        Assert.Contains("no longer has the snapshot", (await ReadAsync(snapshot, 0)).Problem!.Message, StringComparison.Ordinal);
        Assert.NotNull((await ReadAsync(other, 0)).Chunk);
    }

    [Fact]
    public async Task Opening_a_snapshot_falls_back_to_the_next_member_after_a_failure()
    {
        var full = Member(_ => Task.FromResult(new BackupOpening(null, new KevaFailure(KevaError.DiskFull, "full"))));
        var broken = Member(_ => Task.FromException<BackupOpening>(new IOException("broken")));
        Connect((2, full), (3, broken), (4, Serving(new FakeSnapshot(Keys, chunk: 2, revision: 7))));

        using var snapshot = await OpenAsync();

        Assert.Equal(7, snapshot.Metadata.Revision);
    }

    [Fact]
    public async Task Opening_a_snapshot_waits_for_a_slow_member()
    {
        var opening = new TaskCompletionSource<BackupOpening>();
        Connect((2, Member(_ => opening.Task)));
        var opened = OpenAsync();
        await measurements.WaitAsync(Deadline);
        await measurements.WaitAsync(Deadline);

        opening.SetResult(new BackupOpening(new FakeSnapshot(Keys, chunk: 2, revision: 7), null));

        using var snapshot = await opened;
        Assert.Equal(Keys, await ReadAllAsync(snapshot));
    }

    [Fact]
    public async Task A_snapshot_stays_open_until_the_requesting_node_goes_silent()
    {
        var opened = new FakeSnapshot(Keys, chunk: 2, revision: 7);
        Connect((2, Serving(opened)));
        using var snapshot = await OpenAsync();
        for (var i = 0; i < 12; i++)
        {
            time.Advance(TimeSpan.FromSeconds(10));
            await measurements.WaitAsync(Deadline);
        }

        Assert.Equal(Keys, await ReadAllAsync(snapshot));
        Assert.False(opened.Closed.Task.IsCompleted);

        members[new NodeId(2)] = ActorRefs.Nobody;
        time.Advance(SpaceSnapshotsActor.MaxSilence + TimeSpan.FromSeconds(1));
        await opened.Closed.Task.WaitAsync(Deadline);
    }

    [Fact]
    public async Task A_member_limits_open_snapshots_and_refuses_out_of_range_chunks()
    {
        var member = Member(_ => Task.FromResult(new BackupOpening(new FakeSnapshot(["s/1", "s/2"], chunk: 1, revision: 7), null)));
        var number = 0L;
        for (var i = 0; i < SpaceSnapshotsActor.MaxOpen; i++)
        {
            number = (await member.Ask<SpaceSnapshotState>(new OpenSpaceSnapshot(0), Deadline)).Number;
        }

        Assert.NotNull((await member.Ask<SpaceSnapshotState>(new OpenSpaceSnapshot(0), Deadline)).Error);
        var readable = new List<bool>();
        foreach (var chunk in (long[])[1, 0, 1, 2])
        {
            readable.Add((await member.Ask<SpaceSnapshotChunk>(new ReadSpaceSnapshot(number, chunk), Deadline)).Chunk is not null);
        }

        Assert.Equal([false, true, true, false], readable);
        await member.Ask<SpaceSnapshotState>(new CloseSpaceSnapshot(number), Deadline);
        Assert.Null((await member.Ask<SpaceSnapshotState>(new OpenSpaceSnapshot(0), Deadline)).Error);
    }

    private static Task<ChunkReading> ReadAsync(ICheckpointSnapshot snapshot, long chunk)
    {
        var reading = new TaskCompletionSource<ChunkReading>(TaskCreationOptions.RunContinuationsAsynchronously);
        snapshot.Read(chunk, reading.SetResult);
        return reading.Task.WaitAsync(Deadline);
    }

    private static async Task<List<string>> ReadAllAsync(ICheckpointSnapshot snapshot)
    {
        var keys = new List<string>();
        for (var (number, isLast) = (0L, false); !isLast; number++)
        {
            var chunk = (await ReadAsync(snapshot, number)).Chunk!;
            keys.AddRange(chunk.Records.Select(record => Encoding.UTF8.GetString(record.Key.Span)));
            isLast = chunk.IsLast;
        }

        return keys;
    }

    private async Task<ICheckpointSnapshot> OpenAsync()
    {
        var space = ForwarderActor.GatewayOf(forwarder, RemoteSpace.Group);
        var opening = await RemoteSnapshot.OpenAsync(space, "s/", new(0), Deadline, time, CancellationToken.None).WaitAsync(Deadline);
        Assert.Null(opening.Failure);
        return opening.Snapshot!;
    }

    private IActorRef Serving(FakeSnapshot snapshot, long firstNumber = 0) =>
        Member(_ => Task.FromResult(new BackupOpening(snapshot, null)), firstNumber);

    private IActorRef Member(Func<CancellationToken, Task<BackupOpening>> open, long firstNumber = 0)
    {
        var begin = time.GetTimestamp();
        return actors.System.ActorOf(
            ActorProps.Create(() => new SpaceSnapshotsActor(new NodeId(2), (_, stop) => open(stop), Now, firstNumber)));

        TimeSpan Now() => time.GetElapsedTime(begin);
    }

    /// <summary>Connects the node to these members. Requests and answers travel as bytes.</summary>
    private void Connect(params (int Number, IActorRef Actor)[] served)
    {
        foreach (var (number, actor) in served)
        {
            members[new NodeId((ulong)number)] = actor;
        }

        RemoteSpace.Connect(forwarder, sent => _ = DeliverAsync(sent), members.Keys);
    }

    private async Task DeliverAsync(SendToPeer sent)
    {
        var request = (ClientRequest)sent.Message;
        var decoded = SpaceRequests.Decode(request.Content)!;
        if (members[sent.To] is { } member && !member.IsNobody())
        {
            var answer = await member.Ask<object>(decoded, Deadline);
            forwarder.Tell(new AnswerReceived(sent.To, sent.Group, new ClientAnswer(request.Number, AnswerBytes.Encode(answer, default))));
            if (decoded is KeepSpaceSnapshot)
            {
                measurements.Release();
            }
        }
    }
}
