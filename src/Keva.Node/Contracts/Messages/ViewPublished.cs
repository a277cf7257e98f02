using Keva.Node.Contracts.Statistics;
using Keva.Node.Gateway;

namespace Keva.Node.Contracts.Messages;

/// <summary>
/// Sent to the gateway whenever the node's <see cref="ClusterView"/> has changed, and from time to time even without a change.
/// </summary>
/// <param name="LeaderContact">When this node last heard from a leader, by the node's clock; null if it never has.</param>
/// <param name="Statistics">Raft statistics; null until Raft runs on this node.</param>
internal sealed record ViewPublished(ClusterView View, TimeSpan? LeaderContact, ConsensusStatistics? Statistics = null)
{
    /// <summary>The leader's time; null if no leader has sent its time yet.</summary>
    public LogTime? LogTime { get; init; }
}
