using System.Diagnostics;
using System.Globalization;
using Keva.Cli.Commands.Backups;
using Keva.Cli.Commands.Gossip;
using Keva.Cli.Commands.Shell;
using Keva.Cli.Commands.Spaces;
using Keva.Cli.Printing;
using Keva.Node.Base.Text;
using Keva.Node.Recovery.Executor;
using Keva.Node.Recovery.Repairs;

namespace Keva.Cli.Commands.Repairs;

/// <summary>Describes a <see cref="RepairPlan"/>, so that a person can decide whether to carry it out.</summary>
internal sealed class RepairText(IReadOnlyList<string> backupPaths)
{
    private const string RerunAdvice = "Then run this command again, without the directories of running nodes.";

    private string Backup => backupPaths is [var only] ? ShellWords.Quote(only) : "FILE";

    private string BackupOptions => string.Concat(backupPaths.Select(path => $" --backup {ShellWords.Quote(path)}"));

    /// <param name="isConfirmed">Whether Keva takes its own steps at once. The operator's steps are then printed after those.</param>
    public string Format(RepairPlan plan, bool isConfirmed = false)
    {
        var ownSteps = plan.Steps.Where(step => step is not RepairStep.Manual).ToArray();
        var manualSteps = isConfirmed && ownSteps.Length > 0 ? "" : FormatManualSteps(plan.Steps);
        var losses = plan.Losses.Select(Describe).Concat(plan.LeftOut.Select(BackupGaps.DescribeLeftOut));
        string[] sections =
        [
            Columns.Align([["group", "source", "keys", "age", "you lose"], .. plan.Sources.Select(source => CellsOf(source, plan))]),
            SuggestBackup(plan),
            DescribeForeignBackup(plan),
            FormatList(HasAllMajorities(plan) ? "You lose:" : "You also lose:", losses),
            DescribeSavedData(plan),
            FormatList("Keva will:", ownSteps.Select(Describe)),
            plan.Steps.Count == 0 ? "nothing needs a repair" : manualSteps,
        ];
        return string.Join("\n\n", sections.Where(section => section.Length > 0));
    }

    /// <param name="steps">The steps that are left after Keva has taken its own.</param>
    public string FormatRemaining(IReadOnlyList<RepairStep> steps) => steps switch
    {
        [] => "\nThe cluster is repaired. To replace the lost nodes, start new ones with empty directories and --join.",
        [RepairStep.Manual, ..] => $"\n{FormatManualSteps(steps)}",
        _ => "\nThe cluster has found further groups that need a repair. Run this command again.",
    };

    public static string FormatDone(RepairStep.InDirectory step, DirectoryOutcome outcome)
    {
        var change = step is RepairStep.Adopt ? "can now join" : $"is now the cluster {outcome.Cluster}";
        return $"{step.Node.Name} {change}{(outcome.FormerData is { } path ? $"; its former data is in {path}" : "")}";
    }

    /// <param name="source">The node from which a group was rebuilt.</param>
    public string FormatDone(RepairStep.InCluster step, string? source) => step switch
    {
        RepairStep.RemoveLost removal => string.Join('\n', removal.Members.Select(member => $"{member} is no longer a member")),
        RepairStep.Rebuild rebuild => $"{NameOf(rebuild.Group)} serves again, from {source}",
        RepairStep.Restore restore => $"{NameOf(restore.Group)} serves again, from {NameOf(restore.Backup)}",
    };

    private static string FormatList(string heading, IEnumerable<string> items) =>
        items.Select(item => $"- {item}").ToArray() is [_, ..] lines ? string.Join('\n', [heading, .. lines]) : "";

    private static bool HasAllMajorities(RepairPlan plan) => plan.Sources.All(source => source.Kind == SourceKind.Majority);

    private static string DescribeSavedData(RepairPlan plan)
    {
        var adopted = plan.Steps.OfType<RepairStep.Adopt>().Select(step => step.Node.Name);
        return adopted.Intersect(plan.Losses.Select(loss => loss.Node), StringComparer.Ordinal).ToArray() is [_, ..] nodes
            ? $"Keva saves the data of {NameList.Join(nodes)} in the node's directory, as before-recovery-ID.backup. "
                + "When the cluster serves, keva restore FILE --missing brings back the keys that the cluster lacks."
            : "";
    }

    private static string DescribeForeignBackup(RepairPlan plan)
    {
        // A repair changes the cluster's id, so its last run always has a backup with another id. That run needs no backup.
        if (plan.ForeignBackup is not { } backup || HasAllMajorities(plan))
        {
            return "";
        }

        var id = Terminal.OneLine(backup.ClusterId);
        var origin = $"The backup is of the cluster '{Terminal.OneLine(backup.Cluster)}' with the id {id}. "
            + "No surviving node has that id, which is normal after a restore or a repair.";
        return plan.Sources.Any(source => source.Kind == SourceKind.Replica)
            ? $"{origin} So Keva cannot tell whether the backup is newer than a replica. It replaces usable replicas only with "
                + $"--prefer-backup-of {ShellWords.Quote(id)}."
            : origin;
    }

    private static string NameOf(string group) => group.Length == 0 ? "main" : Terminal.OneLine(group);

    private string NameOf(BackupInventory backup) => NameOf(BackupName.Of(backup));

    private string NameOf(BackupName backup) => backupPaths.Count == 1 ? "the backup" : Terminal.OneLine(backup.Place);

    private string SuggestBackup(RepairPlan plan) =>
        backupPaths.Count == 0 && plan.Sources.Any(source => source.Kind == SourceKind.Replica)
            ? "If you have a backup that may be newer, add --backup FILE. The repair then continues from the newest data."
            : "";

