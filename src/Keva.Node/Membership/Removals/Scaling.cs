using System.Globalization;
using Keva.Node.Base.Text;
using Keva.Node.Configuration;
using Keva.Node.Gateway;
using Keva.Node.Telemetry.Warnings;
using Keva.Raft.Messages;
using Keva.Store.Spaces;

namespace Keva.Node.Membership.Removals;

/// <summary>Compares the members with the wanted number.</summary>
internal sealed class Scaling(ClusterView view, NumberedNames names, int wanted)
{
    private const string Remedy = "set the number of members in the desired state (with Helm: replicaCount, and not kubectl scale)";

    private readonly MemberView[] surplus =
        [.. view.Members.Where(member => view.IsMember(member.Id) && names.IsSurplus(member.Name, wanted))];

    /// <summary>
    /// The voter that should lead instead of this node; null if none should. A leader that waits to stop may never learn that it is
    /// surplus, because Kubernetes does not update the files of a terminating pod.
    /// </summary>
    public string? FindSuccessor(IReadOnlyList<string> terminating)
    {
        if (!terminating.Contains(view.SelfName, StringComparer.Ordinal))
        {
            return null;
        }

        var voters = view.Health.Members.Where(member => member is { IsVoter: true, Standing: MemberStanding.Serves });
        return voters.Select(member => member.Name).Except(terminating, StringComparer.Ordinal).FirstOrDefault();
    }

    /// <summary>
    /// The removals to try, in their order. The desired state may arrive late, so a member that runs and does not ask to stop always stays.
    /// The orchestrator will end a terminating member anyway. So only the loss of a majority is a reason to keep it.
    /// </summary>
    public IEnumerable<RemoveMember> FindRemovals(IReadOnlyList<string> terminating) =>
        from member in surplus
        let isGone = member.Status == MemberStatus.Failed
        where isGone || terminating.Contains(member.Name, StringComparer.Ordinal)
        orderby view.IsLeaving(member.Id) descending, isGone descending, member.Id == view.Leader, names.IndexOf(member.Name) descending
        select new RemoveMember(member.Name, OnlyIfFailed: isGone, Force: wanted < Space.DefaultReplicas)
        {
            IsStopping = true,
            AcceptsFewerReplicas = true,
        };

    /// <summary>Returns null if the members are as desired.</summary>
    /// <param name="refusal">Why the last removal has failed; null if none was tried.</param>
    public Finding? FindDifference(KevaFailure? refusal)
    {
        var desire = string.Create(CultureInfo.InvariantCulture, $"The desired state has members = {wanted}");
        if (surplus.Length > 0)
        {
            return new Finding(
                $"{desire}, but the cluster also has {NameList.Join(surplus.Select(member => member.Name))}.",
                refusal?.Message ?? $"The leader removes these members when they stop. To keep them, {Remedy}.");
        }

        var missing = names.Take(wanted).Reverse()
            .TakeWhile(name => !view.Members.Any(member => member.Name == name && member.Status != MemberStatus.Failed))
            .ToArray();
        if (missing.Length == 0)
        {
            return null;
        }

        return new Finding(
            $"{desire}, but the cluster lacks {NameList.Join(missing.Reverse())}.", $"Start these nodes. To remove them, {Remedy}.");
    }
}
