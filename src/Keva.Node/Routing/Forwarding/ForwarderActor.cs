using Akka.Actor;
using Keva.Node.Contracts.Messages;
using Keva.Node.Dispatch;
using Keva.Node.Gateway;
using Keva.Raft;

namespace Keva.Node.Routing.Forwarding;

/// <summary>The space's Raft group no longer exists.</summary>
internal sealed record GroupDropped(GroupId Group);

/// <summary>Runs the node's <see cref="Forwarder"/>. Requests that arrive together leave together, whatever their spaces.</summary>
internal sealed class ForwarderActor : UntypedActor, IWithTimers
{
    private readonly ForwardingSetup setup;
    private readonly PeerLinks peers;
    private readonly Forwarder forwarder;
    private readonly Dictionary<GroupId, IActorRef> watches = [];
    private bool isFlushScheduled;
    private bool isTicking;

    public ForwarderActor(ForwardingSetup setup)
    {
        this.setup = setup;
        peers = new PeerLinks(setup.Self, setup.Inbound);
        forwarder = new Forwarder(setup, peers);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Returns a reference that takes the same requests as the gateway of one of the group's replicas.</summary>
    public static IActorRef GatewayOf(IActorRef forwarder, GroupId group) => new GroupRef((IInternalActorRef)forwarder, group);

    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => Directive.Escalate, loggingEnabled: false);

    protected override void OnReceive(object received)
    {
        switch (received)
        {
            case Flush:
                OnFlush();
                return;
            case ToGroup { Request: WatchKeys or UnwatchKeys or AwaitRevision } message:
                OnWatch(message);
                break;
            case ToGroup message:
                forwarder.Add(message.Group, message.Request, Sender, setup.Now());
                break;
            case AskMember forNode:
                forwarder.Add(GroupId.Zero, forNode, Sender, setup.Now());
                break;
            case AnswerReceived message:
                forwarder.OnAnswer(message, setup.Now());
                break;
            case Tick:
                isTicking = false;
                forwarder.OnTick(setup.Now());
                break;
            case SpaceChanged message:
                forwarder.OnSpace(message);
                break;
            case GroupDropped message:
                OnDropped(message.Group);
                break;
            case var report when !peers.TryHandle(report):
                Unhandled(received);
                break;
            case PeerDisconnected message:
                forwarder.OnDisconnected(message.Peer, setup.Now());
                break;
        }

        if (!isFlushScheduled)
        {
            isFlushScheduled = true;
            Self.Tell(Flush.Instance);
        }
    }

    private void OnFlush()
    {
        isFlushScheduled = false;
        peers.Flush();
        if (!isTicking && !forwarder.IsEmpty)
        {
            isTicking = true;
            Timers.StartSingleTimer(Tick.Instance, Tick.Instance, Forwarder.TickInterval);
        }
    }

    private void OnWatch(ToGroup message)
    {
        if (!watches.TryGetValue(message.Group, out var actor) && forwarder.Knows(message.Group))
        {
            // The session changes each time the process starts, so watch numbers do not repeat after a restart.
            var members = GatewayOf(Self, message.Group);
            var firstNumber = setup.Gateway.Session;
            var props = ActorProps.Create(() => new RemoteWatchesActor(members, firstNumber));
            watches.Add(message.Group, actor = Context.ActorOf(props, $"watches-{message.Group}"));
        }

        actor?.Forward(message.Request);
        if (actor is null && message.Request is WatchKeys)
        {
            Sender.Tell(new KeysWatched(null, KevaFailure.WrongGroup));
        }
    }

    private void OnDropped(GroupId group)
    {
        forwarder.OnDropped(group, setup.Now());
        if (watches.Remove(group, out var actor))
        {
            actor.Tell(PoisonPill.Instance);
        }
    }

    private sealed class GroupRef(IInternalActorRef forwarder, GroupId group) : MinimalActorRef
    {
        public override ActorPath Path { get; } = forwarder.Path / $"group-{group}";

        public override IActorRefProvider Provider => forwarder.Provider;

        protected override void TellInternal(object message, IActorRef sender) => forwarder.Tell(new ToGroup(group, message), sender);
    }

    private sealed record ToGroup(GroupId Group, object Request);

    private sealed record Tick
    {
        public static readonly Tick Instance = new();
    }

    private sealed record Flush
    {
        public static readonly Flush Instance = new();
    }
}
