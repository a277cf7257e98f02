using System.Collections.Immutable;
using Keva.Node.Gateway;
using Keva.Node.Routing;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Raft.Messages;
using Keva.Store.Spaces;

namespace Keva.Node.Placement.Replicas;

/// <summary>
/// Decides which nodes should have a replica of which space. The leader of the cluster's main Raft group (group 0) starts one change at a
/// time. It starts the next change only after the previous change is complete. The decisions are stored in the table of spaces. Compared
/// with placement by a hash of the nodes' names, this approach spreads replicas more evenly and moves fewer of them. Putting the replicas
/// of a space into different zones takes priority over an even load.
/// </summary>
/// <param name="replaceAfter">A node that has been silent for this long loses its replicas, if another node can take them.</param>
internal sealed class SpacePlacement(TimeSpan replaceAfter)
{
    /// <summary>A move is undone if the node that should get the replica has been silent for this long.</summary>
    private static readonly TimeSpan TargetTimeout = TimeSpan.FromSeconds(30);

    private readonly SortedDictionary<NodeId, TimeSpan> silentSince = [];

    /// <summary>
    /// Whether a space has no majority, and so cannot change its members. Such a space is left alone, and does not hold up the others.
    /// </summary>
    public required Func<Space, bool> IsStuck { get; init; }

    /// <summary>Forgets how long members have been silent. Called when this node no longer leads group 0.</summary>
    public void Reset() => silentSince.Clear();

    /// <summary>
    /// Chooses the members of a new space. Returns null if too few nodes are available for all the replicas that the space needs. A space
    /// must not start with fewer replicas: if it had only one, the loss of one node would destroy it.
    /// </summary>
    public static ClusterConfiguration? Choose(ClusterView view, SpaceTable spaces) => ChooseAmong(
        view,
        ByLoad(Candidates(view, spaces).Where(member => ReplicaCapacity.Fits(view, spaces, null, member.Id)), spaces, ofParts: false),
        Space.DefaultReplicas);

    /// <summary>Like <see cref="Choose"/>, for a group that gets existing keys. Full nodes count: the move may free their memory.</summary>
    public static ClusterConfiguration? ChooseForMove(ClusterView view, SpaceTable spaces, int replicas, bool isPart) =>
        ChooseAmong(view, ByLoad(Candidates(view, spaces), spaces, isPart), replicas);

    /// <summary>
    /// The member that should lead each space, so that all nodes lead about the same number of spaces. All nodes compute the same result
    /// from the same table.
    /// </summary>
    public static IReadOnlyDictionary<uint, NodeId> PreferredLeaders(SpaceTable spaces)
    {
        var led = new Dictionary<(NodeId Node, bool IsPart), int>();
        var preferred = new Dictionary<uint, NodeId>();
        foreach (var space in spaces.All.OrderBy(space => space.Group))
        {
            // Break ties differently for each space. Otherwise the nodes with the lowest ids would lead more spaces.
            var voters = SpaceMembers.Wanted(space).Voters;
            var leader = voters
                .OrderBy(id => led.GetValueOrDefault((id, space.IsPart)))
                .ThenBy(id => (voters.IndexOf(id) + space.Group) % voters.Length)
                .FirstOrDefault();
            led[(leader, space.IsPart)] = led.GetValueOrDefault((leader, space.IsPart)) + 1;
            preferred[space.Group] = leader;
        }

        return preferred;
    }

    /// <summary>The members after a replica has moved from one node to another.</summary>
    public static ClusterConfiguration Move(ClusterView view, Space space, NodeId from, NodeId to) =>
        Configure(view, SpaceMembers.Wanted(space).Voters.Where(id => id != from).Append(to), SpaceMembers.Wanted(space));

    /// <summary>Whether a member can get a replica now.</summary>
    public static bool CanTake(ClusterView view, SpaceTable spaces, NodeId member) =>
        Candidates(view, spaces).Any(candidate => candidate.Id == member);

    /// <summary>The members without the given one, and without those that have left the cluster.</summary>
    public static ClusterConfiguration Shrink(ClusterView view, Space space, NodeId member) =>
        Configure(view, SpaceMembers.Wanted(space).Voters.Where(id => id != member && view.IsMember(id)));

    /// <summary>The spaces that should have a replica on this member, and for which no other node can take that replica.</summary>
    public static IEnumerable<Space> WithoutSubstitute(ClusterView view, SpaceTable spaces, NodeId member)
    {
        var others = Candidates(view, spaces).Where(other => other.Id != member).ToArray();
        return spaces.All.Where(space => SpaceMembers.Wanted(space) is var wanted && wanted.IsVoter(member)
            && spaces.RefillOf(space) is null
            && !others.Any(other => !wanted.IsVoter(other.Id) && ReplicaCapacity.Fits(view, spaces, space, other.Id)));
    }

