using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Raft.Messages;
using Keva.Store.Spaces;

namespace Keva.Node.Routing;

/// <summary>
/// Says whether this node's replicas have caught up since the node started. A rolling restart waits until they have caught up, so that two
/// replicas of a space are never unavailable at the same time. A new node also waits while a space lacks the replica of a former member,
/// so that an operator can replace one node after the other. Replicas that the node gets later do not affect its readiness, and neither
/// does a space without a majority. Finally, the node waits until the leaders have reported to all members that it serves, and
/// until it has taken the vote of a silent voter.
/// </summary>
internal sealed class SpaceReadiness(SpaceDirectory directory, ClusterViewHolder views, TimeProvider clock)
{
    /// <summary>
    /// How long a space without a leader can keep this node from becoming ready. A space that has lost its majority must not keep its nodes
    /// from serving all other keys.
    /// </summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);

    /// <summary>A broken link delays readiness by at most this time.</summary>
    private static readonly TimeSpan MaxWaitForReports = TimeSpan.FromSeconds(5);

    private readonly SpaceReach reach = new(directory);

    // When the wait for the replicas began. Zero until the rest of the node is ready.
    private long begin;

    // When the wait for the leaders' reports began. Zero until the replicas have caught up.
    private long caughtUpAt;
    private volatile bool isOver;

    /// <summary>
    /// Whether this node is a new node with <c>membership.leave-on-stop</c>. A rollout stops the next old node as soon as this node is
    /// ready. So this node waits without a limit until the replicas of the previous old node have moved.
    /// </summary>
    public bool IsSuccessor { get; init; }

    /// <param name="view">The cluster as this node sees it.</param>
    /// <returns>The same view, marked as not ready while a replica on this node is not ready, or a space is out of reach.</returns>
    public ClusterView AddTo(ClusterView view)
    {
        if (view.IsReady && reach.IsCutOff(view))
        {
            return view with { IsReady = false, IsCutOffFromSpace = true, NotReadyReason = "the node is cut off from a space or part" };
        }

        // Check the replicas only once the node is otherwise ready, because only then is its table of spaces up to date.
        if (isOver || !view.IsReady)
        {
            return view;
        }

        var mayStillWait = TimeSinceFirstCall(ref begin) <= MaxWait;
        if (directory.Table.All.Any(space => MustWaitFor(space, view, mayStillWait)))
        {
            // Clients without a token can read this reason, and a prefix says something about the keys.
            return view with { IsReady = false, NotReadyReason = "the node is catching up with one of its spaces or parts" };
        }

        if (IsSuccessor && directory.Table.All.Any(space => AwaitsReplica(space, view)))
        {
            const string Reason = "the node is new, and waits until the replicas of leaving or stopped members have moved; "
                + "see keva cluster status";
            return view with { IsReady = false, NotReadyReason = Reason };
        }

        if (TimeSinceFirstCall(ref caughtUpAt) <= MaxWaitForReports
            && directory.Replicas.Select(replica => replica.View).Append(view).Any(AwaitsReport))
        {
            return view with { IsReady = false, NotReadyReason = "the node has caught up, and waits until the other nodes know that" };
        }

        if (TimeSinceFirstCall(ref caughtUpAt) <= MaxWaitForReports && MayReplaceVoter(view))
        {
            return view with { IsReady = false, NotReadyReason = "the node has caught up, and waits for the vote of a silent member" };
        }

        isOver = true;
        return view;
    }

    private static bool AwaitsReport(ClusterView group) =>
        group.IsReady && group.Leader != group.Self
        && group.FindMember(group.Self) is { Standing: not (MemberStanding.DiskFull or MemberStanding.DiskStalls) } self
        && (group.Health.EvaluatedBy.IsNone || self.Standing != MemberStanding.Serves
            || group.Health.BrokenLinks.Any(link => link.One == self.Id || link.Other == self.Id));

    // A supervisor stops the next voter as soon as this node is ready. By then, the voter that it has stopped before must be replaced.
    private static bool MayReplaceVoter(ClusterView view)
    {
        var members = view.Health.Members;
        var isLearner = members.Any(member => member.Id == view.Self && !member.IsVoter);
        var isJoint = members.Any(member => member.Part.HasFlag(VotingPart.OutgoingVoter));
        return (isLearner || isJoint) && members.Any(member => member is { IsVoter: true, Standing: MemberStanding.Silent });
    }

    private static bool ReplacesMemberOf(ClusterConfiguration replicas, ClusterView view) =>
        replicas.Members.Any(member => member.Name == view.SelfName && member.Id != view.Self);

    // The replica's own view cannot tell: until it is connected, it considers all other members silent.
    private static bool LacksNodes(ClusterConfiguration replicas, ClusterView view) =>
        view.Members.Count > 0
        && replicas.Voters.Count(id => view.FindMember(id) is { Status: MemberStatus.Up or MemberStatus.Leaving })
            <= replicas.Voters.Length / 2;

    private TimeSpan TimeSinceFirstCall(ref long first)
    {
        Interlocked.CompareExchange(ref first, clock.GetTimestamp(), 0);
        return clock.GetElapsedTime(Volatile.Read(ref first));
    }

    private bool AwaitsReplica(Space space, ClusterView view)
    {
        var known = SpaceMembers.Known(space);
        if (LacksNodes(known, view) || space.IsEnding || directory.Table.RefillOf(space) is not null)
        {
            return false;
        }

        return known.Voters.Count(Stays) < Math.Min(space.Replicas, view.Members.Count(member => Stays(member.Id)));

        bool Stays(NodeId node) => view.FindMember(node) is { Status: MemberStatus.Up } && !directory.Table.Leaving.Contains(node.Value);
    }

    private bool MustWaitFor(Space space, ClusterView view, bool mayStillWait)
    {
        var known = SpaceMembers.Known(space);
        if (LacksNodes(known, view) || directory.Table.RefillOf(space) is not null)
        {
            return false;
        }

        if (known.IsVoter(view.Self))
        {
            return SpaceMembers.Wanted(space).IsVoter(view.Self) && !HasCaughtUp(space, mayStillWait);
        }

        var isShort = known.Voters.Count(view.IsMember)
            < Math.Min(space.Replicas, view.Members.Count(one => view.IsMember(one.Id)));
        return (isShort || ReplacesMemberOf(known, view))
            && (mayStillWait
                || (!space.IsSettled && views.Evaluate(view).Spaces.Any(one => one.Group == space.Group && one.HasMajority == true)));
    }

    /// <param name="mayStillWait">Whether a space without a leader still counts as not caught up.</param>
    private bool HasCaughtUp(Space space, bool mayStillWait) => directory.Find(space) is { Replica: not null, Views.Current: var view }
        ? view.IsReady || (!mayStillWait && view.Leader.IsNone)
        : !mayStillWait;
}
