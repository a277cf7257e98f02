using Akka.Actor;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Group.Events;
using Keva.Node.Placement.Moves;
using Keva.Node.Routing;
using Keva.Node.Routing.Forwarding;
using Keva.Store.Spaces;

namespace Keva.Node.Placement.Replicas;

/// <summary>
/// The parent of this node's replicas of spaces and parts. It passes each message to <see cref="HostedSpaces"/>, and writes what the
/// <see cref="SpaceTableReconciler"/> decides.
/// </summary>
internal sealed class SpacesActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(500);

    private readonly SpaceReplicaSetup setup;
    private readonly SpaceHealthMonitor health;
    private readonly HostedSpaces hosted;
    private readonly SpaceTableReconciler reconciler;
    private readonly TableConfirmation confirmation;
    private readonly BroadcastRequest handovers = new(LeadershipHandedOver.Instance);
    private readonly BroadcastRequest drains = new(GatewayDrained.Instance);
    private SpaceTable table = SpaceTable.Empty;
    private IActorRef? mover;
    private bool isWriting;

    public SpacesActor(SpaceReplicaSetup setup, SpaceHealthMonitor health, RoutingActors routing)
    {
        this.setup = setup;
        this.health = health;
        hosted = new HostedSpaces(Context, setup, health, routing);
        reconciler = new SpaceTableReconciler(setup, health);
        confirmation = new TableConfirmation(setup, hosted.Confirm);
        Receive<SpacesChanged>(OnSpaces);
        Receive<CheckSpace>(_ => OnTick());
        Receive<ReadOutcome>(outcome => confirmation.OnRead(outcome, Timers));
        Receive<ConfirmTable>(_ => confirmation.SendRead());
        Receive<WriteOutcome>(OnWritten);
        Receive<AwaitTable>(_ => OnAwaitTable());
        ReceiveFromReplicas();
        ReceiveStop();
    }

    public ITimerScheduler Timers { get; set; } = null!;

    // If a replica fails, the whole node fails.
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => Directive.Escalate, loggingEnabled: false);

    private void ReceiveFromReplicas()
    {
        Receive<StatusReported>(hosted.OnStatus);
        Receive<FindReplica>(message => hosted.OnFindReplica(message, Sender));
        Receive<PeekCheckpoint>(message => hosted.OnPeekCheckpoint(message, Sender));
        Receive<ReplicaInspected>(hosted.OnInspected);
        Receive<ReplicaLoaded>(message => hosted.OnReplicaLoaded(message, Sender));
        Receive<ReplicaCloses>(message => hosted.OnReplicaCloses(message, Sender));
        Receive<ReplicaGone>(_ => hosted.OnReplicaGone(StopAwaiting(Sender)));
        Receive<ReplicaRetired>(message => hosted.OnReplicaRetired(message, StopAwaiting(Sender)));
        Receive<Terminated>(message => hosted.OnEnded(message.ActorRef));
        Receive<OpenRefill>(hosted.OnOpenRefill);
        Receive<RefillDone>(OnRefillDone);
    }

    private void ReceiveStop()
    {
        Receive<PrepareToStop>(message => handovers.Begin(message, Sender, hosted.Replicas));
        Receive<GatewayClosing>(message => drains.Begin(message, Sender, hosted.Replicas));
        Receive<LeadershipHandedOver>(_ => handovers.OnAnswer(Sender));
        Receive<GatewayDrained>(_ => drains.OnAnswer(Sender));
    }

    /// <summary>Some node's <see cref="ReplicaBarrier"/> waits until this node has heard of a change.</summary>
    private void OnAwaitTable()
    {
        hosted.Refresh();
        setup.Cluster.Forward(AwaitTable.Probe);
    }

    // A replica may end while the node stops, before its actors have answered. The node must not wait for those answers.
    private IActorRef StopAwaiting(IActorRef replica)
    {
        handovers.OnAnswer(replica);
        drains.OnAnswer(replica);
        return replica;
    }

    private void OnSpaces(SpacesChanged message)
    {
        var hasMoves = GroupsWithoutLayout.MayHaveMovedKeys(message.Table);
        var isOnlyLayout = hasMoves && message.Table.HasSameGroups(table);
        ReportReplacements(message.Table);
        table = message.Table;
        mover ??= hasMoves ? Context.ActorOf(ActorProps.Create(() => new MoverActor(setup, health)), "mover") : null;
        if (isOnlyLayout)
        {
            return;
        }

        confirmation.OnTable(table);
        hosted.Reconcile(table);
        if (table.IsEmpty && table.Leaving.IsEmpty)
        {
            Timers.Cancel(CheckSpace.Instance);
        }
        else if (!Timers.IsTimerActive(CheckSpace.Instance))
        {
            Timers.StartPeriodicTimer(CheckSpace.Instance, CheckSpace.Instance, TickInterval, TickInterval);
        }
    }

    // A node that starts replays old changes, which it must not report again.
    private void ReportReplacements(SpaceTable next)
    {
        foreach (var sentence in setup.Views.WasReady ? SpaceEvents.Replacements(table, next) : [])
        {
            setup.Cluster.Tell(new ReportEvent(ClusterEventKind.SpaceReplaced, sentence));
        }
    }

    private void OnTick()
    {
        hosted.Tick();
        WriteNextChange();
    }

    private void OnRefillDone(RefillDone message)
    {
        hosted.OnRefillDone(message);
        WriteNextChange();
    }

    private void OnWritten(WriteOutcome outcome)
    {
        isWriting = false;
        if (outcome.Transaction is { Succeeded: true })
        {
            // When a node is lost, many spaces need a new replica at once.
            WriteNextChange();
        }
    }

    private void WriteNextChange()
    {
        if (!isWriting && reconciler.NextChange(table, hosted.Filled) is { } change)
        {
            isWriting = true;
            setup.Cluster.Tell(new ClientWrite(change, WriteRouting.Forward));
        }
    }

    internal sealed record ConfirmTable
    {
        public static readonly ConfirmTable Instance = new();
    }
}