    /// <summary>
    /// The next change that makes the placement better; null if there is none, or if an earlier change is still in progress.
    /// </summary>
    public (Space Space, ClusterConfiguration Wanted)? Next(ClusterView view, SpaceTable spaces, TimeSpan now)
    {
        TrackSilence(view, now);
        return Repair(view, spaces, now)
            ?? (spaces.All.All(space => space is { IsSettled: true, IsEnding: false } || IsStuck(space))
                ? SpreadOverZones(view, spaces) ?? Balance(view, spaces, ofParts: true) ?? Balance(view, spaces, ofParts: false)
                : null);
    }

    private static ClusterConfiguration? ChooseAmong(ClusterView view, NodeId[] candidates, int replicas)
    {
        var chosen = new List<NodeId>();
        while (chosen.Count < replicas && BestByZone(view, chosen, candidates) is { IsNone: false } next)
        {
            chosen.Add(next);
        }

        return chosen.Count == 0 || chosen.Count < Math.Min(replicas, view.Members.Count) ? null : Configure(view, chosen);
    }

    private static MemberView[] Candidates(ClusterView view, SpaceTable spaces) =>
        [.. view.Members.Where(member =>
            member is { Status: MemberStatus.Up, Standing: MemberStanding.Serves } && !IsLeaving(spaces, member.Id))];

    private static bool IsLeaving(SpaceTable spaces, NodeId member) => spaces.Leaving.Contains(member.Value);

    private static NodeId[] ByLoad(IEnumerable<MemberView> members, SpaceTable spaces, bool ofParts)
    {
        var loads = LoadsOf(spaces, ofParts);
        return [.. members
            .OrderBy(member => loads.GetValueOrDefault(member.Id))
            .ThenBy(member => member.Name, StringComparer.Ordinal)
            .Select(member => member.Id)];
    }

    /// <summary>
    /// Returns the candidate whose zone contains the fewest members of the space. In a tie, the earlier candidate wins. Returns NodeId.None
    /// if all candidates are already members of the space.
    /// </summary>
    private static NodeId BestByZone(ClusterView view, IReadOnlyList<NodeId> members, IEnumerable<NodeId> candidates) =>
        candidates.Except(members).OrderBy(id => InZoneOf(view, id, members)).FirstOrDefault();

    /// <summary>How many of the other nodes are in the zone of the given node.</summary>
    private static int InZoneOf(ClusterView view, NodeId node, IReadOnlyList<NodeId> others) =>
        view.FindMember(node)?.Zone is { Length: > 0 } zone ? others.Count(other => view.FindMember(other)?.Zone == zone) : 0;

    /// <summary>
    /// By how much the move reduces the number of voter pairs that share a zone. Negative if the move increases that number.
    /// </summary>
    private static int GainInZones(ClusterView view, ImmutableArray<NodeId> voters, NodeId from, NodeId to) =>
        InZoneOf(view, from, voters.Remove(from)) - InZoneOf(view, to, voters.Remove(from));

    // Parts have equal sizes, and spaces do not. So each kind is balanced by itself.
    private static Dictionary<NodeId, int> LoadsOf(SpaceTable spaces, bool ofParts) =>
        spaces.All.Where(space => space.IsPart == ofParts)
            .SelectMany(space => SpaceMembers.Wanted(space).Voters).CountBy(id => id).ToDictionary();

    /// <summary>The configuration with these voters. A node that the view lacks is taken from <paramref name="before"/>.</summary>
    public static ClusterConfiguration Configure(ClusterView view, IEnumerable<NodeId> voters, ClusterConfiguration? before = null)
    {
        var members = voters.Select(id => view.FindMember(id) is { } known
            ? new RaftMember(known.Id, known.Name, known.PeerAddress, known.HttpAddress)
            : before?.Find(id));
        return ClusterConfiguration.OfVoters(members.OfType<RaftMember>(), view.CommandVersion);
    }

    private (Space Space, ClusterConfiguration Wanted)? Repair(ClusterView view, SpaceTable spaces, TimeSpan now)
    {
        var forSpaces = ByLoad(Candidates(view, spaces), spaces, false);
        var forParts = ByLoad(Candidates(view, spaces), spaces, true);
        foreach (var space in spaces.All.Where(space => !space.IsEnding && spaces.RefillOf(space) is null))
        {
            if (Repair(view, spaces, space, space.IsPart ? forParts : forSpaces, now) is { } wanted && !IsStuck(space))
            {
                return (space, wanted);
            }
        }

        return null;
    }

