using Akka.Actor;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Contracts.Statistics;
using Keva.Node.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Group.State;
using Keva.Node.Routing.Forwarding;
using Keva.Raft;
using Keva.Store;
using Keva.Store.Rounds;
using Keva.Store.Spaces;

namespace Keva.Node.Routing.Rounds;

/// <param name="FindStore">Returns the store actor of group 0.</param>
/// <param name="Statistics">The statistics of group 0.</param>
internal sealed record RoundsSetup(
    ForwardingSetup Forwarding,
    SpaceDirectory Directory,
    ClusterViewHolder Views,
    Func<IActorRef?> FindStore,
    NodeStatistics Statistics)
{
    /// <summary>Returns the gateway of group 0.</summary>
    public required Func<IActorRef?> FindGateway { get; init; }
}

/// <summary>
/// Runs the node's <see cref="Coordinator"/> and <see cref="HoldRecovery"/>, and deletes keys that have outlived their session. Requests
/// that arrive together share a round.
/// </summary>
internal sealed class RoundsActor : UntypedActor, IWithTimers, IRoundPorts
{
    // A decision has the requests and the votes, and a participant gets the writes and their answers. Each entry must fit into a frame.
    private const int RoundsPerFrame = 4;
    private const int ChecksPerSweep = 4;

    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(250);

    private readonly RoundsSetup setup;
    private readonly Coordinator coordinator;
    private readonly HoldRecovery recovery;
    private IReadOnlyList<ReadOnlyMemory<byte>>? overdue;
    private int checks;
    private bool isFlushScheduled;

    public RoundsActor(RoundsSetup setup)
    {
        this.setup = setup;
        var maxBytes = setup.Forwarding.Transport.MaxFrameBytes / RoundsPerFrame;
        coordinator = new Coordinator(this, setup.Forwarding.Gateway, maxBytes, setup.Statistics.Gateway.Rounds);
        recovery = new HoldRecovery(this);
    }

    private enum Signal
    {
        Flush,
        Tick,
        Check,
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public TimeSpan Now => setup.Forwarding.Now();

    // One table for each message, so that a round's shares and its groups fit together.
    public SpaceTable Table { get; private set; } = SpaceTable.Empty;

    public RoundState Main => setup.Statistics.Store.Rounds;

    public Term? LedTerm => setup.Views.Current is var view && view.Leader == view.Self ? view.Term : null;

    public void Write(string group, ClientWrite write, Action<WriteOutcome> done)
    {
        if (setup.Directory.GatewayOf(Table.FindGroup(group)) is { } gateway)
        {
            gateway.Tell(write, ReplyTo(done));
        }
        else
        {
            ReplyTo(done).Tell(WriteOutcome.Failed(KevaFailure.WrongGroup), ActorRefs.NoSender);
        }
    }

    protected override void OnReceive(object received)
    {
        Table = setup.Directory.Table;
        switch (received)
        {
            case Signal.Flush:
                OnFlush();
                return;
            case CoordinateWrite { Write: var write }:
                var client = Sender;
                coordinator.Add(write, outcome => client.Tell(outcome, ActorRefs.NoSender));
                break;
            case SpacesChanged:
                // A cluster with one group has no rounds, and must not wake up for them. A move may have left keys of ended sessions.
                if (setup.Directory.Features is { HasGroups: true } or { HasLayout: true } && !Timers.IsTimerActive(Signal.Check))
                {
                    Timers.StartPeriodicTimer(Signal.Check, Signal.Check, CheckInterval, CheckInterval);
                }

                return;
            case Answered message:
                message.Handle();
                break;
            case Signal.Tick:
                OnTick();
                break;
            case Signal.Check:
                OnCheck();
                break;
            default:
                Unhandled(received);
                break;
        }

        if (!isFlushScheduled)
        {
            isFlushScheduled = true;
            Self.Tell(Signal.Flush);
        }
    }

    private void OnFlush()
    {
        isFlushScheduled = false;
        coordinator.Proceed();
        var maySessionsExpire = LedTerm is not null && !Main.SessionGroups.IsEmpty;
        if ((!coordinator.IsIdle || maySessionsExpire) && !Timers.IsTimerActive(Signal.Tick))
        {
            Timers.StartSingleTimer(Signal.Tick, Signal.Tick, TickInterval);
        }
    }

    private void OnTick()
    {
        var latest = setup.Statistics.Store.OverdueSessions;
        foreach (var session in ReferenceEquals(latest, overdue) ? [] : latest)
        {
            coordinator.Expire(session);
        }

        overdue = latest;
        coordinator.Tick();
    }

    private void OnCheck()
    {
        coordinator.Tick();
        var isSweepDue = ++checks % ChecksPerSweep == 0;
        var holds = new List<(string Group, Hold Hold)>();
        foreach (var space in Table.All)
        {
            if (setup.Directory.Find(space) is not { Replica: { } replica, Views.Current: var view } || view.Leader != view.Self)
            {
                continue;
            }

            if (replica.Statistics.Rounds.Hold is { } hold)
            {
                holds.Add((space.Name, hold));
            }

            if (isSweepDue)
            {
                Sweep(space.Name, replica.Store);
            }
        }

        recovery.Tick(holds, setup.Views.Current.Term);
        if (isSweepDue && LedTerm is not null)
        {
            Sweep(RaftGroup.MainName, setup.FindStore());
        }
    }

    // The session existed before its key. So if a later linearizable read misses the session, it has ended.
    private void Sweep(string group, IActorRef? store) => store?.Tell(new FindOrphans(Main), ReplyTo<OrphansFound>(found =>
    {
        if (found.Sessions.Count > 0)
        {
            var read = new ClientReadSeveral([.. found.Sessions.Select(SystemKeys.Session)]);
            setup.Directory.MainGateway.Tell(read, ReplyTo<SeveralOutcome>(outcome => OnSessionsRead(group, found.Sessions, outcome)));
        }
    }));

    private void OnSessionsRead(string group, IReadOnlyList<UInt128> sessions, SeveralOutcome outcome)
    {
        UInt128[] ended = [.. sessions.Zip(outcome.Records).Where(one => one.Second.IsNone).Select(one => one.First)];
        if (outcome.Error is null && ended.Length > 0)
        {
            this.Write(group, new RoundCommand.Sweep(ended));
        }
    }

    private ReplyRef ReplyTo<T>(Action<T> handle)
    {
        var self = (IInternalActorRef)Self;
        return new ReplyRef(self.Provider, answer => self.Tell(new Answered(() => handle((T)answer)), ActorRefs.NoSender));
    }

    private sealed record Answered(Action Handle);
}
