using Keva.Node.Base.Text;
using Keva.Node.Configuration;
using Keva.Node.Recovery.Repairs;
using Keva.Node.Recovery.Replicas;

namespace Keva.Node.Recovery.Unattended;

/// <summary>Asks the <see cref="RepairPlanner"/> for the source of group 0. The node that has this source founds the successor.</summary>
/// <param name="reports">The nodes whose data and backups may be used.</param>
internal sealed class SuccessorChoice(
    DesiredState desired, IReadOnlyDictionary<string, LossReport> reports, IReadOnlyDictionary<string, NodeInventory> inventories)
{
    private readonly string lost = desired.Lost!;

    /// <summary>Whether the operator has named the only node, and so accepts that other nodes may have more.</summary>
    public bool IsNamed { get; init; }

    public LossVerdict Choose()
    {
        var unknown = reports.Keys.Where(name => !HasInventory(name)).ToArray();
        if (unknown.Length > 0)
        {
            var problem = $"the replicas and backups of {NameList.Join(unknown)} are not known yet";
            return Wait($"{problem}. If that lasts, use {RecoveryAdvice.ManualRepair}") with { IsPending = true };
        }

        // Each node stops for its step, so the plan may treat all nodes as stopped.
        var survivors = reports.Where(one => one.Value.Log?.Cluster == lost)
            .Select(one => new SurvivingNode(inventories[one.Key].Replicas, Directory: one.Key))
            .ToArray();
        var backups = reports.Keys.Select(name => inventories[name].DescribeBackup()).OfType<BackupInventory>().ToArray();
        if (survivors.Length == 0 && backups.Length == 0)
        {
            var problem = $"there is neither its data nor a complete backup that can be read on {desired.Source ?? "any node"}";
            return Wait(problem + RecoveryAdvice.AboutSource(desired));
        }

        try
        {
            return Follow(new RepairPlanner(survivors).Plan(backups));
        }
        catch (ClusterRecoveryException exception)
        {
            return Wait($"{exception.Message}. Use {RecoveryAdvice.ManualRepair}");
        }
    }

    private LossVerdict Follow(RepairPlan plan)
    {
        switch (plan.Steps.FirstOrDefault())
        {
            case RepairStep.Recover { Node: var node }:
                return Act(node.Name, new RecoveryStep(RecoveryAction.Repair, lost), plan);
            case RepairStep.RestoreMain { Node: var node, Backup: var backup } when inventories[node.Name].Table is { } table:
                return RestoreMain(backup.Place, table, plan);
            case RepairStep.RestoreCluster { Backup.Place: var saver }:
                return Restore(saver, plan);
            default:
                return Wait("the nodes that still have its data may yet elect a leader");
        }
    }

    private LossVerdict RestoreMain(string saver, GroupTable table, RepairPlan plan)
    {
        // The saver keeps its replicas, which must not be of another history.
        var own = inventories[saver].Replicas;
        if (own is { ClusterId: { } cluster, Groups: [{ Replica: not null }, ..] } && (own.Quarantine is not null || cluster != lost))
        {
            var step = new RecoveryStep(RecoveryAction.SetAside, cluster);
            return new LossVerdict($"{saver} {step}", saver, step) { Best = saver };
        }

        return Act(saver, new RecoveryStep(RecoveryAction.RestoreMain, lost) { Table = table }, plan);
    }

    private LossVerdict Restore(string saver, RepairPlan plan)
    {
        if (reports[saver].Offer is not { Fits: true })
        {
            return Wait(
                $"its keys do not fit into {saver}. Give the nodes more memory, or abandon the cluster and run keva restore --spread");
        }

        // The backups no longer list a group that was deleted.
        var groups = plan.Sources[0].Backup!.Description.Groups.Select(group => group.Prefix);
        if (!IsNamed && plan.Losses.FirstOrDefault(one => groups.Contains(one.Group, StringComparer.Ordinal)) is { } loss)
        {
            var verdict = Wait(
                $"the backups of {saver} have the newest main group, but {loss.Node} may have a newer replica of "
                + $"{NameList.JoinSpaces([loss.Group])}. The spaces or parts have changed in between, so the two cannot be combined. "
                + $"To use the backups, and only set that replica aside, {RecoveryAdvice.Set("source", saver)}");
            return verdict with { Best = saver };
        }

        return Act(saver, new RecoveryStep(RecoveryAction.Restore, lost), plan);
    }

    private static LossVerdict Act(string node, RecoveryStep step, RepairPlan plan) =>
        new($"{node} {step}", node, step) { Best = node, Plan = plan };

    private LossVerdict Wait(string obstacle) => LossVerdict.Wait(desired, obstacle);

    // An inventory may be a few seconds old.
    private bool HasInventory(string name) =>
        inventories.GetValueOrDefault(name) is { } inventory && inventory.Desired == desired
        && inventory.Replicas.NodeId == reports[name].Node
        && inventory.Backup?.Revision == reports[name].Offer?.Revision
        && (reports[name].Log is null || inventory.Table is not null);
}
