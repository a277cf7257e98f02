using Keva.Api;
using Keva.Node.Gateway;
using Keva.Node.Health;
using Keva.Raft;
using Keva.Raft.Messages;

namespace Keva.Node.Http.Routes.Cluster;

/// <summary>Finds the members whose limit on data stops the writes of a Raft group.</summary>
internal static class FullVoters
{
    public static string[] Of(ClusterView view, IReadOnlyList<SpaceHealth> spaces, long largestWrite)
    {
        var groupsOf = spaces.Select(space => (Id: new GroupId(space.Group), space.Replicas))
            .Append((Id: GroupId.Zero, Replicas: view.Health))
            .SelectMany(group => group.Replicas.Members.Where(member => member.IsVoter), (group, voter) => (Voter: voter.Id, group.Id))
            .ToLookup(vote => vote.Voter, vote => vote.Id);
        return [.. view.Members.Where(member => groupsOf[member.Id].Any(group => IsFull(member, group))).Select(member => member.Name)];

        // The usage of a silent voter is outdated. A leader demands only that its own group fits into that voter.
        bool IsFull(MemberView voter, GroupId group)
        {
            if (voter.Capacity is not { } capacity)
            {
                return false;
            }

            var used = voter.Standing == MemberStanding.Silent ? SizeOf(group) : capacity.UsedBytes;
            return StoreLimit.IsReached(used, capacity.MaxBytes, largestWrite);
        }

        long SizeOf(GroupId group) => view.GroupSizes.FirstOrDefault(size => size.Group == group).UsedBytes;
    }
}
