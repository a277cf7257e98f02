using Keva.Api;
using Keva.Node.Gateway;
using Keva.Node.Health;
using Keva.Raft.Messages;

namespace Keva.Node.Membership.Stops;

/// <summary>The records about stops in group 0.</summary>
/// <param name="Holder">The member that has the permit; null if none has.</param>
/// <param name="Revision">The revision of the permit; 0 if there is none.</param>
/// <param name="Requests">The members that have asked for a <see cref="StopKind.Shutdown"/>, each with its latest revision.</param>
internal sealed record StopRecords(string? Holder, long Revision, IReadOnlyDictionary<string, long> Requests)
{
    public IReadOnlyList<string> Terminating => [.. Requests.Keys];
}

/// <summary>Decides whether a node may stop.</summary>
internal static class StopRules
{
    /// <summary>Returns null if the node may take the permit.</summary>
    public static StopPermitModel? FindObstacle(ClusterView view, StopRecords records)
    {
        if (FindOtherHolder(view, records, view.SelfName) is { } holder)
        {
            return new StopPermitModel(Granted: false, $"{holder.Name} has the stop permit", holder.Name);
        }

        // The leader's report may still count a member that it has just removed.
        if (view.Health.Members.Any(member => !view.IsMember(member.Id)))
        {
            return new StopPermitModel(Granted: false, "the members are changing");
        }

        var health = view.EvaluateAll();
        var advice = new HealthAdvice(health);
        return health.MayStop.Any(member => member.Id == view.Self)
            ? null
            : new StopPermitModel(Granted: false, $"the cluster needs {view.SelfName}: {advice.Problems.FirstOrDefault(advice.Summary)}");
    }

    /// <summary>A node whose disk takes no writes cannot apply a permit. It needs none, because no other member counts on it.</summary>
    public static bool NeedsNoPermit(ClusterView view) => view.EvaluateAll().MayStop
        .Any(member => member.Id == view.Self && member.Standing is MemberStanding.DiskFull or MemberStanding.DiskStalls);

    public static MemberView? FindOtherHolder(ClusterView view, StopRecords records, string asking) =>
        view.Members.FirstOrDefault(member => member.Name == records.Holder && member.Name != asking);

    /// <summary>Whether every running member waits for a shutdown.</summary>
    /// <param name="since">Requests below this revision do not count.</param>
    public static bool IsShutdown(ClusterView view, StopRecords records, long since)
    {
        return !view.Leader.IsNone && view.Health.Members.All(member => member.Id == view.Self || IsGone(member));

        bool IsGone(MemberHealth member) =>
            member.Standing == MemberStanding.Silent || (records.Requests.TryGetValue(member.Name, out var revision) && revision >= since);
    }
}
