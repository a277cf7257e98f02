using System.Globalization;
using Keva.Node.Base.Text;
using Keva.Node.Configuration;
using Keva.Node.Recovery.Executor;
using Keva.Node.Recovery.Repairs;

namespace Keva.Node.Recovery.Unattended;

/// <summary>
/// Decides from the nodes' inventories whether a cluster is lost, and whether a successor may be founded now. <see cref="SuccessorChoice"/>
/// then finds the node. Nodes with the same inventories reach the same verdict.
/// </summary>
/// <param name="expected">The founders and the desired members. All of them must answer.</param>
/// <param name="nodes">The nodes without a leader, in the order of their names.</param>
internal sealed class LossJudge(DesiredState desired, IReadOnlyList<string> expected, IReadOnlyList<NodeInventory> nodes)
{
    private readonly SurvivingLog[] logs = [.. nodes.Select(node => SurvivingLog.Of(node, nodes)).OfType<SurvivingLog>()];

    private IEnumerable<SavedCluster> Saved => nodes.SelectMany(node => node.Saved);

    // A node that was down may count voters that have since been removed. So only the newest log of each cluster decides.
    private IEnumerable<SurvivingLog> NewestLogs => logs.GroupBy(log => log.Cluster, StringComparer.Ordinal)
        .Select(same => same.MaxBy(log => (log.Last.Term, log.Last.Index, log.HasMajority))!);

    private string[] Silent => [.. expected.Except(nodes.Select(node => node.Name), StringComparer.Ordinal)];

    public LossVerdict Judge()
    {
        if (desired.Lost is not { } lost)
        {
            return logs.Length > 0 ? JudgeSurvivors() : JudgeEmptyNodes();
        }

        return FindObstacle(lost) is { } obstacle ? LossVerdict.Wait(desired, obstacle) : Choose(lost);
    }

    private LossVerdict JudgeSurvivors()
    {
        if (NewestLogs.Any(log => log.HasMajority))
        {
            return new LossVerdict(Reason: null);
        }

        var cluster = logs[0].Cluster;
        if (Silent is [_, ..] silent)
        {
            var reason = $"this node finds no leader of the cluster {cluster}, and has no report from {NameList.Join(silent)}";
            return new LossVerdict($"{reason}. {ToStart()}") { IsOrdinary = true };
        }

        var loss = $"the cluster {cluster} has no majority, because only {NamesWith(node => node.Log is not null)} can offer its data. "
            + $"Unless the other nodes get their data back, the cluster is lost. {RecoveryAdvice.ToRecover(cluster, desired)}";
        return new LossVerdict(DescribeSilentVoter() ?? loss);
    }

    private LossVerdict JudgeEmptyNodes()
    {
        var saved = Saved.MaxBy(one => one.At)?.Id;
        var joined = nodes.FirstOrDefault(node => node.IsBlank)?.Replicas.ClusterId;
        var silent = Silent;
        if (joined is not null && silent.Length > 0)
        {
            var reason = $"the cluster {joined} has not admitted its new nodes. Look at the status of {NameList.Join(silent)}";
            return new LossVerdict($"{reason}, or start these nodes") { IsOrdinary = true };
        }

        if (saved is not null && silent.Length > 0)
        {
            return new($"there are backups of the cluster {saved}, which may still run on {NameList.Join(silent)}. {ToStart()}");
        }

        if (silent.Length > 0)
        {
            var rule = "a cluster forms only after all wanted nodes have reported that they have no data";
            return new LossVerdict($"{rule}; missing: {string.Join(", ", silent)}. {ToStart()}") { IsOrdinary = true };
        }

        if (saved is not null)
        {
            var advice = RecoveryAdvice.ToRecover(saved, desired);
            return new LossVerdict($"no node that was found has data, but there are backups of the cluster {saved}. {advice}");
        }

        if (NamesWith(node => node.HasProblem) is { } damaged)
        {
            return new LossVerdict($"{damaged} cannot read its backups, which may have the keys of a lost cluster; see its log");
        }

        if (NamesWith(node => node.Desired.Members > expected.Count) is { } others)
        {
            return new LossVerdict($"the desired state has more members on {others}") { IsOrdinary = true };
        }

        if (joined is null)
        {
            return new LossVerdict(Reason: null);
        }

        var abandon = RecoveryAdvice.Set("abandon", joined);
        return new($"no node has data or backups of the cluster {joined}. To start without its keys, {abandon}") { IsOrdinary = true };
    }

    private string ToStart() => desired.Members < expected.Count
        ? string.Create(CultureInfo.InvariantCulture, $"Start all founders (with Helm: --set replicaCount={expected.Count})")
        : "Start these nodes, even without data. Lower the number of members only if they have no data that you need";

