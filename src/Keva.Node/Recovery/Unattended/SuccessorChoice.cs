using Keva.Node.Base.Text;
using Keva.Node.Configuration;
using Keva.Node.Recovery.Repairs;
using Keva.Node.Recovery.Replicas;

namespace Keva.Node.Recovery.Unattended;

/// <summary>Asks the <see cref="RepairPlanner"/> for the source of group 0. The node that has this source founds the successor.</summary>
/// <param name="nodes">The nodes whose data and backups may be used. Their inventories must be complete.</param>
internal sealed class SuccessorChoice(DesiredState desired, IReadOnlyList<NodeInventory> nodes)
{
    private readonly string lost = desired.Lost!;

    public LossVerdict Choose()
    {
        // Each node stops for its step, so the plan may treat all nodes as stopped.
        var survivors = nodes.Where(node => node.Log is not null && node.Replicas.ClusterId == lost)
            .Select(node => new SurvivingNode(node.Replicas, NodeDirectory.OwnPath))
            .ToArray();
        var backups = nodes.Select(node => node.DescribeBackup()).OfType<BackupInventory>().ToArray();
        if (survivors.Length == 0 && backups.Length == 0)
        {
            var problem = $"there is neither its data nor a complete backup that can be read on {desired.Source ?? "any node"}";
            return Wait(problem + RecoveryAdvice.AboutSource(desired));
        }

        try
        {
            var plan = new RepairPlanner(survivors).Plan(backups);
            return plan.Steps.FirstOrDefault() switch
            {
                RepairStep.Recover step => LossVerdict.Act(step, plan),
                RepairStep.RestoreMain step => RestoreMainOnSaver(step, plan),
                RepairStep.RestoreCluster step => RestoreAllOnSaver(step.Backup, plan),
                _ => Wait("the nodes that still have its data may yet elect a leader"),
            };
        }
        catch (ClusterRecoveryException exception)
        {
            return Wait($"{exception.Message}. Or use {RecoveryAdvice.ManualRepair}");
        }
    }

    /// <summary>Gossip cannot carry a backup. So the node with the backups takes the step, with the survivor's table.</summary>
    private LossVerdict RestoreMainOnSaver(RepairStep.RestoreMain step, RepairPlan plan)
    {
        var saver = NodeDirectory.Own(step.Backup.Place);

        // The saver keeps its replicas, which must not be of another history.
        var own = Named(saver.Name).Replicas;
        if (own is { ClusterId: { } cluster, Groups: [{ Replica: not null }, ..] } && (own.Quarantine is not null || cluster != lost))
        {
            return LossVerdict.Act(new RepairStep.SetAside(saver, cluster), plan: null);
        }

        return LossVerdict.Act(step with { Node = saver, Table = Named(step.Node.Name).Table }, plan);
    }

    private LossVerdict RestoreAllOnSaver(BackupInventory backup, RepairPlan plan)
    {
        var saver = backup.Place;
        if (!Named(saver).BackupFits)
        {
            return Wait(
                $"its keys do not fit into {saver}. Give the nodes more memory, or abandon the cluster and run keva restore --spread");
        }

        // The backups no longer list a group that was deleted.
        var groups = backup.Description.Groups.Select(group => group.Prefix);
        if (desired.Source != saver && plan.Losses.FirstOrDefault(one => groups.Contains(one.Group, StringComparer.Ordinal)) is { } loss)
        {
            var verdict = Wait(
                $"the backups of {saver} have the newest main group, but {loss.Node} may have a newer replica of "
                + $"{NameList.JoinSpaces([loss.Group])}. The spaces or parts have changed in between, so the two cannot be combined. "
                + $"To use the backups, and only set that replica aside, {RecoveryAdvice.Set("source", saver)}");
            return verdict with { Best = saver };
        }

        return LossVerdict.Act(new RepairStep.RestoreAll(NodeDirectory.Own(saver), lost, BackupName.Of(backup)), plan);
    }

    private NodeInventory Named(string name) => nodes.First(node => node.Name == name);

    private LossVerdict Wait(string obstacle) => LossVerdict.Wait(desired, obstacle);
}
