using System.Globalization;
using Keva.Node.Base.Text;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Health;
using Keva.Node.Placement.Replicas;
using Keva.Node.Routing;
using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Store.Commands;
using Keva.Store.Spaces;

namespace Keva.Node.Membership.Removals;

/// <summary>What a <see cref="Removal"/> does next.</summary>
internal closed record RemovalStep
{
    public sealed record Wait : RemovalStep;

    public sealed record Refuse(KevaFailure Failure) : RemovalStep;

    /// <summary>The member is not leaving any more.</summary>
    public sealed record Cancelled : RemovalStep;

    /// <summary>Writes to the main Raft group, and continues with a view that is newer than the write.</summary>
    public sealed record Write(Transaction Change) : RemovalStep;

    /// <summary>Removes the member from the Raft configuration.</summary>
    public sealed record Remove(NodeId Member, IReadOnlyList<string> SpacesAtStake) : RemovalStep;
}

/// <summary>
/// Decides whether and when a member may be removed, so that no Raft group loses its majority through the removal. A running member first
/// gives its replicas of spaces to other nodes. In a cluster with spaces, each removal marks its member in the main Raft group, and then
/// evaluates the spaces as if all marked members were gone. So of two removals at the same time, the later one takes the other into
/// account. The leader checks the result against its log (<see cref="PlacementGuard"/>).
/// </summary>
/// <param name="request">What the operator wants.</param>
/// <param name="startedAt">When the request arrived, in monotonic time.</param>
internal sealed class Removal(RemoveMember request, TimeSpan startedAt)
{
    // Even with the slowest built-in profile of settings, gossip reports a failed node within this time.
    private static readonly TimeSpan MaxSuspicion = TimeSpan.FromSeconds(15);

    // Longer than the pause between two requests. A member that is wanted again must get replicas again.
    private static readonly TimeSpan UnattendedMarkLifetime = TimeSpan.FromSeconds(12);

    // This is enough for an election in a space, and for its result to reach this node.
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(5);

    private readonly TimeSpan startedAt = startedAt;
    private TimeSpan waitsSince = startedAt;
    private NodeId marked;
    private bool hasUnmarked;

    /// <param name="table">The spaces; null if this node has not caught up since its start, so that it may not know all spaces.</param>
    /// <param name="now">Monotonic time.</param>
    public RemovalStep Next(ClusterStatus status, SpaceTable? table, TimeSpan now)
    {
        var view = status.View;
        var member = view.Members.FirstOrDefault(one => request.Name is { } name ? one.Name == name : one.Id == view.Self);
        if (member is null)
        {
            return request is { Name: null, Cancels: false }
                ? new RemovalStep.Remove(view.Self, [])
                : new RemovalStep.Refuse(NoSuchMember(view, request.Name ?? view.SelfName));
        }

        if (request.Cancels)
        {
            return Cancel(view, member, mayWait: now - waitsSince < MaxWait);
        }

        // This node has lost its connection to the member, but other nodes may still reach it. Gossip finds out within seconds.
        if (request.OnlyIfFailed && member.IsSuspected && now - startedAt < MaxSuspicion)
        {
            waitsSince = now;
            return new RemovalStep.Wait();
        }

        if ((ValidateFailed(member) ?? ValidateQuorum(view, member, request.Force || request.IsStopping)) is { } refusal)
        {
            return new RemovalStep.Refuse(refusal);
        }

        var mayWait = now - waitsSince < MaxWait;
        if (member.Status == MemberStatus.Joining || table is { IsEmpty: true })
        {
            return new RemovalStep.Remove(member.Id, []);
        }

        return table is null ? WaitOr(mayWait, NotCaughtUp(view)) : NextWithSpaces(status, table, member, mayWait);
    }

    /// <summary>
    /// The write that takes back this removal's mark, so that a refusal leaves nothing behind. Null if there is no mark, or if the removal
    /// continues: then its outcome is unknown, or the operator repeats the request while the replicas move.
    /// </summary>
    public Transaction? UndoAfter(KevaFailure failure, SpaceTable table)
    {
        var continues = failure.Error == KevaError.OutcomeUnknown || (failure.Error == KevaError.ChangeUnderWay && !request.OnlyIfFailed);
        return !continues && table.Leaving.Contains(marked.Value) ? SpaceChanges.Unmark(marked) : null;
    }