    private string[] CellsOf(GroupSource source, RepairPlan plan)
    {
        var majorityLoss = plan.Losses.Any(loss => loss.Group == source.Group) ? "see below" : "nothing in this run";
        var keys = source.Keys?.ToString(CultureInfo.InvariantCulture) ?? "?";
        var age = source.NewestAt is { } time ? ReplicaText.AgeOf(time) : "?";
        return source.Kind switch
        {
            SourceKind.Majority => [NameOf(source.Group), "its majority", keys, "-", majorityLoss],
            SourceKind.Replica =>
                [NameOf(source.Group), source.Node ?? "a rebuild", keys, $"{age} or more", "writes that never reached this replica"],
            SourceKind.Backup => [NameOf(source.Group), NameOf(source.Backup!), keys, age, "writes after the backup"],
            _ => [NameOf(source.Group), "none", "-", "-", "its keys, unless you have a backup"],
        };
    }

    private static string DirectoryOf(SurvivingNode node) => ShellWords.Quote(node.Directory ?? "DIRECTORY");

    private static string DescribeNewCluster(BackupInventory backup)
    {
        var file = ShellWords.Quote(backup.Place);
        var combine = "";
        if (backup.Fillers.Count > 0)
        {
            var earlier = backup.Fillers.Select(filler => ShellWords.Quote(filler.Backup!.Place)).Distinct(StringComparer.Ordinal);
            combine = $"combine the backups: keva backup build {file} {string.Join(' ', earlier)} --output combined.backup. Then ";
            file = "combined.backup";
        }

        return $"{combine}stop all nodes, and move their directories aside. Make the first node of a new cluster with: "
            + $"keva restore {file} --working-directory DIRECTORY --node-identity NAME. If one node cannot hold all "
            + $"keys, start an empty cluster instead, and run: keva restore {file} --spread";
    }

    private string FormatManualSteps(IReadOnlyList<RepairStep> steps) => steps.Any(step => step is RepairStep.Manual)
        ? $"{FormatList("You must:", steps.OfType<RepairStep.Manual>().Select(Describe))}\n{RerunAdvice}"
        : "";

    private string Describe(RepairLoss loss)
    {
        var size = loss.Replica.Keys is { } keys ? $" with {CountText.Of(keys, "key")}" : "";
        var copy = $"the replica of {NameOf(loss.Group)} on {loss.Node}{size}";
        return loss.Kind switch
        {
            LossKind.NewerReplica => $"{copy}. It may have later writes than the source, but is not used",
            LossKind.ForgottenGroup => $"{copy}. The cluster has replaced or deleted that Raft group, or never knew it",
            LossKind.ForgottenMove => $"the keys that were just moving into {copy}. They get their former group's values, perhaps older",
            _ => $"keys that moved into {NameOf(loss.Group)} after the last write of its source. "
                + $"When the cluster serves, keva restore {Backup} --missing brings them back",
        };
    }

    private string Describe(RepairStep step) => step switch
    {
        RepairStep.Recover { Node: var node } =>
            $"make a new cluster of {node.Name}. Never do this if a majority of the old cluster may still run, even out of reach",
        RepairStep.RestoreMain { Node: var node, Backup: var backup } =>
            $"back up {node.Name}, and make a new cluster of it, whose main group has the keys and tokens of {NameOf(backup)}. "
            + "Never do this if a majority of the old cluster may still run, even out of reach",
        RepairStep.Adopt { Node: var node } => $"prepare {node.Name} to join the recovered cluster, and first back up its data",
        RepairStep.RestoreAll or RepairStep.SetAside => throw new UnreachableException("only a node moves its own directory aside"),
        RepairStep.RemoveLost { Members: var members } => $"remove {NameList.Join(members)} as lost for good",
        RepairStep.Rebuild { Group: var group } => $"rebuild {NameOf(group)} from its best replica",
        RepairStep.Restore { Group: var group, Backup: var backup, Force: true } =>
            $"restore {NameOf(group)} from {NameOf(backup)}, and set its replicas aside in their nodes' working directories",
        RepairStep.Restore { Group: var group, Backup: var backup } => $"restore {NameOf(group)} from {NameOf(backup)}",
        RepairStep.Start { Node: var node, Seed: var seed } => $"start {node.Name} as always, with --working-directory {DirectoryOf(node)}"
            + (seed is null ? "" : $" and --join {seed.Self?.KevaAddress ?? "ADDRESS"}"),
        RepairStep.RepairOnNode { Node: var node, Seed: var seed } =>
            $"stop {node.Name}. On its machine, run: keva cluster repair --working-directory {DirectoryOf(node)}"
            + (seed is null ? BackupOptions : $" --address {seed.Self?.HttpAddress ?? "ADDRESS"}")
            + ". Then start the node as that command says",
        RepairStep.LeaveOut { Node: var node } =>
            $"leave out {node.Name}, which is in quarantine. {(node.IsRunning ? "Stop it, and keep" : "Keep")} its directory, which may "
            + "have the only copy of some writes. To continue its history instead, stop all nodes, and name only that directory",
        RepairStep.RestoreCluster { Backup: var backup } => DescribeNewCluster(backup),
        RepairStep.GiveUp { Group: var group, HasLayout: var hasLayout } =>
            $"add --backup with a backup that has {NameOf(group)}. Or give up its keys: keva space "
            + (hasLayout ? $"rebuild {ShellWords.Quote(group)} --empty" : $"delete {ShellWords.Quote(group)} --force --yes"),
        RepairStep.Wait { Until: var until } => $"wait until {until}",
    };
}
