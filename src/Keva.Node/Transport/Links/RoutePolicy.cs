using Keva.Raft;

namespace Keva.Node.Transport.Links;

/// <summary>An attempt to send a large frame to the peer and back, on a new connection.</summary>
/// <param name="Relay">The member to go through; none for the direct link.</param>
/// <param name="StartedAt">The tick in which the probe began.</param>
internal readonly record struct RouteProbe(NodeId Relay, long StartedAt);

/// <summary>
/// Decides whether the lanes to one peer use the direct link or a relay. A stalled lane proves nothing, because the peer may be busy,
/// paused or dead. So a stall only starts probes. The lanes move to a relay if the peer answers three times in a row through it, and
/// meanwhile neither on the lanes nor on a new direct connection. Time is counted in ticks, so a pause of this node counts for nothing.
/// </summary>
/// <param name="deadPeerTimeout">A lane is stalled after an eighth of this time.</param>
/// <param name="startProbe">Starts a probe. The owner calls <see cref="OnFinished"/> later.</param>
internal sealed class RoutePolicy(TimeSpan deadPeerTimeout, Action<RouteProbe> startProbe)
{
    public static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>While bytes arrive on a lane, the receiver acknowledges them at this interval.</summary>
    public const int AcknowledgementTicks = 2;

    private const int MinStallTicks = 2 * AcknowledgementTicks + 1;
    private const int AnswersToConfirm = 2;
    private const int RelaysPerSearch = 3;
    private const int MaxSearchPauseInStalls = 3;
    private const int MinProbesToReturn = 4;
    private const int MaxProbesToReturn = 256;

    // Five minutes on the direct link make up for its earlier failures.
    private const int TicksToForgive = 1200;

    private readonly int stallTicks = Math.Max(MinStallTicks, (int)(deadPeerTimeout / 8 / TickInterval));
    private readonly List<RouteProbe> running = [];
    private long now;
    private long movedAt;
    private int nextRelay;
    private Search? search;
    private int probesToReturn = MinProbesToReturn;
    private int answersInARow;
    private long returnProbeAt;
    private bool isReturnProbeAnswered;

    /// <summary>The member through which the lanes should go; none for the direct link.</summary>
    public NodeId Relay { get; private set; }

    /// <summary>Grows whenever all lanes should move to new connections.</summary>
    public int Generation { get; private set; }

    public bool IsStalled => search is not null;

    /// <param name="stalledTicks">For how long the worst lane has made no progress, or has had no connection.</param>
    /// <param name="relays">The other members that this node reaches directly.</param>
    public void Tick(int stalledTicks, IEnumerable<NodeId> relays)
    {
        now++;
        if (Math.Min(stalledTicks, now - movedAt) >= stallTicks)
        {
            Continue(search ??= new Search(now), relays);
            return;
        }

        search = null;
        if (!Relay.IsNone)
        {
            TryToReturn();
        }
        else if (now - movedAt >= TicksToForgive)
        {
            probesToReturn = MinProbesToReturn;
        }
    }

    public void OnFinished(RouteProbe probe, bool isAnswered)
    {
        running.Remove(probe);
        if (search is null || probe.StartedAt < search.StartedAt)
        {
            isReturnProbeAnswered |= isAnswered && probe == new RouteProbe(NodeId.None, returnProbeAt);
        }
        else if (probe.Relay.IsNone)
        {
            search.DirectAnsweredAt ??= isAnswered ? now : null;
        }
        else if (probe.Relay == search.Candidate)
        {
            search.Confirmations = isAnswered ? search.Confirmations + 1 : 0;
            search.Candidate = isAnswered ? probe.Relay : NodeId.None;
        }
        else if (isAnswered && search.Candidate.IsNone)
        {
            // The network may have healed just now, so the direct link gets a new probe. The relay's further answers measure how long
            // that probe may take. Unlike a timeout, they slow down with the peer.
            search.Candidate = probe.Relay;
            Start(new RouteProbe(NodeId.None, now));
        }
    }

    /// <summary>The peer has found the link broken. If this node follows at once, its answers need not stall first.</summary>
    public void OnPeerUses(NodeId relay)
    {
        if (Relay.IsNone)
        {
            MoveTo(relay);
        }
    }

    /// <summary>The route leads nowhere: no lane can be opened on it, or its relay is no longer a member.</summary>
    public void OnUnreachable()
    {
        if (!Relay.IsNone)
        {
            MoveTo(NodeId.None);
        }
    }

    private void Continue(Search current, IEnumerable<NodeId> relays)
    {
        if (current.DirectAnsweredAt is { } answeredAt)
        {
            // Either the peer was slow, and the lanes are about to recover, or a firewall has forgotten their connections.
            if (now - answeredAt > AcknowledgementTicks)
            {
                MoveTo(NodeId.None);
            }
        }
        else if (current.Confirmations >= AnswersToConfirm)
        {
            MoveTo(current.Candidate);
        }
        else if (!current.Candidate.IsNone)
        {
            StartUnlessRunning(NodeId.None);
            StartUnlessRunning(current.Candidate);
        }
        else if (now >= current.NextRoundAt)
        {
            current.NextRoundAt = now + stallTicks * Math.Min(++current.Rounds, MaxSearchPauseInStalls);
            current.RelaysToProbe = Math.Min(relays.Count(), RelaysPerSearch);
            StartUnlessRunning(NodeId.None);
        }
        else if (current.RelaysToProbe > 0)
        {
            // One route in each tick, so the first answer saves the other probes. All links may have stalled at once.
            current.RelaysToProbe--;
            ProbeNextRelay([.. relays]);
        }
    }

    private void ProbeNextRelay(NodeId[] relays)
    {
        if (relays.Length > 0)
        {
            nextRelay = (nextRelay + 1) % relays.Length;
            StartUnlessRunning(relays[nextRelay]);
        }
    }

    private void TryToReturn()
    {
        if (now - returnProbeAt < stallTicks)
        {
            return;
        }

        answersInARow = isReturnProbeAnswered ? answersInARow + 1 : 0;
        if (answersInARow >= probesToReturn)
        {
            probesToReturn = Math.Min(2 * probesToReturn, MaxProbesToReturn);
            MoveTo(NodeId.None);
            return;
        }

        (returnProbeAt, isReturnProbeAnswered) = (now, false);
        StartUnlessRunning(NodeId.None);
    }

    // Each probe costs TLS handshakes. If probes piled up, they would prolong the overload that delays them.
    private void StartUnlessRunning(NodeId relay)
    {
        if (!running.Exists(probe => probe.Relay == relay))
        {
            Start(new RouteProbe(relay, now));
        }
    }

    private void Start(RouteProbe probe)
    {
        running.Add(probe);
        startProbe(probe);
    }

    private void MoveTo(NodeId relay)
    {
        Relay = relay;
        Generation++;
        movedAt = now;
        search = null;
        isReturnProbeAnswered = false;
    }

    /// <summary>What the probes have shown since the lanes stalled.</summary>
    private sealed class Search(long startedAt)
    {
        public long StartedAt => startedAt;

        public int Rounds { get; set; }

        public long NextRoundAt { get; set; }

        public int RelaysToProbe { get; set; }

        public long? DirectAnsweredAt { get; set; }

        /// <summary>The relay that answered first.</summary>
        public NodeId Candidate { get; set; }

        public int Confirmations { get; set; }
    }
}
