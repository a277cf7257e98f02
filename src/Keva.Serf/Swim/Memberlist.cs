using System.Net;
using Keva.Serf.Wire;

namespace Keva.Serf.Swim;

/// <summary>
/// Membership and failure detection: SWIM with Lifeguard, compatible with memberlist 0.2.2. It knows which nodes exist,
/// and it gossips the messages of the layer above without reading them.
/// </summary>
internal sealed class Memberlist
{
    /// <summary>
    /// A suspicion expires sooner if other nodes confirm it. For each confirmation that a suspicion needs, about this many nodes probe the
    /// suspect. One node per confirmation would not be enough: some nodes are busy with another probe, and some messages get lost.
    /// </summary>
    private const int WitnessesPerConfirmation = 3;

    private readonly SerfOptions options;
    private readonly Random random;
    private readonly TimerQueue timers;
    private readonly KeyringHolder keys;
    private readonly IMemberlistListener listener;
    private readonly NodeTable nodes;
    private readonly NodeStates states;
    private readonly AckWaiters waiters = new();
    private readonly PacketSender sender;
    private readonly StreamTable streams;
    private readonly PushPullExchange pushPull;
    private readonly IndirectPings indirectPings;
    private readonly Prober prober;
    private TimeSpan nextGossip;
    private long malformed;

    public Memberlist(
        SerfOptions options,
        Random random,
        NonceSource nonces,
        TimerQueue timers,
        KeyringHolder keys,
        Outbox outbox,
        IMemberlistListener listener)
    {
        this.options = options;
        this.random = random;
        this.timers = timers;
        this.keys = keys;
        this.listener = listener;
        nodes = new NodeTable(random);
        var broadcasts = new BroadcastQueue(options.Timing.RetransmitMultiplier, () => nodes.Count);
        Awareness = new Awareness(options.Timing.AwarenessMaxMultiplier);
        states = new NodeStates(options, timers, nodes, broadcasts, Awareness, listener);
        sender = new PacketSender(options, keys, nonces, outbox, broadcasts, listener);
        pushPull = new PushPullExchange(options, random, timers, nodes, states, listener) { Streams = () => streams! };
        streams = new StreamTable(options, timers, keys, nonces, outbox) { Serve = ServeStream, Served = AfterServing };
        indirectPings = new IndirectPings(options, timers, states, waiters, sender);
        prober = new Prober(new ProbeContext(options.Timing, timers, nodes, states, Awareness, waiters, sender, streams, listener), random);
    }

    public NodeRecord Self => states.Self;

    public Awareness Awareness { get; }

    public NodeTable Nodes => nodes;

    /// <summary>How many messages from the network were refused.</summary>
    public long Refused => malformed + streams.Refused + states.Ignored;

    /// <summary>How many probes this node has begun since its start, and how many of them failed.</summary>
    public (long Begun, long Failed) Probes => (prober.Begun, prober.Failed);

    public void Start(byte[] meta)
    {
        states.Start(meta);
        prober.Start();
        pushPull.Start();
        nextGossip = timers.Now + options.Timing.GossipInterval;
    }

    /// <summary>
    /// When to call <see cref="Gossip"/> next; null if there is nothing to send. Because of that, a node in a quiet cluster need not wake
    /// up in every gossip interval.
    /// </summary>
    public TimeSpan? GossipDue => sender.HasBroadcasts ? nextGossip : null;

    /// <summary>
    /// Call this whenever the time has advanced, before any other method. It skips the gossip intervals in which
    /// there was nothing to send. New messages wait for the next interval, just as if no interval had been skipped.
    /// </summary>
    public void SkipIdleGossip()
    {
        if (!sender.HasBroadcasts)
        {
            ScheduleNextGossip();
        }
    }

    /// <summary>Sends gossip to a few nodes if the next interval has begun.</summary>
    public void Gossip()
    {
        if (timers.Now < nextGossip || !sender.HasBroadcasts)
        {
            return;
        }

        ScheduleNextGossip();
        foreach (var node in nodes.Pick(options.Timing.GossipNodes, IsGossipTarget))
        {
            if (!sender.TrySendGossip(node))
            {
                return;
            }
        }
    }

    public void UpdateMeta(byte[] meta) => states.UpdateMeta(meta);

    /// <summary>Announces that this node leaves. If no other node is alive, calls <paramref name="onSent"/> at once.</summary>
    public void Leave(Action onSent)
    {
        var isAlone = !nodes.All.Any(node => node != Self && !node.IsGone);
        states.Leave(onSent);
        if (isAlone)
        {
            onSent();
        }
    }

    public void ProbeSoon(string node)
    {
        if (nodes.Find(node) is { IsGone: false } found && found != Self)
        {
            prober.ProbeSoon(found);
        }
    }

    public void ExpelStrangers() => states.ExpelStrangers();

    public void CloseStreams() => streams.CloseAll();

    public long AcceptStream() => streams.Accept();

    public void OnStreamData(long stream, ReadOnlySpan<byte> bytes) => streams.OnData(stream, bytes);

    public void OnStreamClosed(long stream) => streams.OnClosed(stream);

    public void Join(IPEndPoint address, bool ignoreOldEvents, Action<ExchangeFailure?> onFinished) =>
        pushPull.SyncWith(address, join: true, ignoreOldEvents, onFinished);

