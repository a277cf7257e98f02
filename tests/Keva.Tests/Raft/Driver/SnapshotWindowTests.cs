using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Tests.Raft.Harness;

namespace Keva.Tests.Raft.Driver;

/// <summary>A snapshot of 100 chunks goes over a link whose round trip takes one tick.</summary>
public sealed class SnapshotWindowTests
{
    private const int Chunks = 100;
    private const long TenChunks = 10_500;

    private readonly ServerUnderTest follower = new(2);
    private readonly ServerUnderTest leader;
    private readonly Queue<InstallSnapshotRequest> link = new();
    private int mostUnderWay;
    private int sent;

    public SnapshotWindowTests()
    {
        var log = string.Join(' ', Enumerable.Repeat("1:" + new string('x', 1000), Chunks));
        var options = ServerUnderTest.Options with { RetainedLogEntries = 0 };
        leader = new ServerUnderTest(1, ServerSetup.InTerm(1, log) with { Options = options });
        leader.Machine.EntriesPerChunk = 1;
        leader.Receive(3, new HeartbeatRequest(new Term(1), new LogIndex(Chunks), 1, StateHashMark.None)).Machine.TakeCheckpoint();
        leader.Elect().Receive(2, new AppendEntriesRejected(leader.Term, new LogIndex(Chunks), EntryId.Zero, LogIndex.Zero));
        leader.SnapshotWindow = follower.SnapshotWindow = TenChunks;
    }

    [Theory]
    [InlineData(TenChunks, 9 * TenChunks, 10, 13)]
    [InlineData(9 * TenChunks, TenChunks, 10, 13)]
    [InlineData(TenChunks, 0, 1, Chunks)]
    [InlineData(0, TenChunks, 1, Chunks)]
    public void The_smaller_of_both_windows_limits_the_chunks_under_way(long ofLeader, long ofFollower, int underWay, int roundTrips)
    {
        leader.SnapshotWindow = ofLeader;
        follower.SnapshotWindow = ofFollower;

        Assert.Equal(roundTrips, Transfer(chunks => chunks));
        Assert.Equal((underWay, Chunks), (mostUnderWay, sent));
    }

    [Fact]
    public void Reordered_and_duplicated_chunks_are_not_sent_again()
    {
        Transfer(chunks => chunks.Reverse().Concat(chunks));

        Assert.Equal(Chunks, sent);
    }

    [Fact]
    public void A_lost_chunk_costs_at_most_one_window()
    {
        var attempts = 0;
        Transfer(chunks => chunks.Where(chunk => chunk.ChunkNumber != 50 || attempts++ > 0));

        Assert.InRange(sent, Chunks + 1, Chunks + 10);
        Assert.Single(follower.Machine.Begun);
    }

    [Fact]
    public void A_slow_link_gets_a_short_queue()
    {
        Assert.Equal(Chunks, Transfer(chunks => chunks, chunksPerTick: 1));
        Assert.InRange(mostUnderWay, 2, 9);
    }

    /// <summary>Returns the number of round trips.</summary>
    private int Transfer(Func<IEnumerable<InstallSnapshotRequest>, IEnumerable<InstallSnapshotRequest>> network, int chunksPerTick = Chunks)
    {
        var roundTrips = 0;
        for (; follower.Machine.Applied.Count < Chunks; roundTrips++)
        {
            Assert.True(roundTrips < 2 * Chunks, "the transfer ends");
            foreach (var chunk in leader.SentOf<InstallSnapshotRequest>())
            {
                link.Enqueue(chunk);
                sent++;
            }

            mostUnderWay = Math.Max(mostUnderWay, link.Count);
            var arriving = Enumerable.Range(0, Math.Min(link.Count, chunksPerTick)).Select(_ => link.Dequeue()).ToList();
            follower.Forget().Do(driver => network(arriving).ToList().ForEach(chunk => driver.Receive(leader.Id, chunk, follower.Now)));
            leader.Forget().Tick().AnswerHeartbeats(3);
            follower.SentOf<InstallSnapshotResponse>().ToList().ForEach(answer => leader.Receive(2, answer));
        }

        return roundTrips;
    }
}
