using Akka.Actor;
using Keva.Journal;
using Keva.Journal.Checkpoints;
using Keva.Node.Configuration;
using Keva.Node.Contracts.Messages;
using Keva.Node.Contracts.Statistics;
using Keva.Node.Dispatch;
using Keva.Node.Group;
using Keva.Node.Group.Checkpoints;
using Keva.Node.Hosting.Settings;
using Keva.Node.Journaling;
using Keva.Node.Memory;
using Keva.Raft;
using Keva.Raft.Log;
using Keva.Raft.Membership;
using Keva.Simulator.Actors;
using Keva.Store;
using Keva.Store.Commands;
using Microsoft.Extensions.Logging.Abstractions;

namespace Keva.Tests.Node.Group;

/// <summary>When the store's actor writes checkpoints, when it must not, and how it shows progress.</summary>
public sealed class StoreActorTests
{
    private static readonly JournalSettings Settings = SettingsLoader.Load(new StartOptions()).Settings!.Journal with
    {
        CheckpointInterval = TimeSpan.FromSeconds(40),
        CheckpointMaxLogEntries = 10,
        CheckpointMaxLogBytes = 1000,
    };

    private readonly DeterministicDispatcher world = new(seed: 1);
    private readonly HeldCheckpoints checkpoints = new();
    private readonly StoreStatistics statistics = new();
    private readonly List<object> received = [];
    private readonly IActorRef other;
    private readonly IActorRef store;

    public StoreActorTests()
    {
        var host = world.AddHost("n1");
        var system = host.StartSystem("keva");
        other = system.ActorOf(ActorProps.Create(() => new Recorder(received)), "other");
        var setup = new StoreActorSetup(
            new StateMachine(),
            Session: 1,
            ClusterConfiguration.Empty,
            checkpoints,
            Settings,
            HistoryBytes: 0,
            host.TimeProvider,
            NullLogger.Instance,
            statistics,
            Observer: null)
        {
            ShowSpaces = _ => { },
            Revisions = new(host.TimeProvider),
            Memory = NodeMemory.Account.Standalone(),
        };
        store = system.ActorOf(ActorProps.Create(() => new StoreActor(setup, other, other)), "store");
        world.RunUntilIdle();
    }

    [Fact]
    public void No_checkpoint_starts_during_a_snapshot_install()
    {
        Apply(1);
        Tell(PrepareReplacement.Instance);
        Assert.Contains(ReadyForReplacement.Instance, received);
        world.AdvanceBy(Settings.CheckpointInterval * 3);
        Assert.Empty(checkpoints.Waiting);

        Tell(new ReplaceState(State: null, Configuration: null));
        world.AdvanceBy(Settings.CheckpointInterval * 2);
        Assert.Single(checkpoints.Waiting);
    }

    [Fact]
    public void A_snapshot_counts_as_installed_only_when_the_store_shows_its_state()
    {
        Tell(PrepareReplacement.Instance);
        Tell(new ReplaceState(State: null, Configuration: null));
        Assert.DoesNotContain(SnapshotInstalled.Instance, received);

        Tell(PrepareReplacement.Instance);
        Tell(new ReplaceState(new StateMachine(), ClusterConfiguration.Empty));
        Assert.Same(SnapshotInstalled.Instance, received[^1]);
    }

    [Fact]
    public void A_snapshot_waits_for_the_checkpoint_that_is_in_progress()
    {
        Apply(1);
        world.AdvanceBy(Settings.CheckpointInterval * 2);
        Tell(PrepareReplacement.Instance);
        Assert.DoesNotContain(ReadyForReplacement.Instance, received);

        Finish(Assert.Single(checkpoints.Waiting));
        Assert.Contains(ReadyForReplacement.Instance, received);
    }

    [Fact]
    public void Abandoned_reads_are_dropped()
    {
        Tell(new ReadKeys(1, new LogIndex(5), []));
        Tell(new ReadKeys(2, new LogIndex(5), []));
        Tell(new ForgetReads(new HashSet<long> { 1 }));
        Apply(1, 5);

        Assert.Equal([2L], received.OfType<KeysRead>().Select(read => read.BatchId));
    }

    [Fact]
    public void A_checkpoint_starts_at_the_entry_threshold()
    {
        Apply(1, 9);
        Assert.Empty(checkpoints.Waiting);
        Apply(10, 12);
        Finish(Assert.Single(checkpoints.Waiting));

        Apply(13, 19);
        Assert.Single(checkpoints.Waiting);
        Apply(20);
        Assert.Equal(2, checkpoints.Waiting.Count);
    }

    [Fact]
    public void A_checkpoint_starts_at_the_byte_threshold_even_for_a_single_key()
    {
        Apply(1, Write(600));
        Assert.Empty(checkpoints.Waiting);
        Apply(2, Write(600));
        Finish(Assert.Single(checkpoints.Waiting));

        Apply(3, Write(600));
        Assert.Single(checkpoints.Waiting);
        Apply(4, Write(600));
        Assert.Equal(2, checkpoints.Waiting.Count);
    }

    [Fact]
    public void A_checkpoint_starts_after_the_interval_or_when_writes_stop()
    {
        var quiet = TimeSpan.FromSeconds(5);
        Apply(1);
        world.AdvanceBy(quiet * 1.5);
        Assert.Empty(checkpoints.Waiting);
        world.AdvanceBy(quiet);
        Finish(Assert.Single(checkpoints.Waiting));

        var ticks = (int)(Settings.CheckpointInterval / quiet);
        for (var tick = 0; tick < ticks; tick++)
        {
            Assert.Single(checkpoints.Waiting);
            Apply(2 + tick);
            world.AdvanceBy(quiet);
        }

        Assert.Equal(2, checkpoints.Waiting.Count);
    }

