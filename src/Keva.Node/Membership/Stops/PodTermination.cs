using Keva.Node.Configuration;
using Keva.Node.Gateway;
using Keva.Raft.Messages;

namespace Keva.Node.Membership.Stops;

/// <summary>
/// Finds out why a pod of a StatefulSet terminates. An update, a smaller number of pods and an uninstall all look the same to the pod,
/// because Kubernetes no longer updates its files. So the pod waits until the other pods show the difference.
/// </summary>
/// <param name="startedAt">When the supervisor first asked, in monotonic time.</param>
internal sealed class PodTermination(NumberedNames names, TimeSpan startedAt)
{
    /// <summary>Kubernetes ends several pods together, but their requests arrive one by one, within this time.</summary>
    public static readonly TimeSpan RequestSpread = TimeSpan.FromSeconds(2);

    private const int MinMembers = 3;

    // Kubernetes updates the files of a running pod within this time.
    private static readonly TimeSpan DesiredStateDelay = TimeSpan.FromSeconds(90);

    // The time in which an updated pod answers again.
    private static readonly TimeSpan RestartTime = TimeSpan.FromSeconds(30);

    // Since when all running members have been terminating, and the revision from which their requests count.
    private (TimeSpan At, long Revision)? allTerminate;

    /// <summary>Whether this pod waits to see if the first pod returns.</summary>
    public bool AwaitsFirstPod => allTerminate is not null;

    /// <param name="since">Requests below this revision may stem from a pod that has restarted since.</param>
    public void Observe(ClusterView view, StopRecords records, long since, TimeSpan now)
    {
        var revision = allTerminate?.Revision ?? since;
        allTerminate = StopRules.IsShutdown(view, records, revision) ? (allTerminate?.At ?? now, revision) : null;
    }

    /// <summary>
    /// Whether this pod may stop because all pods do. If a cluster shrinks to its first pod while that pod is updated, all pods terminate,
    /// too. So the first pod stops first, and the others stop only if it stays away.
    /// </summary>
    public bool IsShutdown(string self, TimeSpan now) =>
        allTerminate is { At: var since } && (names.IndexOf(self) == 0 || now - since >= RestartTime);

    /// <summary>Whether other pods may terminate, too, and have not asked yet.</summary>
    public bool IsTooEarly(TimeSpan now) => now - startedAt < RequestSpread;

    /// <summary>Whether the pod should stay until the leader knows the desired state, which may have no place for this pod.</summary>
    /// <param name="isSurplus">Whether the pod's own desired state has no place for it.</param>
    public bool AwaitsDesiredState(ClusterView view, StopRecords records, bool isSurplus, TimeSpan now)
    {
        if (now - startedAt >= DesiredStateDelay)
        {
            return false;
        }

        var hasReplicas = view.EvaluateSpaces().Any(space => space.IsOn(view.Self));
        var isVoter = view.Health.Members.Any(member => member.Id == view.Self && member.IsVoter);
        var isMissed = hasReplicas || (isVoter && view.Health.Spare < 2);
        return isSurplus || (isMissed && MayBeSurplus(view, records));
    }

    // A smaller number ends all pods from that number on, and a cluster has one member, or at least three.
    private bool MayBeSurplus(ClusterView view, StopRecords records)
    {
        var own = names.IndexOf(view.SelfName) ?? 0;
        var firstEnding = own >= MinMembers ? own : 1;
        return own > 0 && view.Health.Members.Where(member => names.IndexOf(member.Name) >= firstEnding)
            .All(member => member.Standing == MemberStanding.Silent || records.Requests.ContainsKey(member.Name));
    }
}