    public static KevaFailure NoSuchMember(ClusterView view, string name) => new(
        KevaError.NotFound,
        $"No member is called '{name}'; the members are {string.Join(", ", view.Members.Select(member => member.Name))}.");

    private static RemovalStep WaitOr(bool mayWait, KevaFailure failure) =>
        mayWait ? new RemovalStep.Wait() : new RemovalStep.Refuse(failure);

    private static KevaFailure NotCaughtUp(ClusterView view) => view.Leader.IsNone
        ? new KevaFailure(KevaError.NoLeader, "No leader was found in time; nothing was changed.")
        : new KevaFailure(KevaError.Joining, "This node has not caught up with the cluster yet. Remove the member through another node.");

    private static string NamesOf(IEnumerable<SpaceHealth> spaces) => NameList.JoinSpaces(spaces.Select(space => space.Prefix));

    // Removing a voter that does not answer or cannot write to its disk does not weaken the cluster. Removing any other voter may leave the
    // cluster unable to tolerate a failure.
    private static KevaFailure? ValidateQuorum(ClusterView view, MemberView member, bool force)
    {
        if (member.Role == MemberRole.Learner
            || member.Standing is MemberStanding.Silent or MemberStanding.DiskFull or MemberStanding.DiskStalls)
        {
            return null;
        }

        var before = view.Health;
        var after = view.Health.Without(member.Id);
        if (after.Voters == 0)
        {
            return new KevaFailure(
                KevaError.BadRequest, $"'{member.Name}' is the only voter: without it there is no cluster. To end it, stop the node.");
        }

        if (after.HasMajority == false)
        {
            // The remaining healthy voters would be too few to commit the Raft configuration that removes this member. The uncommitted
            // configuration entry would block all later entries.
            return new KevaFailure(
                KevaError.QuorumAtRisk,
                $"Without '{member.Name}' the cluster would have no majority. Now: {before}. Afterwards: {after}. "
                + "First start the members that have failed. If they will not return, remove them (down).");
        }

        return force || after.Spare > 0
            ? null
            : new KevaFailure(
                KevaError.QuorumAtRisk,
                $"Without '{member.Name}' the cluster would survive no failure. Now: {before}. Afterwards: {after}. "
                + "To remove the member anyway, add --yes (in HTTP: \"force\":true).");
    }

    private string CancelHint(MemberView member) =>
        request.OnlyIfFailed ? "" : $" '{member.Name}' is leaving now. To keep it: keva cluster remove {member.Name} --cancel.";

    // The leader begins no removal of a member with replicas once the mark is gone. But it may have begun one before.
    private RemovalStep Cancel(ClusterView view, MemberView member, bool mayWait)
    {
        if (!hasUnmarked)
        {
            hasUnmarked = true;
            return new RemovalStep.Write(SpaceChanges.Unmark(member.Id));
        }

        // Only the end of a change shows whether its outgoing voter was removed, or has become a learner.
        return view.Health.Members.Any(one => one.Id == member.Id && one.Part == VotingPart.OutgoingVoter)
            ? WaitOr(mayWait, new KevaFailure(KevaError.NotFound, $"It may be too late: '{member.Name}' is losing its vote already."))
            : new RemovalStep.Cancelled();
    }

    private KevaFailure? ValidateFailed(MemberView member) => request.OnlyIfFailed
        && (member.Status == MemberStatus.Up || member.IsSuspected)
        ? new KevaFailure(
            KevaError.MemberIsUp,
            member.IsSuspected
                ? $"'{member.Name}' does not answer this node, but the gossip has not reported its failure. If it has just failed, retry "
                    + "in half a minute. To remove a member that is up, use remove, or leave on that node."
                : $"'{member.Name}' answers; to remove a member that is up, use remove, or leave on that node.")
        : null;

