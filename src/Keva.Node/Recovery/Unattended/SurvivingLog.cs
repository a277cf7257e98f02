using Keva.Api;

namespace Keva.Node.Recovery.Unattended;

/// <summary>A node's log of group 0, compared with what the other nodes have.</summary>
/// <param name="HasMajority">Whether the nodes that still have a log of this cluster are a majority of this log's voters.</param>
/// <param name="SilentVoter">One of these voters that has sent no inventory, and so may have a newer log. Null if all have.</param>
internal sealed record SurvivingLog(string Cluster, LogEntryModel Last, bool HasMajority, string? SilentVoter)
{
    /// <summary>Returns null if the node has no data of any cluster, or is in quarantine.</summary>
    /// <param name="all">The inventories of all nodes that have answered.</param>
    public static SurvivingLog? Of(NodeInventory node, IReadOnlyList<NodeInventory> all)
    {
        if (node.Log is not { } log)
        {
            return null;
        }

        var cluster = node.Replicas.ClusterId!;
        var holders = all.Where(other => other.Log is not null && other.Replicas.ClusterId == cluster)
            .Select(other => other.Replicas.NodeId)
            .ToHashSet(StringComparer.Ordinal);
        var hasMajority = log.Voters.Count > 0 && log.Voters.All(voters => voters.Count(holders.Contains) > voters.Count / 2);
        var voterIds = log.Voters.SelectMany(voters => voters).ToHashSet(StringComparer.Ordinal);
        var silent = node.Replicas.Members.Where(member => voterIds.Contains(member.Id))
            .Select(member => member.Name)
            .Except(all.Select(other => other.Name), StringComparer.Ordinal)
            .Order(StringComparer.Ordinal)
            .LastOrDefault();
        return new SurvivingLog(cluster, log.Last, hasMajority, silent);
    }
}
