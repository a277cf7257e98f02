using Akka.Actor;
using Akka.Hosting;
using Keva.Node.Base;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Group;
using Keva.Node.Health.Fitness;
using Keva.Node.Membership;
using Keva.Node.Membership.Removals;
using Keva.Raft;
using Keva.Raft.Messages;

namespace Keva.Node.Services.Operations;

/// <summary>
/// Changes the members of the cluster for <see cref="IClusterService"/>. Each call sends a message to one of the node's actors and waits
/// for its answer.
/// </summary>
/// <param name="node">The node's top-level actor.</param>
/// <param name="actors">The node's other actors.</param>
/// <param name="views">The cluster as the node sees it.</param>
/// <param name="timeout">How long to wait for an actor. The actors' own timeouts are shorter.</param>
/// <param name="hasLeft">Called when this node has left the cluster. The host then stops the node.</param>
internal sealed class ClusterService(
    IActorRef node, IReadOnlyActorRegistry actors, ClusterViewHolder views, TimeSpan timeout, TimeProvider clock, Action hasLeft)
    : IClusterOperations
{
    private static readonly TimeSpan StepDownTimeout = TimeSpan.FromSeconds(10);

    private static readonly KevaFailure StillLeads = new(
        KevaError.ChangeUnderWay,
        "This node still leads a group in which no fitter voter serves. The node keeps trying; see keva cluster status.");

    private static readonly KevaFailure NoAnswer = new(KevaError.OutcomeUnknown, "There was no answer in time; check the list of members.");

    public async Task<KevaFailure?> LeaveAsync(bool force) =>
        (await RemoveAsync(new RemoveMember(Name: null, OnlyIfFailed: false, force))).Failure;

    public async Task<KevaFailure?> RemoveAsync(string member, bool onlyIfFailed, bool force) =>
        (await RemoveAsync(new RemoveMember(member, onlyIfFailed, force))).Failure;

    public async Task<RemovalEnded> RemoveAsync(RemoveMember request)
    {
        var ended = await AskAsync<RemovalEnded>(actors.Get<RemovalStarterActor>(), request) ?? new RemovalEnded(NoAnswer);
        if (request is { Name: null, Cancels: false } && ended.Failure is null)
        {
            hasLeft();
        }

        return ended;
    }

    public async Task<KevaFailure?> TransferAsync(string? member)
    {
        var view = views.Current;
        var found = view.Members.FirstOrDefault(one => one.Name == member);
        if (member is not null && found is null)
        {
            return Removal.NoSuchMember(view, member);
        }

        if (found is { Role: MemberRole.Learner } or { Status: not MemberStatus.Up })
        {
            var reason = found.Role == MemberRole.Learner ? "does not vote" : "does not answer";
            return new KevaFailure(KevaError.BadRequest, $"'{member}' cannot lead: it {reason}.");
        }

        var isLeader = view.Leader == view.Self;
        if (isLeader && found?.Id == view.Self)
        {
            return null;
        }

        if (found is { Fitness.Handicap: >= Handicap.SteppedDown, Role: not MemberRole.Leader })
        {
            var reason = found.Fitness.Fault ?? $"has stepped down; run keva cluster step-down {member} --cancel";
            return new KevaFailure(KevaError.BadRequest, $"'{member}' cannot lead: it {reason}.");
        }

        if (!actors.TryGet<RaftActor>(out var consensus))
        {
            return NotInCluster.Failure;
        }

        return await AskAsync<TransferBegun>(consensus, new TransferLeadership(found?.Id ?? NodeId.None)) switch
        {
            null => NoAnswer,
            { IsUnderWay: true } => null,
            _ => new KevaFailure(KevaError.NoLeader, isLeader ? "No other member could take over the lead." : "There is no leader."),
        };
    }

    public async Task<KevaFailure?> StepDownAsync(bool cancels)
    {
        if (!cancels && views.Current.IsAlone)
        {
            return new KevaFailure(KevaError.BadRequest, "This node is the only member, so no other node could lead.");
        }

        if (await AskAsync<NodeFitness>(node, GetFitness.Instance) is not { } fitness)
        {
            return NoAnswer;
        }

        fitness.HasSteppedDown = !cancels;
        return await Polling.UntilAsync(IsDone, StepDownTimeout, clock) || cancels ? null : StillLeads;

        bool IsDone() => cancels
            ? views.Current.FindMember(views.Current.Self)?.Fitness.Handicap != Handicap.SteppedDown
            : fitness.LedGroups == 0;
    }

    /// <summary>Returns null if the actor does not answer in time.</summary>
    private Task<T?> AskAsync<T>(IActorRef actor, object message)
        where T : class => actor.AskWithinAsync<T>(message, timeout, clock);
}