    private RemovalStep NextWithSpaces(ClusterStatus status, SpaceTable table, MemberView member, bool mayWait)
    {
        var view = status.View;
        // The mark may have expired, for example while this node was paused. Without the mark, the member can get new replicas.
        marked = table.Leaving.Contains(marked.Value) ? marked : NodeId.None;
        var spaces = status.Spaces;
        var held = spaces.Where(space => space.IsOn(member.Id)).ToArray();
        var atStake = spaces.Where(space => space.Needs(member.Id, table.Leaving.Select(id => new NodeId(id)))).ToArray();
        if (request.AbandonsSpaces)
        {
            return MarkOr(table, member, new RemovalStep.Remove(member.Id, [.. atStake.Select(space => space.Prefix)]));
        }

        var needing = atStake.Where(space => space.IsOn(member.Id)).ToArray();
        var changing = spaces.Where(space => space.Possible is null && UnrecordedVoters.MayNeed(space, table, member)).ToArray();
        if (needing.Length == 0 && changing.Length > 0)
        {
            return MarkOr(table, member, WaitOr(mayWait, UnderWay(
                $"The members of {NamesOf(changing)} are changing, or are not known",
                "Repeat the request. If a space has no majority, repair that space first: see keva cluster status." + CancelHint(member))));
        }

        if (needing.Length == 0 && (held.Length == 0 || request.Force || member.Status == MemberStatus.Failed))
        {
            return MarkOr(table, member, new RemovalStep.Remove(member.Id, []));
        }

        var stopped = needing.Where(space => space.HasMajority == false).ToArray();
        if (member.Status == MemberStatus.Failed)
        {
            return WaitOr(mayWait && stopped.Length == 0, new KevaFailure(
                KevaError.QuorumAtRisk,
                $"Without '{member.Name}', {NamesOf(needing)} could lose the majority for good: too few other replicas are known to serve. "
                + "Nothing was done. Start the missing nodes with their directories. If their data is lost for good, use down with --force "
                + "(in HTTP: \"abandon_spaces\":true), and then keva space rebuild."));
        }

        return stopped.Length > 0
            ? WaitOr(mayWait, new KevaFailure(
                KevaError.QuorumAtRisk,
                $"'{member.Name}' may have the last copy of {NamesOf(stopped)}, which cannot move without a majority. Nothing was done. "
                + "Repair these spaces first: see keva cluster status."))
            : Drain(view, table, member, held, mayWait);
    }

    /// <summary>The leader of the main Raft group moves the replicas of a marked member, if another node can take them.</summary>
    private RemovalStep Drain(ClusterView view, SpaceTable table, MemberView member, SpaceHealth[] held, bool mayWait)
    {
        var orphans = SpacePlacement.WithoutSubstitute(view, table, member.Id).ToArray();
        var names = NameList.JoinSpaces(orphans.Select(space => KeyGroups.Excerpt(space.Prefix)));
        if (orphans.Length > 0 && !request.Force && !request.AcceptsFewerReplicas)
        {
            return WaitOr(mayWait && marked == member.Id, new KevaFailure(
                KevaError.QuorumAtRisk,
                $"'{member.Name}' has a replica of {names}, and no other node can take it: without it, a space survives fewer failures."
                + (request.IsStopping ? "" : " To remove the node anyway, add --yes (in HTTP: \"force\":true).")));
        }

        foreach (var space in orphans)
        {
            var rest = SpacePlacement.Shrink(view, space, member.Id);
            if (rest.Voters.Count(id => view.FindMember(id)!.Standing == MemberStanding.Serves) > rest.Voters.Length / 2)
            {
                return MarkOr(table, member, new RemovalStep.Write(SpaceChanges.Move(space, rest)));
            }
        }

        return orphans.Length > 0
            ? WaitOr(mayWait, new KevaFailure(
                KevaError.QuorumAtRisk,
                $"Without '{member.Name}', {names} would have no majority, and no other node can take the replica. The node stays."))
            : MarkOr(table, member, WaitOr(mayWait, UnderWay(
                string.Create(
                    CultureInfo.InvariantCulture, $"The replicas of '{member.Name}' are moving to other nodes; {held.Length} left"),
                "Repeat the request until none is." + CancelHint(member))));
    }

    private static KevaFailure UnderWay(string progress, string advice) =>
        new(KevaError.ChangeUnderWay, $"{progress}. {advice}") { Progress = progress };

    private RemovalStep MarkOr(SpaceTable table, MemberView member, RemovalStep step)
    {
        if (marked == member.Id)
        {
            return step;
        }

        marked = member.Id;
        var isMarkedForGood = table.Marks.Any(mark => mark.Node == member.Id.Value && !mark.Expires);
        TimeSpan? lifetime = request.IsUnattended && !isMarkedForGood ? UnattendedMarkLifetime : null;
        return new RemovalStep.Write(SpaceChanges.Mark(member.Id, request.AbandonsSpaces, lifetime));
    }
}
