using Keva.Raft;
using Keva.Raft.Messages;

namespace Keva.Node.Health.Fitness;

/// <summary>
/// Decides whether this node has a fault that another leader would cure. A symptom counts only while the peers report that they do not
/// share it. So if all nodes are slow or overloaded alike, no node gets a handicap, and no leader moves.
/// </summary>
internal sealed class FitnessPolicy(NodeId self)
{
    /// <summary>How long a node counts as recovering after its first fault. Each relapse doubles the time.</summary>
    public static readonly TimeSpan MinRecovery = TimeSpan.FromMinutes(3);

    private const int SlowDiskFactor = 5;

    private static readonly TimeSpan MaxRecovery = TimeSpan.FromMinutes(48);
    private static readonly TimeSpan SlowSync = TimeSpan.FromMilliseconds(100);

    // A longer time between two updates means that this process has not run, and has observed nothing.
    private static readonly TimeSpan MaxStep = TimeSpan.FromSeconds(1);

    // Noticing a symptom and asking the peers take two or three seconds more.
    private readonly Symptom links = new(Handicap.LinksStall, TimeSpan.FromSeconds(4));
    private readonly Symptom actors = new(Handicap.Stuck, TimeSpan.FromSeconds(4));
    private readonly Symptom disk = new(Handicap.SlowDisk, TimeSpan.FromSeconds(25));
    private TimeSpan? updatedAt;
    private TimeSpan? lastFault;
    private TimeSpan recovery = MinRecovery;

    public Handicap Verdict { get; private set; }

    /// <summary>What the next update needs from the peers.</summary>
    public Inquiry Needs { get; private set; }

    /// <param name="own">This node's measurements.</param>
    /// <param name="peers">The reports that have just arrived.</param>
    /// <param name="isProbing">Whether the nodes exchange probes. If they do not, the lack of large messages proves nothing.</param>
    public void Update(FitnessReport own, IReadOnlyDictionary<NodeId, FitnessReport> peers, bool isProbing, TimeSpan now)
    {
        var step = now - (updatedAt ?? now);
        step = step < MaxStep ? step : MaxStep;
        updatedAt = now;

        // A peer with a known fault is no yardstick.
        var sound = peers.Values.Where(peer => peer.Handicap < Handicap.SlowDisk).ToArray();
        links.Update(isProbing ? StallsAlone(own, peers) : null, step);
        actors.Update(IsStuckAlone(own, sound), step);
        disk.Update(IsSlowAlone(own, sound), step);

        var needsReports = own.IsStuck || own.SyncTime >= SlowSync ? Inquiry.Reports : Inquiry.None;
        Needs = links.IsSuspected ? Inquiry.ReportsAndProbes : needsReports;
        Verdict = Decide(links.Fault ?? actors.Fault ?? disk.Fault, now);
    }

    private Handicap Decide(Handicap? fault, TimeSpan now)
    {
        if (fault is null)
        {
            return now - lastFault < recovery ? Handicap.Recovering : Handicap.None;
        }

        if (Verdict <= Handicap.Recovering)
        {
            var doubled = recovery < MaxRecovery ? 2 * recovery : MaxRecovery;
            recovery = now - lastFault < recovery + MaxRecovery ? doubled : MinRecovery;
        }

        lastFault = now;
        return fault.Value;
    }

    // One good link is enough, because the peer at its end can relay the other links.
    private bool? StallsAlone(FitnessReport own, IReadOnlyDictionary<NodeId, FitnessReport> peers)
    {
        if (HasGoodLink(self, own))
        {
            return false;
        }

        var peersDoBetter = peers.Any(peer => HasGoodLink(peer.Key, peer.Value));
        return peersDoBetter ? true : null;

        bool HasGoodLink(NodeId node, FitnessReport report) =>
            report.Hears.Any(other => peers.TryGetValue(other, out var theirs) && theirs.Hears.Contains(node));
    }

    private static bool? IsStuckAlone(FitnessReport own, FitnessReport[] peers) =>
        own.IsStuck ? HoldsForAll(peers, peer => !peer.IsStuck) : false;

    private static bool? IsSlowAlone(FitnessReport own, FitnessReport[] peers) => own.SyncTime >= SlowSync
        ? HoldsForAll([.. peers.Where(peer => peer.SyncTime > TimeSpan.Zero)], peer => own.SyncTime >= SlowDiskFactor * peer.SyncTime)
        : false;

    private static bool? HoldsForAll(FitnessReport[] peers, Func<FitnessReport, bool> doesBetter) =>
        peers.Length == 0 ? null : peers.All(doesBetter);

    /// <summary>Adds up the time for which only this node has had a symptom.</summary>
    private sealed class Symptom(Handicap fault, TimeSpan limit)
    {
        // Reports pause while a connection is opened again, so a short lack of evidence does not end a suspicion.
        private static readonly TimeSpan MaxUnknown = TimeSpan.FromSeconds(10);

        private TimeSpan seenFor;
        private TimeSpan unknownFor;

        public bool IsSuspected => seenFor > TimeSpan.Zero;

        public Handicap? Fault => seenFor >= limit ? fault : null;

        /// <param name="isSeen">Null if the peers' reports allow no comparison.</param>
        public void Update(bool? isSeen, TimeSpan step)
        {
            unknownFor = isSeen is null ? unknownFor + step : TimeSpan.Zero;
            seenFor = isSeen switch
            {
                true => seenFor + step,
                null when unknownFor < MaxUnknown => seenFor,
                _ => TimeSpan.Zero,
            };
        }
    }
}
