using Keva.Api;
using Keva.Client.Requests;

namespace Keva.Client.Access;

/// <summary>Reads from a node's view of the cluster whether writes lack room.</summary>
internal sealed class FullStore
{
    private const long DefaultMaxValueBytes = 1024 * 1024;
    private const int MaxAsks = 3;

    private static readonly TimeSpan AskInterval = TimeSpan.FromMilliseconds(100);

    private volatile string? known;

    /// <summary>Returns null if there is room. If the node cannot tell, the last answer stands.</summary>
    public async Task<string?> DescribeAsync(Requester requester, CancellationToken cancellation)
    {
        for (var asks = 1; ; asks++)
        {
            var cluster = await requester.ReadClusterAsync(cancellation).ConfigureAwait(false);
            var problem = Describe(cluster);
            if (problem is not null || CanTell(cluster))
            {
                return known = problem;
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
        if ((cluster.FullVoters ?? NamesOf(cluster, member => SeemsFull(cluster, member))) is [_, ..] full)
        {
            return $"The store is full on {string.Join(", ", full)}, so writes that add data fail.";
        }

        return cluster.Health is { HasQuorum: false } or { Spaces.WithoutQuorum: > 0 }
            && NamesOf(cluster, static member => member.Standing == "disk_full") is [_, ..] unwritable
            ? $"The disk is full on {string.Join(", ", unwritable)}, so writes fail."
            : null;
    }

    /// <summary>A node learns the members' usage from a leader, which must first have heard from them.</summary>
    private static bool CanTell(ClusterModel cluster) => cluster is { Ready: not false, Health: not { JudgedBy: null } }
        && cluster.Members.All(static member => member is { IsVoter: false } or { MaxBytes: not null } or { Standing: not "serves" });

    // Nodes up to 1.1 report only each member's usage, which is outdated if the member is silent. With spread keys, learners vote in parts.
    private static bool SeemsFull(ClusterModel cluster, ClusterMemberModel member) =>
        member is { UsedBytes: { } used, MaxBytes: { } max, Standing: not "silent" }
        && (member.IsVoter || cluster.Health?.Spaces?.Parts > 0)
        && StoreLimit.IsReached(used, max, DefaultMaxValueBytes);

    private static string[] NamesOf(ClusterModel cluster, Func<ClusterMemberModel, bool> predicate) =>
        [.. cluster.Members.Where(predicate).Select(static member => member.Name)];
}
