using Keva.Api;
using Keva.Client.Requests;

namespace Keva.Client.Access;

/// <summary>Reads from a node's view of the cluster whether writes lack room.</summary>
internal sealed class FullStore
{
    private const int MaxAsks = 3;

    private static readonly TimeSpan AskInterval = TimeSpan.FromMilliseconds(100);

    private volatile string? known;

    /// <summary>Returns null if there is room. If the node cannot tell, the last answer stands.</summary>
    public async Task<string?> DescribeAsync(Requester requester, CancellationToken cancellation)
    {
        for (var asks = 1; ; asks++)
        {
            var cluster = await requester.ReadClusterAsync(cancellation).ConfigureAwait(false);
            var problem = Describe(cluster) ?? DescribeQuotas(cluster, requester.Access);
            if (problem is not null || CanTell(cluster))
            {
                known = problem;
                return problem;
            }

            if (asks == MaxAsks)
            {
                return known;
            }

            await Task.Delay(AskInterval, requester.Clock, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Returns null if there is room.</summary>
    public static string? Describe(ClusterModel cluster)
    {
        if (cluster.FullVoters.Count > 0)
        {
            return $"The store is full on {string.Join(", ", cluster.FullVoters)}, so writes that add data fail.";
        }

        var lacksQuorum = cluster.Health is { HasQuorum: false } or { Spaces.WithoutQuorum: > 0 };
        if (!lacksQuorum)
        {
            return null;
        }

        var unwritable = cluster.Members.Where(static member => member.Standing == "disk_full").Select(static one => one.Name).ToArray();
        return unwritable.Length > 0 ? $"The disk is full on {string.Join(", ", unwritable)}, so writes fail." : null;
    }

    private static string? DescribeQuotas(ClusterModel cluster, AccessMonitor access)
    {
        var own = (cluster.FullQuotas ?? []).Where(access.WritesBelow).Select(static prefix => $"'{prefix}'").ToArray();
        return own.Length > 0 ? $"The quota of {string.Join(" and of ", own)} is used up, so writes that add data there fail." : null;
    }

    /// <summary>A node learns the members' usage from a leader, which must first have heard from them.</summary>
    private static bool CanTell(ClusterModel cluster)
    {
        if (!cluster.Ready || cluster.Health.JudgedBy is null)
        {
            return false;
        }

        var lacksUsageOfVoter = cluster.Members.Any(static member => member is { IsVoter: true, Standing: "serves", MaxBytes: null });
        return !lacksUsageOfVoter;
    }
}
