using Keva.Journal;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Raft.Messages;

namespace Keva.Node.Health.Fitness;

/// <summary>
/// Knows how fit each member is to lead, for all Raft groups of this node. Collects this node's measurements for the
/// <see cref="FitnessPolicy"/>, and exchanges them with the other members. A node without a handicap sends nothing until some node has a
/// suspicion. Any thread may use this class.
/// </summary>
/// <param name="clock">Returns the monotonic time.</param>
internal sealed class NodeFitness(NodeId self, Func<TimeSpan> clock)
{
    // More than a jumbo frame, so that a probe needs the largest packets of any network.
    private const int LargeBytes = 10_000;

    private static readonly FitnessProbe Probe = new(new byte[LargeBytes]);
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan EvidenceLifetime = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan HandicapInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan HandicapLifetime = TimeSpan.FromSeconds(8);

    private readonly Lock gate = new();
    private readonly FitnessPolicy policy = new(self);
    private readonly SyncTimes syncs = new();
    private readonly SortedDictionary<NodeId, Peer> peers = [];
    private readonly List<WatchedReplica> replicas = [];
    private readonly List<ActorProgress> sharedActors = [];
    private FitnessReport own = new(Handicap.None, Inquiry.None, TimeSpan.Zero, IsStuck: false, []);
    private TimeSpan? checkedAt;
    private TimeSpan? reportedAt;
    private volatile bool doubtsLinks;
    private volatile bool isInquiring;
    private volatile bool isStuck;
    private volatile bool hasSteppedDown;

    public required Func<JournalStatistics> Journal { get; init; }

    /// <summary>Whether this node is in none of the zones that should lead.</summary>
    public bool IsInOtherZone { get; init; }

    /// <summary>Whether an operator wants this node to lead no group.</summary>
    public bool HasSteppedDown { get => hasSteppedDown; set => hasSteppedDown = value; }

    /// <summary>Whether the nodes are comparing themselves, so that <see cref="Check"/> must be called on time.</summary>
    public bool IsInquiring => isInquiring;

    /// <summary>Whether this node's handicap is <see cref="Handicap.Stuck"/>. Takes no lock, because requests read it.</summary>
    public bool IsStuck => isStuck;

    public int LedGroups
    {
        get
        {
            lock (gate)
            {
                return replicas.Count(replica => replica.Leads());
            }
        }
    }

    /// <summary>A member that reports nothing has no handicap.</summary>
    public MemberFitness Of(NodeId member)
    {
        lock (gate)
        {
            var report = member == self ? own : peers.GetValueOrDefault(member)?.ReportSince(clock() - HandicapLifetime);
            return report is null ? default : MemberFitness.From(report);
        }
    }

    /// <summary>Watches an actor that serves all replicas, and runs as long as the node.</summary>
    public void Watch(ActorProgress actor)
    {
        lock (gate)
        {
            sharedActors.Add(actor);
        }
    }

    public void Add(WatchedReplica replica)
    {
        lock (gate)
        {
            replicas.Add(replica);
        }
    }

    public void Remove(WatchedReplica replica)
    {
        lock (gate)
        {
            replicas.Remove(replica);
        }
    }

    /// <summary>Call this while entries or forwarded writes get no answer. The nodes then probe their links.</summary>
    public void DoubtLinks() => doubtsLinks = true;

    /// <summary>Sees every message from another node. Returns whether the message needs no further handling.</summary>
    public bool TryHandle(NodeId from, RaftMessage message)
    {
        if (message is FitnessReport || PayloadBytesOf(message) >= LargeBytes)
        {
            lock (gate)
            {
                peers.GetValueOrDefault(from)?.OnArrived(message, clock());
            }
        }

        return message is FitnessReport or FitnessProbe;
    }

