using Keva.Api;

namespace Keva.Client.Access;

/// <summary>Reads from a node's view of the cluster whether writes lack room.</summary>
internal static class FullStore
{
    private const long DefaultMaxValueBytes = 1024 * 1024;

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

    // Nodes up to 1.1 report only each member's usage, which is outdated if the member is silent. With spread keys, learners vote in parts.
    private static bool SeemsFull(ClusterModel cluster, ClusterMemberModel member) =>
        member is { UsedBytes: { } used, MaxBytes: { } max, Standing: not "silent" }
        && (member.IsVoter || cluster.Health?.Spaces?.Parts > 0)
        && StoreLimit.IsReached(used, max, DefaultMaxValueBytes);

    private static string[] NamesOf(ClusterModel cluster, Func<ClusterMemberModel, bool> predicate) =>
        [.. cluster.Members.Where(predicate).Select(static member => member.Name)];
}
