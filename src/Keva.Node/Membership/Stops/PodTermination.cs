using System.Globalization;
using Keva.Node.Configuration;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Health;
using Keva.Raft.Messages;

namespace Keva.Node.Membership.Stops;

/// <summary>
/// The part of the <see cref="StopPolicy"/> for a cluster with a desired state. It finds out why the pods of a StatefulSet terminate. An
/// update, a smaller number of pods and an uninstall all begin with the same intent. So a pod waits until the other pods, or the desired
/// number of members, show the difference.
/// </summary>
internal sealed class PodTermination(ClusterStatus status, MemberRecords records, NumberedNames names)
{
    /// <summary>Kubernetes ends several pods together, but their intents arrive one by one, within this time.</summary>
    private static readonly TimeSpan IntentSpread = TimeSpan.FromSeconds(2);

    private readonly ClusterView view = status.View;

    private bool AreAllEnding => view.Health.Members.All(IsEnding);

    /// <summary>Returns null if the pod needs the ordinary permit.</summary>
    /// <param name="isRemoving">Whether the leader is removing a member now.</param>
    public StopAnswer? Answer(MemberView pod, TimeSpan waited, bool isRemoving)
    {
        // If a cluster shrinks to its first pod while that pod is updated, all pods terminate, too. So the first pod stops first.
        if (AreAllEnding && names.IndexOf(pod.Name) != 0)
        {
            return new StopAnswer(StopOutcome.AwaitFirstPod, $"{StopPolicy.AllAreStopping}, but {names.Take(1)[0]} may only be restarting");
        }

        if (waited < IntentSpread)
        {
            return StopAnswer.Wait($"{pod.Name} looks whether other members are stopping, too");
        }

        if (AreAllEnding && !isRemoving)
        {
            return new StopAnswer(StopOutcome.Stop, StopPolicy.AllAreStopping);
        }

        if (IsSurplus(pod))
        {
            return new StopAnswer(StopOutcome.AwaitRemoval, $"the leader has yet to remove {pod.Name}; see keva cluster status");
        }

        if (waited < IntentSpread + DesiredMembers.FileDelay && IsMissed(pod) && MayBeSurplus(pod))
        {
            var delay = DesiredMembers.FileDelay.TotalSeconds.ToString(CultureInfo.InvariantCulture);
            return StopAnswer.Wait($"the desired state may have no place for {pod.Name}, and can take {delay} s to reach the leader");
        }

        return null;
    }

    /// <summary>
    /// The surplus members that are down or terminate, in the order of their removal. A member that runs and does not ask to stop always
    /// stays. A cluster that stops as a whole keeps its members.
    /// </summary>
    public IEnumerable<MemberView> FindRemovable()
    {
        if (AreAllEnding)
        {
            return [];
        }

        // The removal of a suspected member would wait until gossip confirms the failure. By then, the desired number may have risen.
        return view.Members
            .Where(member => view.IsMember(member.Id) && IsSurplus(member))
            .Where(member => member.Status == MemberStatus.Failed ? !member.IsSuspected : HasTerminatedForAWhile(member))
            .OrderByDescending(member => status.Leaving.Contains(member.Id))
            .ThenByDescending(member => member.Status == MemberStatus.Failed)
            .ThenBy(member => member.Id == view.Leader)
            .ThenByDescending(member => names.IndexOf(member.Name));
    }

    private bool IsSurplus(MemberView member) => records.Desired is { } desired && names.IsSurplus(member.Name, desired.Count);

    private bool HasTerminatedForAWhile(MemberView member) =>
        records.IntentOf(member.Name) is { Kind: StopKind.Termination or StopKind.Shutdown } intent && intent.Waited >= IntentSpread;

    // A pod that has got the permit only restarts. Its intent outlives that restart for a moment.
    private bool IsEnding(MemberHealth member) => member.Standing == MemberStanding.Silent
        || records.IntentOf(member.Name) is { Kind: StopKind.Shutdown }
            or { Kind: StopKind.Termination, Answer: null or { Outcome: not StopOutcome.Permit } };

    private bool IsMissed(MemberView pod) =>
        status.Spaces.Any(space => space.IsOn(pod.Id)) || (pod.Role != MemberRole.Learner && view.Health.Spare < 2);

    // A smaller number ends all pods from that number on, and a cluster has one member, or enough members to survive a failure.
    private bool MayBeSurplus(MemberView pod)
    {
        var own = names.IndexOf(pod.Name) ?? 0;
        var firstEnding = own >= ClusterHealth.MinVoters ? own : 1;
        return own > 0 && view.Health.Members.Where(member => names.IndexOf(member.Name) >= firstEnding)
            .All(member => member.Standing == MemberStanding.Silent || records.IntentOf(member.Name)?.Kind == StopKind.Termination);
    }
}