    /// <summary>Measures and decides, if that is due. Returns the messages to send.</summary>
    /// <param name="members">The members of the main Raft group.</param>
    public IReadOnlyList<(NodeId To, RaftMessage Message)> Check(ClusterConfiguration members)
    {
        lock (gate)
        {
            var now = clock();
            if (now - checkedAt < CheckInterval)
            {
                return [];
            }

            checkedAt = now;
            Track(members);
            var before = own.Handicap;
            var inquiry = Evaluate(now);
            isInquiring = inquiry != Inquiry.None;
            isStuck = own.Handicap == Handicap.Stuck;
            var isRepetitionDue = own.Handicap != Handicap.None && now - reportedAt >= HandicapInterval;
            if (!isInquiring && own.Handicap == before && !isRepetitionDue)
            {
                return [];
            }

            // A cluster has few voters. So if one end of each probed link is a voter, the probes grow only linearly with the cluster.
            var probed = peers.Keys.Where(id => inquiry == Inquiry.ReportsAndProbes && (members.IsVoter(self) || members.IsVoter(id)));
            reportedAt = now;
            return [.. peers.Keys.Select(id => (id, (RaftMessage)own)), .. probed.Select(id => (id, (RaftMessage)Probe))];
        }
    }

    private void Track(ClusterConfiguration members)
    {
        foreach (var removed in peers.Keys.Where(id => members.Find(id) is null).ToArray())
        {
            peers.Remove(removed);
        }

        foreach (var added in members.Members.Where(member => member.Id != self && !peers.ContainsKey(member.Id)))
        {
            peers.Add(added.Id, new Peer());
        }
    }

    /// <summary>Renews this node's report. Returns the most that any node asks for.</summary>
    private Inquiry Evaluate(TimeSpan now)
    {
        var since = now - EvidenceLifetime;
        var reports = peers.Where(peer => peer.Value.ReportSince(since) is not null)
            .ToDictionary(peer => peer.Key, peer => peer.Value.ReportSince(since)!);
        var stuck = replicas.SelectMany(replica => replica.Actors).Concat(sharedActors).Where(actor => actor.IsStuck(now)).ToArray();
        own = own with
        {
            SyncTime = syncs.Sample(Journal(), now),
            IsStuck = stuck.Length > 0,
            Hears = [.. peers.Where(peer => peer.Value.HeardAt > since).Select(peer => peer.Key)],
        };
        policy.Update(own, reports, isProbing: MaxInquiry() == Inquiry.ReportsAndProbes, now);
        Handicap[] handicaps =
            [policy.Verdict, hasSteppedDown ? Handicap.SteppedDown : Handicap.None, IsInOtherZone ? Handicap.OtherZone : Handicap.None];
        own = own with { Handicap = handicaps.Max(), Asks = doubtsLinks ? Inquiry.ReportsAndProbes : policy.Needs };
        doubtsLinks = false;
        return MaxInquiry();

        Inquiry MaxInquiry() => reports.Values.Append(own).Max(report => report.Asks);
    }

    // On a congested link, a probe may wait or be dropped. The traffic that crowds the probe out proves the link just as well.
    private static long PayloadBytesOf(RaftMessage message) => message switch
    {
        AppendEntriesRequest { Entries.IsEmpty: false } append => append.Entries.Size,
        ForwardProposals forwarded => forwarded.Proposals.Sum(static proposal => (long)proposal.Payload.Length),
        InstallSnapshotRequest chunk => chunk.Data.Length,
        ClientRequest request => request.Content.Length,
        ClientAnswer answer => answer.Content.Length,
        FitnessProbe probe => probe.Padding.Length,
        _ => 0,
    };

    private sealed class Peer
    {
        private (FitnessReport? Report, TimeSpan At) latest;

        /// <summary>When the last large message arrived.</summary>
        public TimeSpan? HeardAt { get; private set; }

        public FitnessReport? ReportSince(TimeSpan since) => latest.At > since ? latest.Report : null;

        public void OnArrived(RaftMessage message, TimeSpan now)
        {
            if (message is FitnessReport report)
            {
                latest = (report, now);
            }
            else
            {
                HeardAt = now;
            }
        }
    }
}

/// <summary>A replica of a Raft group on this node.</summary>
/// <param name="Actors">The actors without which the replica sends heartbeats, but serves no request.</param>
internal sealed record WatchedReplica(Func<bool> Leads, IReadOnlyList<ActorProgress> Actors);

/// <summary>Asks the node's top-level actor for the <see cref="NodeFitness"/>.</summary>
internal sealed record GetFitness
{
    public static readonly GetFitness Instance = new();
}
