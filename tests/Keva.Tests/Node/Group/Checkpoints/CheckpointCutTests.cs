using Akka.Actor;
using Keva.Client;
using Keva.Client.Requests.Writes;
using Keva.Journal;
using Keva.Node.Configuration;
using Keva.Node.Contracts.Messages;
using Keva.Node.Contracts.Statistics;
using Keva.Node.Dispatch;
using Keva.Node.Group;
using Keva.Node.Group.Checkpoints;
using Keva.Node.Hosting.Settings;
using Keva.Node.Memory;
using Keva.Raft;
using Keva.Raft.Log;
using Keva.Raft.Membership;
using Keva.Simulator.Actors;
using Keva.Simulator.Disks;
using Keva.Store;
using Keva.Store.Batches;
using Keva.Store.Commands;
using Microsoft.Extensions.Logging.Abstractions;

namespace Keva.Tests.Node.Group.Checkpoints;

/// <summary>Each entry sets a key of its own, so index, revision and the number of keys are equal.</summary>
public sealed class CheckpointCutTests : IDisposable
{
    private readonly DeterministicDispatcher world = new(seed: 1);
    private readonly SimulatedCheckpointDisk disk =
        new() { MaximumLatency = TimeSpan.FromSeconds(1), MinimumLatency = TimeSpan.FromSeconds(1) };

    private readonly SimulatedCheckpointStore checkpoints;
    private readonly IActorRef store;

    public CheckpointCutTests()
    {
        var host = world.AddHost("n1");
        checkpoints = new SimulatedCheckpointStore(disk, (delay, action) => world.Schedule(delay, action), new Random(1));
        var setup = new StoreActorSetup(
            new StateMachine(),
            Session: 1,
            ClusterConfiguration.OfVoters([new RaftMember(new NodeId(1), "n1", "n1:1", "n1:2")], CommandVersions.Latest),
            checkpoints,
            SettingsLoader.Load(new StartOptions()).Settings!.Journal with { CheckpointMaxLogEntries = 10 },
            HistoryBytes: 2000,
            host.TimeProvider,
            NullLogger.Instance,
            new StoreStatistics(),
            Observer: null)
        {
            ShowSpaces = _ => { },
            Revisions = new(host.TimeProvider),
            Memory = NodeMemory.Account.Standalone(),
        };
        setup.Revisions.Features = setup.Revisions.Features with { HasGroups = true };
        store =
            host.StartSystem("keva").ActorOf(ActorProps.Create(() => new StoreActor(setup, ActorRefs.Nobody, ActorRefs.Nobody)), "store");
    }

    public void Dispose() => checkpoints.Dispose();

    [Fact]
    public async Task A_checkpoint_cut_gets_its_exact_revision_despite_later_writes()
    {
        Apply(1, 10);
        CheckpointCut[] cuts = [Cut(15), Cut(15), Cut(998)];

        Apply(11, 1000);
        world.AdvanceBy(TimeSpan.FromSeconds(30));

        foreach (var cut in cuts)
        {
            Assert.True(cut.Opened.IsCompleted);
            Assert.Equal(cut.Revision, (await cut.Opened).Snapshot!.Metadata.Revision);
            Assert.Empty(cut.Earlier!.All);
        }

        Assert.Equal(1000, Load().Count);
    }

    [Fact]
    public void A_checkpoint_cut_at_a_past_revision_has_the_log_index_and_keys_of_that_revision()
    {
        Apply(1, 5);

        var earlier = Cut(3).Earlier!;

        Assert.Equal(3, earlier.Applied.Index.Value);
        Assert.Equal(2, earlier.All.Count);
    }

    [Theory]
    [InlineData(2, 2, null)]
    [InlineData(3, 2, 3L)]
    [InlineData(4, 2, 3L)]
    [InlineData(5, 3, null)]
    public void A_checkpoint_cut_within_a_batch_has_that_entry_as_its_upper_bound(long revision, long index, long? upperBound)
    {
        List<KevaTransaction> calls = [.. "abc".Select(key => new KevaTransaction { Then = [KevaCommand.Set($"{key}", "1")] })];
        var batch = WriteBatchCodec.Decode(EntryFormat.Write(calls))!.Encode(new ProposalOrigin(2, 1));
        Apply(1, 2);
        Tell(new ApplyEntries(new EntryBatch([new LogEntry(new LogIndex(3), new Term(1), EntryKind.Command, batch)])));

        var earlier = Cut(revision).Earlier!;

        Assert.Equal((index, upperBound), (earlier.Applied.Index.Value, earlier.UpperBound?.Index.Value));
    }

    [Fact]
    public async Task A_checkpoint_cut_at_a_compacted_revision_fails_at_once()
    {
        Apply(1, 1000);

        var cut = Cut(3);

        Assert.True(cut.Opened.IsCompleted);
        Assert.Null((await cut.Opened).Snapshot);
    }

    [Fact]
    public async Task A_failed_checkpoint_write_fails_pending_cuts_and_the_next_checkpoint_has_all_changes()
    {
        disk.IsFull = true;
        Apply(1, 10);
        var cut = Cut(15);
        Apply(11, 20);

        world.AdvanceBy(TimeSpan.FromSeconds(2));
        disk.IsFull = false;
        world.AdvanceBy(TimeSpan.FromSeconds(30));

        Assert.True(cut.Opened.IsCompleted);
        Assert.Equal(StorageProblemKind.DiskFull, (await cut.Opened).Problem!.Kind);
        Assert.Equal(20, Load().Count);
    }

    private StateMachine Load()
    {
        object? result = null;
        world.Execute(() => checkpoints.Load(new CheckpointLoader(message => result = message)));
        world.RunUntil(() => result is not null, TimeSpan.FromMinutes(1));
        return Assert.IsType<CheckpointLoaded>(result).State;
    }

    private CheckpointCut Cut(long revision)
    {
        var cut = new CheckpointCut(revision, chunkBytes: 1000);
        Tell(cut);
        return cut;
    }

    private void Apply(int first, int last) => Tell(new ApplyEntries(new EntryBatch(
    [
        .. Enumerable.Range(first, last - first + 1).Select(index => new LogEntry(
            new LogIndex(index),
            new Term(1),
            EntryKind.Command,
            CommandCodec.Encode(new ProposalOrigin(2, 1), new SetCommand(new byte[] { 1, (byte)(index >> 8), (byte)index }, new byte[1])))),
    ])));

    private void Tell(object message)
    {
        world.Execute(() => store.Tell(message, ActorRefs.Nobody));
        world.RunUntilIdle();
    }
}
