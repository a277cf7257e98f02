using Keva.Node.Base.Text;
using Keva.Node.Group.Upgrades;
using Keva.Node.Health;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Messages;

namespace Keva.Node.Group.Consensus;

/// <summary>Decides whether this node's replica of a Raft group is ready for clients.</summary>
internal sealed class Readiness(ClusterIdentity identity, RaftCore core, VersionFloor floor)
{
    private LogIndex? initialCommit;

    public Quarantine? OwnQuarantine => core.Quarantine is { } reason ? Quarantine.For(reason) : null;

    // The leader's health report takes a moment to arrive. A node that has all committed entries by then can serve.
    public bool IsFarBehind(ClusterHealth health) =>
        LagsWhileOthersServe(health) && (core.LeaderCommitIndex > core.Log.LastIndex || health.FitnessOf(identity.Self).IsStalled);

    public string? WhyNotReady(RaftDriver driver, ClusterHealth health)
    {
        if (driver.IsStopping)
        {
            return "the node is stopping";
        }

        if (OwnQuarantine is not null || core.IsContradicted)
        {
            return OwnQuarantine?.Explanation
                ?? "this node's data contradicts the leader's: some node may run on an old copy of its directory. Keep all directories";
        }

        if (!core.Configuration.Members.IsEmpty && core.Configuration.Find(identity.Self) is null)
        {
            // This node is not a member, so either it is joining or it has left. It is joining if it was started with --join. It is also
            // joining if it knows a leader, because no leader contacts a node that has left.
            return identity.IsJoiner || !core.Leader.IsNone
                ? "the node is joining its cluster"
                : "this node is no longer a member of its cluster; to have it join again, start it with --join";
        }

        if (floor.WhyWaiting is { } wait)
        {
            return wait;
        }

        if (driver.IsInstallingSnapshot)
        {
            return "the node is catching up: it is loading a snapshot";
        }

        if (core.Leader.IsNone)
        {
            return core.Configuration.Members.IsEmpty ? "the node waits until the leader adds it to the cluster" : "no leader is known";
        }

        // To be ready, the node must apply everything that was committed when a leader first contacted it. The end of the node's own log
        // cannot be the target, because some of its entries may never have been committed.
        initialCommit ??= core.LeaderCommitIndex > LogIndex.Zero ? core.LeaderCommitIndex : null;
        var hasCaughtUp = initialCommit is { } target && driver.AppliedIndex >= target;

        // A node whose journal cannot write is not ready. The exception is a node that has caught up, that can still ask the leader, and
        // that the other members need: it stays ready, so that it still serves reads.
        if (!driver.CanPersist && (!hasCaughtUp || !driver.IsHeard || health.SurvivesWithout(identity.Self)))
        {
            const string Reason = "the journal takes no writes: its disk is full or read-only, or does not finish them";
            return health.SurvivesWithout(identity.Self) ? Reason + "; other nodes serve" : Reason;
        }

        // Reads through a node that lags by seconds run into their timeout.
        if (LagsWhileOthersServe(health))
        {
            var cause = health.FitnessOf(identity.Self).Fault ?? "is catching up: its log lags seconds behind the leader's";
            return $"the node {cause}; other nodes serve";
        }

        if (hasCaughtUp)
        {
            return null;
        }

        return initialCommit is { } committed
            ? $"the node is catching up: it has applied {driver.AppliedIndex} of {CountText.Of(committed.Value, "entry", "entries")}"
            : $"the node is catching up: it has applied {CountText.Of(driver.AppliedIndex.Value, "entry", "entries")}, "
                + "and waits for more from the leader";
    }

    private bool LagsWhileOthersServe(ClusterHealth health) =>
        health.Members.Any(member => member.Id == identity.Self && member.Standing == MemberStanding.LagsBehind)
        && health.SurvivesWithout(identity.Self);
}