    [Fact]
    public void A_checkpoint_on_a_full_disk_is_retried_after_a_delay_and_not_on_every_write()
    {
        Apply(1, Write(1200));
        world.Execute(() => Assert.Single(checkpoints.Waiting)(new StorageProblem(StorageProblemKind.DiskFull, "full")));
        world.RunUntilIdle();
        Apply(2, Write(1200));
        Apply(3, Write(1200));
        Assert.Single(checkpoints.Waiting);

        world.AdvanceBy(TimeSpan.FromSeconds(5));
        Finish(checkpoints.Waiting[1]);
        Apply(4, Write(600));
        Assert.Equal(2, checkpoints.Waiting.Count);
        Apply(5, Write(600));
        Assert.Equal(3, checkpoints.Waiting.Count);
    }

    [Fact]
    public void A_failed_checkpoint_is_retried_within_five_seconds_despite_new_writes()
    {
        Apply(1);
        world.AdvanceBy(TimeSpan.FromSeconds(10));
        world.Execute(() => Assert.Single(checkpoints.Waiting)(new StorageProblem(StorageProblemKind.DiskFull, "full")));
        world.RunUntilIdle();

        Apply(2);
        world.AdvanceBy(TimeSpan.FromSeconds(5));
        Assert.Equal(2, checkpoints.Waiting.Count);
    }

    [Fact]
    public void A_checkpoint_request_completes_once_all_previously_applied_entries_are_saved()
    {
        Tell(BringCheckpoint.Instance);
        Assert.Equal([new CheckpointBrought(null)], received.OfType<CheckpointBrought>());

        Apply(1);
        Tell(BringCheckpoint.Instance);
        Apply(2);
        Tell(BringCheckpoint.Instance);
        Assert.Single(received.OfType<CheckpointBrought>());

        Finish(Assert.Single(checkpoints.Waiting));
        Assert.Equal(2, received.OfType<CheckpointBrought>().Count());
        Finish(checkpoints.Waiting[1]);
        Assert.Equal(3, received.OfType<CheckpointBrought>().Count());
    }

    [Fact]
    public void A_checkpoint_request_reports_a_storage_error()
    {
        var full = new StorageProblem(StorageProblemKind.DiskFull, "full");
        Apply(1);
        Tell(BringCheckpoint.Instance);
        world.Execute(() => Assert.Single(checkpoints.Waiting)(full));
        world.RunUntilIdle();

        Assert.Equal([new CheckpointBrought(full)], received.OfType<CheckpointBrought>());
        Assert.Single(checkpoints.Waiting);
    }

    [Theory]
    [InlineData(EntryKind.Command)]
    [InlineData(EntryKind.NoOperation)]
    internal void Each_entry_of_a_long_batch_counts_as_progress(EntryKind kind)
    {
        var payload = kind == EntryKind.Command ? Write(1) : ReadOnlyMemory<byte>.Empty;
        LogEntry[] entries = [.. Enumerable.Range(1, 100).Select(index => new LogEntry(new LogIndex(index), new Term(1), kind, payload))];
        var before = statistics.Steps;

        Tell(new ApplyEntries(new EntryBatch(entries)));

        Assert.InRange(statistics.Steps - before, entries.Length, long.MaxValue);
    }

    private static ReadOnlyMemory<byte> Write(int valueBytes) =>
        CommandCodec.Encode(new ProposalOrigin(2, 1), new SetCommand("k"u8.ToArray(), new byte[valueBytes]));

    private void Apply(long first, long last)
    {
        for (var index = first; index <= last; index++)
        {
            Apply(index);
        }
    }

    private void Finish(Action<StorageProblem?> written)
    {
        world.Execute(() => written(null));
        world.RunUntilIdle();
    }

    private void Apply(long index, ReadOnlyMemory<byte>? command = null)
    {
        var entry = new LogEntry(
            new LogIndex(index),
            new Term(1),
            command is null ? EntryKind.NoOperation : EntryKind.Command,
            command ?? ReadOnlyMemory<byte>.Empty);
        Tell(new ApplyEntries(new EntryBatch([entry])));
    }

    private void Tell(object message)
    {
        world.Execute(() => store.Tell(message, other));
        world.RunUntilIdle();
    }

    private sealed class Recorder(List<object> received) : UntypedActor
    {
        protected override void OnReceive(object message) => received.Add(message);
    }

    /// <summary>Checkpoints that are written when the test says so.</summary>
    private sealed class HeldCheckpoints : ICheckpointStore
    {
        public List<Action<StorageProblem?>> Waiting { get; } = [];

        public void Write(Func<ReadOnlyMemory<CheckpointChange>> changes, CheckpointMetadata metadata, Action<StorageProblem?> completed) =>
            Waiting.Add(completed);

        public void Load(ICheckpointLoad load) => throw new NotSupportedException();

        public void OpenSnapshot(int chunkBytes, Action<SnapshotOpening> completed) => throw new NotSupportedException();

        public void BeginReceive(Action<ReceiveOpening> completed) => throw new NotSupportedException();

        public void Dispose()
        {
        }
    }
}