    /// <summary>Exchanges the whole state with a random node that is alive, if there is one.</summary>
    public void SyncState() => pushPull.SyncWithRandom();

    /// <summary>
    /// Asks over TCP whether a node with this name is running at the address. If no answer arrives, the callback gets false.
    /// </summary>
    public void PingOverTcp(IPEndPoint address, string name, Action<bool> onAnswer) =>
        streams.Open(
            address,
            new Ping(SequenceNumber: 0, name, Self.Address, Self.Port, Self.Name),
            (answer, _) => onAnswer(answer is AckResponse { SequenceNumber: 0 }),
            options.Timing.ProbeInterval);

    /// <summary>Sends a message of the layer above directly to one node, and not as gossip.</summary>
    public void SendUserMessage(IPEndPoint to, byte[] content) => sender.SendOnly(to, checksum: false, new UserMessage(content));

    public void OnDatagram(IPEndPoint from, ReadOnlySpan<byte> datagram)
    {
        try
        {
            var messages = options.TakesPlain
                ? DatagramCodec.OpenEither(datagram, keys.Current, out var unreadable)
                : DatagramCodec.Open(datagram, keys.Current, out unreadable);
            malformed += unreadable;
            foreach (var message in messages)
            {
                OnMessage(from, message);
            }
        }
        catch (MalformedMessageException)
        {
            malformed++;
        }
    }

    private void OnMessage(IPEndPoint from, byte[] encoded)
    {
        MemberlistMessage message;
        try
        {
            message = MemberlistDecoder.Decode(encoded);
        }
        catch (MalformedMessageException)
        {
            malformed++;
            return;
        }

        switch (message)
        {
            case Ping ping:
                OnPing(from, ping);
                break;
            case IndirectPing request:
                indirectPings.OnRequest(from, request);
                break;
            case AckResponse ack:
                waiters.OnAck(ack);
                break;
            case NackResponse nack:
                waiters.OnNack(nack);
                break;
            case Alive alive:
                states.OnAlive(alive);
                break;
            case Suspect suspect:
                OnSuspect(suspect);
                break;
            case Dead dead:
                states.OnDead(dead);
                break;
            case UserMessage user:
                listener.OnUserMessage(user.Content);
                break;
        }
    }

    // By default, a suspicion that no other node confirms takes six times as long to time out as a fully confirmed suspicion. So some of
    // the nodes that hear of a suspicion probe the suspect at once, outside their normal probe order. If they get no answer, they confirm
    // the suspicion, which shortens the timeout. If the suspect is alive, it learns from their ping that it has to refute the suspicion.
    // Only some of the nodes probe, so that a suspect in a large cluster is not pinged by every node.
    private void OnSuspect(Suspect suspect)
    {
        if (states.OnSuspect(suspect)
            && nodes.Find(suspect.Node) is { Suspicion: { } suspicion } node
            && suspicion.NeedsConfirmationFrom(Self.Name)
            && random.NextDouble() * (nodes.Count - 2) < WitnessesPerConfirmation * suspicion.ExpectedConfirmations)
        {
            prober.ProbeSoon(node);
        }
    }

    private void OnPing(IPEndPoint from, Ping ping)
    {
        if (!IsForUs(ping))
        {
            // The ping is for a different node, which used to have this node's address. An answer would make that other node seem alive.
            malformed++;
            return;
        }

        var to = AddressBytes.IsUsable(ping.SourceAddress) && ping.SourcePort != 0
            ? AddressBytes.ToEndPoint(ping.SourceAddress!, ping.SourcePort)
            : from;
        sender.Send(to, new AckResponse(ping.SequenceNumber, listener.AckPayload()));
    }

    private bool IsForUs(Ping ping) => ping.Node.Length == 0 || string.Equals(ping.Node, Self.Name, StringComparison.Ordinal);

    private MemberlistMessage? ServeStream(MemberlistMessage request) => request switch
    {
        PushPull remote => pushPull.LocalState(remote.Join),
        Ping ping when IsForUs(ping) => new AckResponse(ping.SequenceNumber, Payload: null),
        _ => null,
    };

    private void AfterServing(MemberlistMessage request)
    {
        switch (request)
        {
            case PushPull remote when pushPull.TryMerge(remote, ignoreOldEvents: false) is not null:
                malformed++;
                break;
            case UserMessage user:
                listener.OnUserMessage(user.Content);
                break;
        }
    }

    private void ScheduleNextGossip()
    {
        var late = timers.Now - nextGossip;
        if (late >= TimeSpan.Zero)
        {
            var interval = options.Timing.GossipInterval;
            nextGossip += interval > TimeSpan.Zero ? interval * ((late.Ticks / interval.Ticks) + 1) : late;
        }
    }

    /// <summary>
    /// Whether to send gossip to the node. Nodes that were declared dead a short time ago still get gossip: if such a node is in fact
    /// alive, it learns that it was declared dead and can refute the claim.
    /// </summary>
    private bool IsGossipTarget(NodeRecord node) => node != Self && node.State switch
    {
        NodeState.Alive or NodeState.Suspect => true,
        NodeState.Dead => timers.Now - node.StateChange <= options.Timing.GossipToTheDeadTime,
        _ => false,
    };
}