    // The number of desired members may have dropped while nobody could remove a voter.
    private string? DescribeSilentVoter()
    {
        var voter = NewestLogs.Select(log => log.SilentVoter).FirstOrDefault(name => name is not null);
        if (voter is null)
        {
            return null;
        }

        return $"{voter} is still a voter, and may have the newest data. Start all voters, even those without data{ToScaleUpTo(voter)}";
    }

    private string ToScaleUpTo(string node) => NumberedNames.Of(expected)?.IndexOf(node) is { } index
        ? string.Create(CultureInfo.InvariantCulture, $" (with Helm: --set replicaCount={index + 1})")
        : "";

    private string? FindObstacle(string lost)
    {
        if (Silent is [_, ..] silent)
        {
            return $"there is no report from {NameList.Join(silent)}. "
                + $"Nodes report only while they run this release, and have no leader. {ToStart()}";
        }

        if (NamesWith(node => node.Desired != desired) is { } late)
        {
            return $"the desired state differs on {late}";
        }

        if (FindLaterCluster(lost) is { } later)
        {
            return $"there are data or later backups of the cluster {later}. {RecoveryAdvice.ToRecover(later, desired)}. "
                + $"If you do not need that cluster, and {lost} has your keys, set recover to {lost}, and abandon to {later}";
        }

        if (NewestLogs.Any(log => log.HasMajority))
        {
            return "a majority of its voters still have their data. If they elect no leader, look at the network between them";
        }

        return desired.Source is null ? DescribeSilentVoter() : null;
    }

    private string? FindLaterCluster(string lost)
    {
        var lostAt = TimeOf(lost);
        var discardedAt = TimeOf(desired.Discarded);
        return logs.Select(log => log.Cluster)
            .Concat(Saved.Where(IsLater).OrderByDescending(saved => saved.At).Select(saved => saved.Id))
            .FirstOrDefault(id => id != lost && id != desired.Discarded);

        bool IsLater(SavedCluster saved)
        {
            if (SuccessorId.Follows(saved.Id, lost))
            {
                return true;
            }

            var isEarlier = SuccessorId.Follows(lost, saved.Id) || saved.At < lostAt;
            var isBeforeDiscarded = discardedAt is { } time && saved.At < time;
            return !isEarlier && !isBeforeDiscarded;
        }
    }

    private long? TimeOf(string? cluster) => Saved.Where(saved => saved.Id == cluster).Max(saved => (long?)saved.At);

    private LossVerdict Choose(string lost)
    {
        if (desired.StartsEmpty)
        {
            return LossVerdict.Act(new RepairStep.RestoreAll(NodeDirectory.Own(expected[0]), lost, Backup: null), plan: null);
        }

        if (NamesWith(node => IsExpected(node) && !node.IsComplete) is { } unknown)
        {
            return ChooseDataOfSource() ?? LossVerdict.Wait(
                desired, $"the replicas of {unknown} are not known yet. If that lasts, use {RecoveryAdvice.ManualRepair}");
        }

        // Only an expected node may act. The other nodes would not wait for an unexpected node while it acts.
        var candidates = nodes.Where(IsExpected).ToArray();
        var choice = new SuccessorChoice(desired, candidates).Choose();
        if (desired.Source is { } source)
        {
            // The source founds the successor in any case. With only backups, it needs a survivor's table to continue the other groups.
            var usesTable = choice.Step is RepairStep.RestoreMain or RepairStep.SetAside && choice.Best == source;
            return usesTable ? choice : new SuccessorChoice(desired, Array.FindAll(candidates, node => node.Name == source)).Choose();
        }

        if (nodes.FirstOrDefault(node => !IsExpected(node) && node is not { Log: null, Backup: null }) is { Name: var outsider })
        {
            return LossVerdict.Wait(
                desired, $"{outsider} may have the newest state, but is no desired member. Raise the number of members, or name a source");
        }

        if (NamesWith(node => node.HasProblem) is not { } damaged)
        {
            return choice;
        }

        return choice.Best is { } best
            ? LossVerdict.Wait(desired, RecoveryAdvice.ToSkipDamage(damaged, best))
            : new LossVerdict($"{choice.Reason}. Some backups on {damaged} cannot be used; the log there says why");
    }

    /// <summary>A source that continues from its own data needs nothing from the other nodes. Returns null in any other case.</summary>
    private LossVerdict? ChooseDataOfSource()
    {
        if (nodes.FirstOrDefault(node => node.Name == desired.Source && IsExpected(node)) is not { IsComplete: true } source)
        {
            return null;
        }

        var choice = new SuccessorChoice(desired, [source]).Choose();
        return choice.Step is RepairStep.Recover ? choice : null;
    }

    private bool IsExpected(NodeInventory node) => expected.Contains(node.Name, StringComparer.Ordinal);

    private string? NamesWith(Func<NodeInventory, bool> matches)
    {
        var names = nodes.Where(matches).Select(node => node.Name).ToArray();
        return names.Length > 0 ? NameList.Join(names) : null;
    }
}
