using Keva.Node.Base.Text;
using Keva.Node.Configuration;

namespace Keva.Node.Recovery.Unattended;

/// <summary>Who recovers a lost cluster, or why nobody does.</summary>
/// <param name="Reason">For operators. Null if nothing is known to be lost.</param>
internal sealed record LossVerdict(string? Reason, string? Node = null, RecoveryStep? Step = null);

/// <summary>Decides from the nodes' reports how a lost cluster comes back. Nodes with the same reports reach the same verdict.</summary>
/// <param name="expected">The founders and the desired members. All of them must answer.</param>
/// <param name="reports">By the names of the nodes, in the order of these names.</param>
internal sealed class LossJudge(DesiredState desired, IReadOnlyList<string> expected, SortedDictionary<string, LossReport> reports)
{
    private IEnumerable<SavedCluster> Saved => reports.Values.SelectMany(report => report.Saved);

    private string[] Silent => [.. expected.Where(name => !reports.ContainsKey(name))];

    // Other nodes must not act: nobody would wait for such a node while it does.
    private IEnumerable<KeyValuePair<string, LossReport>> Candidates => reports.Where(
        report => expected.Contains(report.Key, StringComparer.Ordinal) && (desired.Source is null || report.Key == desired.Source));

    public LossVerdict Judge()
    {
        if (desired.Lost is not { } lost)
        {
            return new LossVerdict(DescribeLoss());
        }

        return FindObstacle(lost) is { } obstacle ? Wait(obstacle) : Choose(lost);
    }

    private static string WaysOn(string id) =>
        $"To bring its keys back, set recover to {id} in the desired state (with Helm: --set-string recovery.recover={id}). "
        + "To start without them, set abandon instead";

    private LossVerdict Wait(string obstacle) =>
        new($"the cluster {desired.Lost} cannot be {(desired.StartsEmpty ? "abandoned" : "recovered")} yet: {obstacle}");

    private string? DescribeLoss()
    {
        var logs = reports.Values.Select(report => report.Log).OfType<SurvivingLog>().ToArray();
        if (logs is [var log, ..])
        {
            return Silent is [_, ..] || HasMajority() ? null : DescribeSilentVoter()
                ?? $"the cluster {log.Cluster} has no majority, because only {NamesWith(report => report.Log is not null)} can offer its "
                    + $"data. Unless the other nodes get their data back, the cluster is lost. {WaysOn(log.Cluster)}";
        }

        return (Saved.MaxBy(saved => saved.At), Silent) switch
        {
            (null, _) => DescribeProblems(reports),
            ({ Id: var id }, []) => $"no node that was found has data, but there are backups of the cluster {id}. {WaysOn(id)}",
            ({ Id: var id }, var silent) => $"there are backups of the cluster {id}, which may still run on {NameList.Join(silent)}",
        };
    }

    // A node that was down may count voters that have since given up their votes. So only the newest log of each cluster decides.
    private bool HasMajority() => reports.Values.Select(report => report.Log).OfType<SurvivingLog>()
        .GroupBy(log => log.Cluster, StringComparer.Ordinal)
        .Any(logs => logs.MaxBy(log => (log.Last.Term, log.Last.Index, log.HasMajority))!.HasMajority);

    // The number of desired members may have dropped while nobody could remove a voter.
    private string? DescribeSilentVoter() =>
        reports.Values.Select(report => report.Log?.SilentVoter).FirstOrDefault(name => name is not null) is { } voter
            ? $"{voter} is still a voter, and may have the newest data. Start all voters, even those without data "
                + "(with Helm: set replicaCount to their number)"
            : null;

    private string? FindObstacle(string lost)
    {
        if (Silent is [_, ..] silent)
        {
            return $"there is no report from {NameList.Join(silent)}. Nodes report only while they run, and have no leader";
        }

        if (NamesWith(report => report.Desired != desired) is { } late)
        {
            return $"the desired state differs on {late}";
        }

        if (FindLaterCluster(lost) is { } later)
        {
            return $"there are data or later backups of the cluster {later}. {WaysOn(later)}. "
                + $"If you have discarded that cluster, and {lost} has your keys, move the files of {later} away";
        }

        if (HasMajority())
        {
            return "a majority of its voters still have their data. If they elect no leader, look at the network between them";
        }

        if (desired.Source is null && DescribeSilentVoter() is { } silentVoter)
        {
            return silentVoter;
        }

        return !desired.StartsEmpty && DescribeProblems(Candidates) is { } problems
            ? $"{problems}. To use only another node's data and backups, name that node as the source"
            : null;
    }

    private string? FindLaterCluster(string lost)
    {
        var lostAt = Saved.Where(saved => saved.Id == lost).Max(saved => (long?)saved.At);
        var later = Saved.Where(
            saved => !SuccessorId.Follows(lost, saved.Id) && (SuccessorId.Follows(saved.Id, lost) || !(saved.At < lostAt)));
        return reports.Values.Select(report => report.Log?.Cluster)
            .Concat(later.OrderByDescending(saved => saved.At).Select(saved => saved.Id))
            .FirstOrDefault(id => id is not null && id != lost);
    }

    private LossVerdict Choose(string lost)
    {
        if (desired.StartsEmpty)
        {
            return Act(expected[0], RecoveryAction.StartEmpty);
        }

        if (desired.Source is null
            && reports.Except(Candidates).FirstOrDefault(other => other.Value is not { Log: null, Offer: null }).Key is { } outsider)
        {
            return Wait($"{outsider} may have the newest state, but is no desired member. Raise the number of members, or name a source");
        }

        var (survivor, log) = Candidates.Select(one => (one.Key, one.Value.Log))
            .OrderByDescending(one => (one.Log?.Last.Term, one.Log?.Last.Index)).FirstOrDefault();
        var (saver, offer) = Candidates.Select(one => (one.Key, one.Value.Offer))
            .OrderByDescending(one => one.Offer?.Revision).FirstOrDefault();
        return (log, offer) switch
        {
            (not null, _) when offer?.Last.IsAfter(log.Last) != true => Act(survivor, RecoveryAction.Repair),
            (_, { Fits: true }) => Act(saver, RecoveryAction.Restore),
            (_, not null) => Wait(
                $"its keys do not fit into {saver}. Give the nodes more memory, or abandon the cluster and run keva restore --spread"),
            _ => Wait($"there is neither its data nor a complete backup on {desired.Source ?? "any node"}"),
        };

        LossVerdict Act(string node, RecoveryAction action) => new($"{node} {new RecoveryStep(action, lost)}", node, new(action, lost));
    }

    private static string? DescribeProblems(IEnumerable<KeyValuePair<string, LossReport>> some) =>
        some.FirstOrDefault(report => report.Value.HasProblem).Key is { } node ? $"{node} cannot use its backups; see its log" : null;

    private string? NamesWith(Func<LossReport, bool> matches) =>
        reports.Where(one => matches(one.Value)).Select(one => one.Key).ToArray() is [_, ..] names ? NameList.Join(names) : null;
}
