using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Health;
using Keva.Node.Membership.Removals;
using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Store.Spaces;

namespace Keva.Node.Membership.Stops;

/// <summary>What the leader does next.</summary>
internal closed record StopAction
{
    public sealed record Answer(MemberIntent Asked, StopAnswer Given) : StopAction;

    /// <summary>
    /// Removes a surplus member. A running member first gets the permit. Otherwise another member could stop at the same moment, and the
    /// smaller cluster could lack its majority.
    /// </summary>
    public sealed record Remove(RemoveMember Request) : StopAction;

    /// <summary>Takes the permit from a member that could not be removed.</summary>
    public sealed record ReturnPermit : StopAction;

    /// <summary>Deletes the intent of a removed member. Otherwise that member would seem to terminate when it joins again.</summary>
    public sealed record Forget(string Member) : StopAction;

    /// <summary>Records who has had a vote, so that a member gets its vote back after a restart.</summary>
    public sealed record OrderVotes(IReadOnlyList<NodeId> Members) : StopAction;
}

/// <summary>The leader's removals of surplus members.</summary>
/// <param name="Member">The member that the leader is removing now; null for none.</param>
/// <param name="Refused">The members whose removal would put a majority at risk. The leader tries the others first.</param>
internal sealed record RemovalProgress(string? Member, IReadOnlyList<string> Refused)
{
    public static readonly RemovalProgress None = new(Member: null, []);
}

/// <summary>
/// Decides who goes: which member may stop or leave, and which member the desired state removes. The decision is a function of the
/// arguments alone. Whether the cluster can spare a member is <see cref="OverallHealth.MayStop"/>, which status shows, too.
/// </summary>
/// <param name="status">Group 0 and the spaces, as the leader sees them.</param>
internal sealed class StopPolicy(ClusterStatus status, MemberRecords records, MembershipSettings settings, RemovalProgress removal)
{
    public const string AllAreStopping = "all running members are stopping";

    private readonly ClusterView view = status.View;
    private readonly PodTermination? pods = settings.Names is { } names ? new PodTermination(status, records, names) : null;

    private bool Leads => view.Leader == view.Self;

    /// <summary>Returns null if there is nothing to do.</summary>
    public StopAction? Next()
    {
        // A node that does not lead decides only about itself. A permit for a member that has stopped would only hold up the others.
        var unanswered = records.Intents
            .Where(asked => Leads || asked.Member == view.SelfName)
            .Where(asked => asked.Intent.Answer is null && Find(asked.Member) is { Standing: not MemberStanding.Silent })
            .MinBy(asked => asked.Revision);
        if (unanswered is not null)
        {
            return new StopAction.Answer(unanswered, AnswerTo(unanswered));
        }

        if (!Leads)
        {
            return null;
        }

        if (records.Intents.FirstOrDefault(asked => Find(asked.Member) is null) is { } outdated)
        {
            return new StopAction.Forget(outdated.Member);
        }

        return NextRemoval() ?? OrderVotes();
    }

    private MemberView? Find(string? name) => view.Members.FirstOrDefault(member => member.Name == name && view.IsMember(member.Id));

    private MemberView? FindOtherHolder(MemberView asking) => records.Holder == asking.Name ? null : Find(records.Holder);

    private StopAnswer AnswerTo(MemberIntent asked)
    {
        var member = Find(asked.Member)!;
        var intent = asked.Intent;
        if (intent.Kind == StopKind.Leave)
        {
            return AnswerLeave(member, intent.MinVoters);
        }

        if (intent.Kind == StopKind.Shutdown && view.Health.Members.All(HasShutDownOrAsks))
        {
            return new StopAnswer(StopOutcome.Stop, AllAreStopping);
        }

        var isRemoving = removal.Member is not null;
        if (intent.Kind == StopKind.Termination && pods?.Answer(member, intent.Waited, isRemoving) is { } answer)
        {
            return answer;
        }

        return AnswerRestart(member, intent.Objection);
    }

    private bool HasShutDownOrAsks(MemberHealth member) =>
        member.Standing == MemberStanding.Silent || records.IntentOf(member.Name)?.Kind == StopKind.Shutdown;

    private StopAnswer AnswerRestart(MemberView member, string? objection)
    {
        if (FindOtherHolder(member) is { } holder)
        {
            return WaitFor(holder);
        }

        if (view.Health.Members.Any(other => !view.IsMember(other.Id)))
        {
            return StopAnswer.Wait("the members are changing");
        }

        var health = status.Overall;
        if (objection is null && health.MayStop.Any(other => other.Id == member.Id))
        {
            return new StopAnswer(StopOutcome.Permit, $"the cluster can spare {member.Name}");
        }

        return StopAnswer.Wait($"the cluster needs {member.Name}: {objection ?? new HealthAdvice(health).WhyNeeded}");
    }

    // The member stops within seconds in any case. So it waits neither for the cluster's health, nor for a holder that may never return.
    private StopAnswer AnswerLeave(MemberView member, int minVoters)
    {
        var voters = view.Members.Count(other => other.Role != MemberRole.Learner);
        if (member.Role != MemberRole.Learner && voters <= Math.Max(minVoters, 1))
        {
            var mayGetSuccessor = view.Members.Any(other => other is { Role: MemberRole.Learner, Status: not MemberStatus.Failed });
            return new StopAnswer(mayGetSuccessor ? StopOutcome.Wait : StopOutcome.Stay, "too few voters would remain");
        }

        return FindOtherHolder(member) is { Standing: not MemberStanding.Silent } holder
            ? WaitFor(holder)
            : new StopAnswer(StopOutcome.Permit, $"{member.Name} may leave");
    }

    private static StopAnswer WaitFor(MemberView holder) => new(StopOutcome.Wait, $"{holder.Name} has the stop permit", holder.Name);

    private StopAction? NextRemoval()
    {
        if (pods is null || removal.Member is not null)
        {
            return null;
        }

        if (records.Holder is { } holder && removal.Refused.Contains(holder, StringComparer.Ordinal))
        {
            return new StopAction.ReturnPermit();
        }

        var member = pods.FindRemovable()
            .Where(surplus => !removal.Refused.Contains(surplus.Name, StringComparer.Ordinal))
            .FirstOrDefault(surplus => surplus.Status == MemberStatus.Failed || FindOtherHolder(surplus) is null);
        if (member is null)
        {
            return null;
        }

        // The orchestrator will end a terminating member anyway. So only the loss of a majority is a reason to keep it.
        var shrinksSpaces = records.Desired!.Count < Space.DefaultReplicas;
        return new StopAction.Remove(new RemoveMember(member.Name, OnlyIfFailed: member.Status == MemberStatus.Failed, Force: shrinksSpaces)
        {
            IsStopping = true,
            AcceptsFewerReplicas = true,
            IsUnattended = true,
        });
    }

    private StopAction.OrderVotes? OrderVotes()
    {
        // If all members may vote, a returning member finds a vacancy.
        if (view.Health.Members.Count <= settings.Voters)
        {
            return null;
        }

        var voters = view.Health.Members.Where(member => member.IsVoter).Select(member => member.Id);
        NodeId[] order = [.. records.VoteOrder.Union(voters).Where(view.IsMember)];
        return order.SequenceEqual(records.VoteOrder) ? null : new StopAction.OrderVotes(order);
    }
}
