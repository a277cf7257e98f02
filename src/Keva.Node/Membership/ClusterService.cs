using Akka.Actor;
using Akka.Hosting;
using Keva.Node.Consensus;
using Keva.Node.Gateway;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Raft.Messages;

namespace Keva.Node.Membership;

/// <summary>
/// Changes the members of the cluster for <see cref="IClusterService"/>. Each call sends a message to one of the node's actors and waits
/// for its answer.
/// </summary>
/// <param name="actors">The node's actors.</param>
/// <param name="views">The cluster as the node sees it.</param>
/// <param name="timeout">How long to wait for an actor. The consensus actor's own timeout is shorter.</param>
/// <param name="hasLeft">Called when this node has left the cluster. The host then stops the node.</param>
internal sealed class ClusterService(IReadOnlyActorRegistry actors, ClusterViewHolder views, TimeSpan timeout, Action hasLeft)
    : IClusterService
{
    // Even with the slowest built-in profile of settings, gossip reports a failed node within this time.
    private static readonly TimeSpan LongestSuspicion = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan SuspicionLook = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// Moves a leaving member's replicas to other nodes. These are replicas of spaces, the key prefixes with a Raft group of their own.
    /// Returns null when the member has no replicas left, or an error that says why it still has some. The second argument is the member's
    /// name, for the error.
    /// </summary>
    public Func<NodeId, string, Task<KevaFailure?>> Empty { get; init; } = static (_, _) => Task.FromResult<KevaFailure?>(null);

    public async Task<KevaFailure?> LeaveAsync(bool force)
    {
        var view = views.Current;
        var self = view.Members.FirstOrDefault(member => member.Id == view.Self);
        if (self is not null && (WhyDangerous(view, self, force) ?? (force ? null : await Empty(self.Id, self.Name))) is { } danger)
        {
            return danger;
        }

        var failure = await WithActorAsync<MembershipActor>(membership => AskAsync<LeaveEnded>(
            membership, LeaveCluster.Instance, ended => ended.Problem is { } problem ? FailureOf(problem) : null));
        if (failure is null)
        {
            hasLeft();
        }

        return failure;
    }

    public async Task<KevaFailure?> RemoveAsync(string member, bool onlyIfFailed, bool force)
    {
        var view = views.Current;
        if (Find(view, member, out var found) is { } unknown)
        {
            return unknown;
        }

        // This node has lost its connection to the member, but other nodes may still reach it. Gossip finds out within seconds whether the
        // member has failed, so wait for that.
        for (var left = LongestSuspicion; onlyIfFailed && found.IsSuspected && left > TimeSpan.Zero; left -= SuspicionLook)
        {
            await Task.Delay(SuspicionLook);
            view = views.Current;
            if (Find(view, member, out found) is { } gone)
            {
                return gone;
            }
        }

        if (onlyIfFailed && (found.Status == MemberStatus.Up || found.IsSuspected))
        {
            var whom = found.IsSuspected ? " others, though not this node" : "";
            return new KevaFailure(
                KevaError.MemberIsUp, $"'{member}' answers{whom}; to remove a member that is up, use remove, or leave on that node.");
        }

        var mustEmpty = !force && found.Status == MemberStatus.Up;
        if ((WhyDangerous(view, found, force) ?? (mustEmpty ? await Empty(found.Id, found.Name) : null)) is { } danger)
        {
            return danger;
        }

        return await WithActorAsync<RaftActor>(consensus => AskAsync<ConfigurationChangeEnded>(
            consensus, new ChangeConfiguration(ConfigurationChange.ToRemove(found.Id)), FailureOf));
    }

    public async Task<KevaFailure?> TransferAsync(string? member)
    {
        var view = views.Current;
        var target = NodeId.None;
        if (member is not null)
        {
            if (Find(view, member, out var found) is { } unknown)
            {
                return unknown;
            }

            if (found.Role == MemberRole.Learner || found.Status != MemberStatus.Up)
            {
                var reason = found.Role == MemberRole.Learner ? "does not vote" : "does not answer";
                return new KevaFailure(KevaError.BadRequest, $"'{member}' cannot lead: it {reason}.");
            }

            target = found.Id;
        }

        return await WithActorAsync<RaftActor>(consensus => AskAsync<TransferBegun>(
            consensus,
            new TransferLeadership(target),
            begun =>
                begun.IsUnderWay ? null : new KevaFailure(KevaError.NoLeader, "There is no leader, or no other member that could lead.")));
    }

    private static KevaFailure? Find(ClusterView view, string name, out MemberView found)
    {
        found = view.Members.FirstOrDefault(member => string.Equals(member.Name, name, StringComparison.Ordinal))!;
        return found is null
            ? new KevaFailure(
                KevaError.NotFound,
                $"No member is called '{name}'; the members are {string.Join(", ", view.Members.Select(member => member.Name))}.")
            : null;
    }

    // Removing a voter that does not answer or cannot write to its disk does not weaken the cluster. Removing any other voter may leave the
    // cluster unable to tolerate a failure.
    private KevaFailure? WhyDangerous(ClusterView view, MemberView member, bool force)
    {
        if (member.Role == MemberRole.Learner
            || member.Standing is MemberStanding.Silent or MemberStanding.DiskFull or MemberStanding.DiskStalls)
        {
            return null;
        }

        var (before, after) = (view.Health, view.Health.Without(member.Id));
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
                + "First remove the members that have failed (down).");
        }

        return force || after.Spare > 0
            ? null
            : new KevaFailure(
                KevaError.QuorumAtRisk,
                $"Without '{member.Name}' the cluster would survive no failure. Now: {before}. Afterwards: {after}. "
                + "To remove the member anyway, add --yes (in HTTP: \"force\":true).");
    }

    private static KevaFailure? FailureOf(ConfigurationChangeEnded ended) => ended.Refusal switch
    {
        ConfigurationRefusal.None => null,
        ConfigurationRefusal.Invalid => new KevaFailure(KevaError.BadRequest, $"This change is not possible: {ended.Problem}."),
        ConfigurationRefusal.NotLeader => new KevaFailure(KevaError.NoLeader, "No leader was found in time; nothing was changed."),
        ConfigurationRefusal.DiskFull => new KevaFailure(KevaError.DiskFull, "The leader's disk takes no writes; nothing was changed."),
        ConfigurationRefusal.Stopping => new KevaFailure(KevaError.Stopping, "The leader is stopping; try again."),
        ConfigurationRefusal.ChangeUnderWay =>
            new KevaFailure(KevaError.ChangeUnderWay, "Another change of the members is under way, and did not end in time."),
        ConfigurationRefusal.TimedOut =>
            new KevaFailure(KevaError.OutcomeUnknown, "The change has begun, but is not complete yet; check the list of members."),
        _ => throw new ArgumentOutOfRangeException(nameof(ended), ended.Refusal, "a refusal without a sentence"),
    };

    private async Task<KevaFailure?> WithActorAsync<T>(Func<IActorRef, Task<KevaFailure?>> request) =>
        actors.TryGet<T>(out var actor)
            ? await request(actor)
            : new KevaFailure(KevaError.Joining, "This node is not yet part of a cluster.");

    private async Task<KevaFailure?> AskAsync<T>(IActorRef actor, object message, Func<T, KevaFailure?> outcome)
        where T : class
    {
        try
        {
            return outcome(await actor.Ask<T>(message, timeout));
        }
        catch (AskTimeoutException)
        {
            return new KevaFailure(KevaError.OutcomeUnknown, "There was no answer in time; check the list of members.");
        }
    }
}
