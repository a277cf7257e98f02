using Keva.Node.Gateway;
using Keva.Node.Routing;
using Keva.Raft;
using Keva.Store.Spaces;

namespace Keva.Node.Placement.Replicas;

/// <summary>Says whether a member has capacity for another replica. A member that reports no limit counts as unlimited.</summary>
internal static class ReplicaCapacity
{
    /// <summary>A move that only improves the placement must leave its target below the share at which the target warns.</summary>
    private const double ShareForImprovement = 0.8;

    /// <summary>Whether the member stays within its limit with a replica of the space; null stands for a new, empty space.</summary>
    public static bool Fits(ClusterView view, SpaceTable spaces, Space? space, NodeId member) => Fits(view, spaces, space, member, 1);

    public static bool FitsWell(ClusterView view, SpaceTable spaces, Space space, NodeId member) =>
        Fits(view, spaces, space, member, ShareForImprovement);

    private static bool Fits(ClusterView view, SpaceTable spaces, Space? space, NodeId member, double share)
    {
        if (view.FindMember(member)?.Capacity is not { } capacity)
        {
            return true;
        }

        var arriving = spaces.All
            .Where(other => !other.IsSettled && SpaceMembers.Wanted(other).IsVoter(member) && !SpaceMembers.Known(other).IsVoter(member))
            .Sum(other => SizeOf(view, other));
        return capacity.BytesAbove(share) + arriving + (space is null ? 0 : SizeOf(view, space)) < 0;
    }

    private static long SizeOf(ClusterView view, Space space) =>
        view.GroupSizes.FirstOrDefault(size => size.Group.Value == space.Group).UsedBytes;
}
