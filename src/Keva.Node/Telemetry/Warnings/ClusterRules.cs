using Keva.Node.Gateway;
using Keva.Node.Health;
using Keva.Raft;

namespace Keva.Node.Telemetry.Warnings;

/// <summary>Warns if a member does not answer.</summary>
internal sealed class MissingMemberRule : IWarningRule
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private Dictionary<NodeId, TimeSpan> failedSince = [];

    public string Code => "member_down";

    public Finding? Evaluate(NodeMeasurements measurements)
    {
        var now = measurements.Now;
        var failed = measurements.View.Members.Where(member => member is { Status: MemberStatus.Failed, Quarantine: null }).ToArray();
        failedSince = failed.ToDictionary(member => member.Id, member => failedSince.GetValueOrDefault(member.Id, now));
        var missing = failed.Where(member => now - failedSince[member.Id] >= Timeout).ToArray();
        if (missing.Length == 0)
        {
            return null;
        }

        var addresses = string.Join(", ", missing.Select(member => $"{member.Name} at {member.PeerAddress}"));
        return new Finding(
            $"{addresses} {(missing.Length == 1 ? "does" : "do")} not answer; {measurements.View.Health}.",
            "Check that the process runs and does not hang, and that other nodes reach its keva_port. "
            + $"A node that comes back catches up by itself. If a disk is lost for good, {HealthAdvice.Replacement}. "
            + $"Otherwise, {HealthAdvice.Removal([.. missing.Select(member => member.Name)]).Text}.");
    }
}

/// <summary>Warns if the next failure would stop writes, or if writes have stopped already.</summary>
internal sealed class QuorumRule : IWarningRule
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly ConditionTimer condition = new();

    public string Code => "quorum_at_risk";

    public Finding? Evaluate(NodeMeasurements measurements)
    {
        // A cluster with one or two voters never tolerates a failure. Its operator has chosen that, so do not warn.
        var health = measurements.View.Health;
        var isAtRisk = health.HasMajority == false || health is { HasMajority: true, Spare: 0, Voters: >= ClusterHealth.MinVoters };
        if (condition.Update(isAtRisk, measurements.Now) < Timeout)
        {
            return null;
        }

        var advice = new HealthAdvice(measurements.Health);
        var consequence = health switch
        {
            { HasMajority: true } => "The next failure stops all writes",
            { HasLeader: true } => "There is no majority that takes writes",
            _ => "This node reaches no majority, and takes no writes",
        };
        return new Finding(
            $"{consequence}: {string.Join("; ", advice.Problems)}; {health}.",
            $"To do: {string.Join("; ", advice.Steps)}.");
    }
}

/// <summary>Warns if other nodes cannot reach this one.</summary>
internal sealed class IsolationRule : IWarningRule
{
    public string Code => "loopback_only";

    public Finding? Evaluate(NodeMeasurements measurements) => measurements.IsolationReason is { } reason
        ? new Finding(
            $"Other machines cannot reach this node: {reason}.",
            "Give this node an address that the other nodes can reach: "
            + "an IP address in keva.toml (or --keva-address), or a name that /etc/hosts does not map to 127.0.0.1 or 127.0.1.1.")
        : null;
}

/// <summary>
/// Warns if the nodes of one seed list have formed two clusters, or if another cluster expects a member at this node's address. Clients
/// then see different keys on different nodes.
/// </summary>
internal sealed class OtherClusterRule : IWarningRule
{
    private const string Hint =
        "If a recovery is under way, wait for it. Either cluster may have the only copy of some keys, so delete no directory. Send "
        + "clients only to the cluster with your keys. Then stop the other cluster's nodes, move their directories to a safe place, "
        + "and start them again.";

    public string Code => "other_cluster";

    public Finding? Evaluate(NodeMeasurements measurements)
    {
        if (measurements.ForeignSeeds.Count > 0)
        {
            var seeds = string.Join(", ", measurements.ForeignSeeds);
            return new Finding($"Another cluster of the same name runs at {seeds}, which this node was told to join.", Hint);
        }

        return measurements.Claimant is { } claimant
            ? new Finding($"The node {claimant} belongs to another cluster, which expects one of its members at this node's address.", Hint)
            : null;
    }
}

/// <summary>Warns if the cluster has no leader.</summary>
internal sealed class LeaderRule : IWarningRule
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    private readonly ConditionTimer condition = new();

    public string Code => "no_leader";

    public Finding? Evaluate(NodeMeasurements measurements) =>
        condition.Update(LacksLeader(measurements), measurements.Now) >= Timeout
            ? new Finding(
                $"This node knows no leader{(measurements.View.NotReadyReason is { } reason ? $": {reason}" : "")}.",
                "Writes and linearizable reads wait. "
                + "If a majority is running, check whether the nodes reach each other on keva_port, and whether their disks answer.")
            : null;

    private static bool LacksLeader(NodeMeasurements measurements) =>
        measurements is { IsListeningForMembers: false, View: { Leader.IsNone: true, IsStopping: false, Quarantine: null } };
}
