using Keva.Node.Gateway;
using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Store.Spaces;

namespace Keva.Node.Routing;

/// <summary>
/// Says whether broken links cut this node off from a space that other nodes can serve. A space without a majority does not count: no other
/// node would do better, and all nodes must keep serving the other keys.
/// </summary>
internal sealed class SpaceReach(SpaceDirectory directory)
{
    // Each answer to a client reads the view, so the usual case must be cheap.
    public bool IsCutOff(ClusterView view) => view.Health.BrokenLinks.Count > 0 && IsCutOffFromAny(view);

    private bool IsCutOffFromAny(ClusterView view) => directory.Table.All.Any(space => IsCutOffFrom(space, view));

    private bool IsCutOffFrom(Space space, ClusterView view)
    {
        if (directory.Find(space) is not { } route || route is { Replica: not null, Views.Current.Leader.IsNone: false })
        {
            return false;
        }

        var voters = SpaceMembers.Known(space).Voters;
        var serving = voters.Where(id => id != view.Self && view.FindMember(id) is { Standing: MemberStanding.Serves }).ToList();

        // A replica needs its leader. A node without a replica can forward to any member.
        return serving.Count > voters.Length / 2 && (route.Replica is null ? serving.TrueForAll(IsBroken) : serving.Exists(IsBroken));

        bool IsBroken(NodeId other) => view.Health.BrokenLinks.Contains(BrokenLink.Between(view.Self, other));
    }
}