    /// <summary>
    /// Replaces a member that is gone for good, undoes a move that cannot end, or adds a member to a space that has too few.
    /// </summary>
    private ClusterConfiguration? Repair(ClusterView view, SpaceTable spaces, Space space, NodeId[] candidates, TimeSpan now)
    {
        var voters = SpaceMembers.Wanted(space).Voters;
        var known = SpaceMembers.Known(space);

        // A member that leaves as it stops can wait for its replicas only for seconds.
        var targetTimeout = known.Voters.Any(id => IsLeaving(spaces, id)) ? TimeSpan.Zero : TargetTimeout;
        if (voters.Any(id => !known.IsVoter(id) && IsSilentFor(targetTimeout, id, now)))
        {
            return known;
        }

        // In mid-move, the group may have given up a voter that the table still knows. The move would then wait for that node, too.
        var patience = space.IsSettled || replaceAfter < TargetTimeout ? replaceAfter : TargetTimeout;
        var removed = voters.FirstOrDefault(id => !view.IsMember(id));
        var lost = removed.IsNone ? voters.FirstOrDefault(id => IsLeaving(spaces, id) || IsSilentFor(patience, id, now)) : removed;
        var needsMember = !lost.IsNone || voters.Length < space.Replicas;
        var substitute = BestByZone(
            view, voters.Remove(lost), candidates.Where(id => needsMember && id != lost && ReplicaCapacity.Fits(view, spaces, space, id)));
        if (!lost.IsNone && !substitute.IsNone)
        {
            return Move(view, space, lost, substitute);
        }

        if (!removed.IsNone && voters.Length > 1)
        {
            // A node that was removed from the cluster never answers again. Remove it from the space's voters, so that it no longer counts
            // when a majority is computed.
            return Configure(view, voters.Where(id => id != removed), SpaceMembers.Wanted(space));
        }

        if (space.IsSettled && voters.Length > space.Replicas && voters.All(candidates.Contains))
        {
            // An operator wants fewer replicas. The node with the most replicas gives up its one.
            return Shrink(view, space, candidates.Last(voters.Contains));
        }

        return space.IsSettled && voters.Length < space.Replicas && !substitute.IsNone
            ? Move(view, space, NodeId.None, substitute)
            : null;
    }

    private bool IsSilentFor(TimeSpan time, NodeId member, TimeSpan now) =>
        silentSince.TryGetValue(member, out var since) && now - since >= time;

    private bool MayImprove(Space space) => space is { IsSettled: true, IsEnding: false } && !IsStuck(space);

    /// <summary>Moves a replica out of a zone that has another replica of the same space.</summary>
    private (Space Space, ClusterConfiguration Wanted)? SpreadOverZones(ClusterView view, SpaceTable spaces)
    {
        var forSpaces = ByLoad(Candidates(view, spaces), spaces, false);
        var forParts = ByLoad(Candidates(view, spaces), spaces, true);
        foreach (var space in spaces.All)
        {
            var voters = SpaceMembers.Wanted(space).Voters;
            var order = space.IsPart ? forParts : forSpaces;
            foreach (var from in Enumerable.Reverse(order).Where(id => voters.Contains(id) && InZoneOf(view, id, voters.Remove(id)) > 0))
            {
                var fitting = order.Where(id => id == from || ReplicaCapacity.FitsWell(view, spaces, space, id));
                var to = BestByZone(view, voters.Remove(from), fitting);
                if (GainInZones(view, voters, from, to) > 0 && MayImprove(space))
                {
                    return (space, Move(view, space, from, to));
                }
            }
        }

        return null;
    }

    /// <summary>
    /// Moves a replica from the node with the most replicas to the node with the fewest, unless the move would put more replicas of a space
    /// into the same zone.
    /// </summary>
    private (Space Space, ClusterConfiguration Wanted)? Balance(ClusterView view, SpaceTable spaces, bool ofParts)
    {
        var loads = LoadsOf(spaces, ofParts);
        var order = ByLoad(Candidates(view, spaces), spaces, ofParts);
        var placed = spaces.All.Where(space => space.IsPart == ofParts)
            .Select(space => (Space: space, SpaceMembers.Wanted(space).Voters)).ToArray();
        foreach (var from in Enumerable.Reverse(order))
        {
            foreach (var to in order.TakeWhile(id => loads.GetValueOrDefault(from) - loads.GetValueOrDefault(id) >= 2))
            {
                foreach (var (space, voters) in placed)
                {
                    if (voters.Contains(from) && !voters.Contains(to) && GainInZones(view, voters, from, to) >= 0
                        && ReplicaCapacity.FitsWell(view, spaces, space, to) && MayImprove(space))
                    {
                        return (space, Move(view, space, from, to));
                    }
                }
            }
        }

        return null;
    }

    private void TrackSilence(ClusterView view, TimeSpan now)
    {
        foreach (var member in view.Members)
        {
            if (member.Status != MemberStatus.Failed)
            {
                silentSince.Remove(member.Id);
            }
            else
            {
                silentSince.TryAdd(member.Id, now);
            }
        }
    }
}
