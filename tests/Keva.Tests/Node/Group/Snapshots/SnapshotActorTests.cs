using Akka.Actor;
using Keva.Journal;
using Keva.Journal.Checkpoints;
using Keva.Node.Contracts.Messages;
using Keva.Node.Dispatch;
using Keva.Node.Group.Snapshots;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Membership;
using Keva.Simulator.Actors;
using Microsoft.Extensions.Logging.Abstractions;

namespace Keva.Tests.Node.Group.Snapshots;

/// <summary>What happens to a snapshot that the checkpoint store refuses.</summary>
public sealed class SnapshotActorTests
{
    private readonly DeterministicDispatcher world = new(seed: 1);
    private readonly RefusingCheckpoints checkpoints = new();
    private readonly List<object> received = [];
    private readonly List<Exception> failures = [];
    private readonly IActorRef consensus;
    private readonly IActorRef parent;

    public SnapshotActorTests()
    {
        var system = world.AddHost("n1").StartSystem("keva");
        consensus = system.ActorOf(ActorProps.Create(() => new Recorder(received)), "consensus");
        var snapshots = ActorProps.Create(
            () => new SnapshotActor(checkpoints, ActorRefs.Nobody, chunkBytes: 1000, NullLogger.Instance) { CollectGarbage = () => { } });
        parent = system.ActorOf(ActorProps.Create(() => new Parent(snapshots, failures)), "parent");
    }

    [Theory]
    [InlineData(StorageProblemKind.InputOutput)]
    [InlineData(StorageProblemKind.Corrupt)]
    internal void A_permanent_checkpoint_failure_stops_the_node(StorageProblemKind kind)
    {
        Receive(new StorageProblem(kind, "the disk failed"));

        Assert.Equal("the disk failed", Assert.IsType<CheckpointFailedException>(Assert.Single(failures)).Message);
        Assert.Empty(received);
    }

    [Theory]
    [InlineData(StorageProblemKind.DiskFull)]
    [InlineData(StorageProblemKind.ReadOnly)]
    [InlineData(StorageProblemKind.Closed)]
    internal void A_transient_storage_error_fails_only_the_snapshot_transfer(StorageProblemKind kind)
    {
        Receive(new StorageProblem(kind, "not now"));

        Assert.Empty(failures);
        Assert.Equal([SnapshotReceiveFailed.Instance], received);
    }

    private void Receive(StorageProblem problem)
    {
        checkpoints.Problem = problem;
        var snapshot = new SnapshotDescription(new EntryId(new LogIndex(9), new Term(2)), ClusterConfiguration.Empty);
        world.Execute(() => parent.Tell(new BeginSnapshotReceive(snapshot), consensus));
        world.RunUntilIdle();
    }

    private sealed class Parent(Props props, List<Exception> failures) : UntypedActor
    {
        private readonly IActorRef child = Context.ActorOf(props);

        protected override void OnReceive(object message) => child.Forward(message);

        protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(
            cause =>
            {
                failures.Add(cause);
                return Directive.Stop;
            },
            loggingEnabled: false);
    }

    private sealed class Recorder(List<object> received) : UntypedActor
    {
        protected override void OnReceive(object message) => received.Add(message);
    }

    private sealed class RefusingCheckpoints : ICheckpointStore
    {
        public StorageProblem? Problem { get; set; }

        public void BeginReceive(Action<ReceiveOpening> completed) => completed(new ReceiveOpening(Incoming: null, Problem));

        public void Load(ICheckpointLoad load) => throw new NotSupportedException();

        public void Write(Func<ReadOnlyMemory<CheckpointChange>> changes, CheckpointMetadata metadata, Action<StorageProblem?> completed) =>
            throw new NotSupportedException();

        public void OpenSnapshot(int chunkBytes, Action<SnapshotOpening> completed) => throw new NotSupportedException();

        public void Dispose()
        {
        }
    }
}
