using Akka.Actor;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Raft;
using Keva.Raft.Messages;

namespace Keva.Node.Transport;

/// <summary>
/// Keeps the two connections to another node: one for urgent messages, one for bulk data. If a connection is lost, the actor opens it again
/// after a <see cref="ReconnectBackoff"/>.
/// </summary>
internal sealed class PeerActor : UntypedActor, IWithTimers
{
    // While the peer is disconnected, the actor keeps the unsent answers to that peer's forwarded client requests for this long. This is
    // longer than clients usually wait for an answer.
    private static readonly TimeSpan AnswerRetention = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan OutboxRetryInterval = TimeSpan.FromMilliseconds(10);

    private readonly string address;
    private readonly IPeerNetwork network;
    private readonly TransportSettings settings;
    private readonly Random random;
    private readonly Func<PeerHello, string?> refusal;
    private readonly IActorRef node;
    private readonly Lane control = new(PeerLane.Control);
    private readonly Lane bulk = new(PeerLane.Bulk);
    private readonly Outbox outbox = new();
    private NodeId expected;
    private PeerHello greeting;
    private PeerHello? up;
    private long attempts;

    /// <param name="address">The node's address, <c>host:port</c>.</param>
    /// <param name="expected">The id of the node that is expected at this address; none to accept any node.</param>
    /// <param name="greeting">The greeting that this node sends.</param>
    /// <param name="network">Opens the connections.</param>
    /// <param name="settings">The pauses between attempts.</param>
    /// <param name="random">Source of the random part of the pauses.</param>
    /// <param name="whyNot">
    /// Returns a sentence that says why this node must not send messages to the node that answered; null if sending is allowed.
    /// </param>
    /// <param name="node">The actor that is notified when the peer connects and disconnects.</param>
    public PeerActor(
        string address,
        NodeId expected,
        PeerHello greeting,
        IPeerNetwork network,
        TransportSettings settings,
        Random random,
        Func<PeerHello, string?> whyNot,
        IActorRef node)
    {
        this.refusal = whyNot;
        this.address = address;
        this.expected = expected;
        this.greeting = greeting;
        this.network = network;
        this.settings = settings;
        this.random = random;
        this.node = node;
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void OnReceive(object received)
    {
        switch (received)
        {
            case SendToPeer message: OnSend(message); break;
            case EnqueueInOutbox message:
                outbox.Add(message);
                SendOutbox();
                break;
            case RetryOutbox:
                SendOutbox();
                break;
            case DropAnswers:
                outbox.Drop<ClientAnswer>();
                break;
            case Dial message: ConnectIfWaiting(LaneOf(message.Lane)); break;
            case Connected message: OnConnected(message); break;
            case Closed message: OnClosed(message); break;
            case GreetingChanged message: OnGreetingChanged(message); break;
            case PeerExpected message: OnExpected(message); break;
            case PeerSeen: OnSeen(); break;
            default: Unhandled(received); break;
        }
    }

    protected override void PreStart()
    {
        Connect(control);
        Connect(bulk);
    }

    protected override void PostStop()
    {
        control.Connection?.Close();
        bulk.Connection?.Close();
        if (up is { } remote)
        {
            node.Tell(new PeerDown(address, remote, "this node connects to it at another address now", Wanted: true), Self);
        }
    }

    private static bool IsBulk(RaftMessage message) => message is AppendEntriesRequest or InstallSnapshotRequest or ForwardProposals
        or ForwardBarrier or ClientRequest or ClientAnswer or FitnessProbe;

    private void OnSend(SendToPeer message)
    {
        if (up?.Node == message.To)
        {
            (IsBulk(message.Message) ? bulk : control).Connection?.TrySend(message.Group, message.Message);
        }
    }

    private void SendOutbox()
    {
        if (up is null)
        {
            // Answers stay: each direction has its own connections, so a restarted peer's requests can arrive before this node connects.
            outbox.Drop<ClientRequest>();
        }
        else
        {
            Timers.Cancel(DropAnswers.Instance);
            outbox.SendTo(up.Node, bulk.Connection!);
        }

        var (timer, delay) = up is null ? ((object)DropAnswers.Instance, AnswerRetention) : (RetryOutbox.Instance, OutboxRetryInterval);
        if (!outbox.IsEmpty && !Timers.IsTimerActive(timer))
        {
            Timers.StartSingleTimer(timer, timer, delay);
        }
    }

    private void OnSeen()
    {
        ConnectIfWaiting(control);
        ConnectIfWaiting(bulk);
    }

    private void ConnectIfWaiting(Lane lane)
    {
        if (lane.Connection is null)
        {
            Timers.Cancel(lane.Name);
            Connect(lane);
        }
    }

    private void Connect(Lane lane)
    {
        var attempt = ++attempts;
        lane.Attempt = attempt;
        lane.Remote = null;
        lane.Connection = network.Connect(address, lane.Name, greeting with { Callee = expected }, new Events(Self, lane.Name, attempt));
    }

    private void OnConnected(Connected message)
    {
        var lane = LaneOf(message.Lane);
        if (lane.Attempt != message.Attempt)
        {
            return;
        }

        if (ValidatePeer(message.Remote) is { } reason)
        {
            Refuse(lane, reason);
            return;
        }

        lane.Remote = message.Remote;
        lane.Failures = 0;
        if (control.Remote is { } first && bulk.Remote is { } second)
        {
            if (first.Node != second.Node || first.Cluster != second.Cluster || first.FounderSet != second.FounderSet)
            {
                // The peer's greetings on the two connections differ. Between the two handshakes, either another node must have
                // taken over the peer's address, or the peer must have joined a cluster.
                Redial("the peer changed its identity while this node connected to it");
                return;
            }

            up = first;
            node.Tell(new PeerUp(address, first), Self);
            SendOutbox();
        }
    }

    // Raft's messages are meant for one node id. If a node has lost its data, it keeps its name but gets a new id, and would misunderstand
    // messages for its old id.
    private bool IsUnexpected(PeerHello remote) => !expected.IsNone && remote.Node != expected;

    private string? ValidatePeer(PeerHello remote) => IsUnexpected(remote)
        ? $"'{remote.Name}' answers there as {remote.Node}, not as {expected}; it was wiped or replaced"
        : refusal(remote);

    private void Refuse(Lane lane, string reason)
    {
        var connection = lane.Connection;
        lane.Attempt = ++attempts;
        Disconnect(reason, wanted: false);
        DialLater(lane);
        connection?.Close();
    }

    private void OnExpected(PeerExpected message)
    {
        expected = message.Node;
        if (up is { } remote && IsUnexpected(remote))
        {
            Redial("another node is expected at this address");
        }
    }

    private void OnClosed(Closed message)
    {
        var lane = LaneOf(message.Lane);
        if (lane.Attempt != message.Attempt)
        {
            return;
        }

        Disconnect(message.Reason, wanted: false);
        DialLater(lane);
    }

    private void OnGreetingChanged(GreetingChanged message)
    {
        greeting = message.Greeting;
        Redial("this node's greeting changed");
    }

    private void Redial(string reason)
    {
        Disconnect(reason, wanted: true);
        foreach (var lane in new[] { control, bulk })
        {
            Timers.Cancel(lane.Name);
            var old = lane.Connection;
            Connect(lane);
            old?.Close();
        }
    }

    private void Disconnect(string reason, bool wanted)
    {
        if (up is { } remote)
        {
            up = null;
            SendOutbox();
            node.Tell(new PeerDown(address, remote, reason, wanted), Self);
        }
        else if (!wanted)
        {
            node.Tell(new PeerUnreachable(address, reason));
        }
    }

    private void DialLater(Lane lane)
    {
        lane.Connection = null;
        lane.Remote = null;
        Timers.StartSingleTimer(lane.Name, new Dial(lane.Name), ReconnectBackoff.After(++lane.Failures, settings, random));
    }

    private Lane LaneOf(PeerLane name) => name == PeerLane.Control ? control : bulk;

    private sealed record Dial(PeerLane Lane);

    private sealed record RetryOutbox
    {
        public static readonly RetryOutbox Instance = new();
    }

    private sealed record DropAnswers
    {
        public static readonly DropAnswers Instance = new();
    }

    private sealed record Connected(PeerLane Lane, long Attempt, PeerHello Remote);

    private sealed record Closed(PeerLane Lane, long Attempt, string Reason);

    private sealed class Lane(PeerLane name)
    {
        public PeerLane Name { get; } = name;

        public IPeerConnection? Connection { get; set; }

        /// <summary>The peer's greeting; null until this connection is open.</summary>
        public PeerHello? Remote { get; set; }

        /// <summary>
        /// The number of the current connection. The number distinguishes this connection's events from those of earlier connections.
        /// </summary>
        public long Attempt { get; set; }

        public int Failures { get; set; }
    }

    private sealed class Events(IActorRef self, PeerLane lane, long attempt) : IPeerConnectionEvents
    {
        public void OnConnected(PeerHello remote) => self.Tell(new Connected(lane, attempt, remote), ActorRefs.NoSender);

        public void OnClosed(string reason) => self.Tell(new Closed(lane, attempt, reason), ActorRefs.NoSender);
    }
}
