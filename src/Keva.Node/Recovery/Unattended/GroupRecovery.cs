using Keva.Node.Base.Text;
using Keva.Node.Configuration;
using Keva.Node.Gateway;
using Keva.Node.Health;
using Keva.Node.Recovery.Executor;
using Keva.Node.Recovery.Repairs;
using Keva.Node.Recovery.Replicas;
using Keva.Node.Telemetry.Warnings;

namespace Keva.Node.Recovery.Unattended;

/// <summary>
/// Brings back the spaces and parts that have lost their majority, as <c>keva cluster repair</c> would. Every node makes the same plan from
/// the inventories of all nodes. A node restores the groups for which its backups are the best source, and the leader takes the other
/// steps. Each step checks again that its group is lost, so an outdated plan does no harm. No step gives up a group.
/// </summary>
internal sealed class GroupRecovery(RecoverySetup setup, InventoryTaker taker, InventoryExchange exchange)
{
    private ClusterView View => setup.Views.Current;

    /// <summary>Call this while no recovery is under way.</summary>
    public void Withdraw() => exchange.Withdraw();

    /// <summary>The groups that can never have a majority again.</summary>
    public async Task<SpaceHealth[]> FindLostAsync()
    {
        var view = View;
        var spaces = setup.Views.Evaluate(view).Spaces;
        var stopped = spaces.Where(space => space is { HasMajority: not true, IsRestoring: false, Replicas.Voters: > 0 });
        if (!stopped.Any())
        {
            return [];
        }

        var peers = await new GossipBoard(setup.Actors, setup.Clock).ListPeersAsync();
        return [.. stopped.Where(IsLost)];

        bool IsLost(SpaceHealth space) =>
            !space.Replicas.CanHaveMajorityWithout([.. space.Replicas.Members.Where(IsGone).Select(member => member.Id)]);

        // A node that has lost its data returns with a new id.
        bool IsGone(MemberHealth member) =>
            !view.IsMember(member.Id) || peers.Any(peer => peer.Name == member.Name && peer.Node != member.Id);
    }

    /// <summary>Returns what keeps the recovery from finishing; null if nothing does.</summary>
    public async Task<Finding?> ContinueAsync(RecoveryOrder order, DesiredState desired, IReadOnlyList<string> expected, bool leads)
    {
        // If a group has been down since a repair, only the backups from before that repair have its keys.
        var former = await FormerClusters.ReadAsync(setup.Main);
        string[] clusters = [View.ClusterId!, .. Enumerable.Reverse(former)];
        var findings = await setup.SurveyBackups(clusters);
        await exchange.ShareAsync(await taker.TakeAsync(desired, findings), isObsolete: static () => false);

        // A survivor that joins later cannot give its replica to a replaced group. A blank node can only show that it has yet to join,
        // and the plan replaces no group until it has.
        var nodes = exchange.Recent.Where(node => node.Replicas.ClusterId == View.ClusterId)
            .Where(node => node.IsBlank || (node.IsComplete && node.Desired == desired))
            .ToArray();
        var missing = expected.Except(nodes.Select(node => node.Name), StringComparer.Ordinal).ToArray();
        if (missing.Length > 0)
        {
            return new Finding(
                $"The recovery of spaces and parts waits for the replicas and backups of {NameList.Join(missing)}.",
                "Start these nodes, with the same release and the same desired state.");
        }

        try
        {
            var plan = MakePlan(nodes);
            if ((FindObstacle(plan, nodes, desired.Source) ?? FindLaterLoss(plan, order)) is { } obstacle)
            {
                return obstacle;
            }

            var refusal = await FollowAsync(plan, clusters, leads);
            return refusal ?? DescribeRest(plan);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return new Finding("The recovery of spaces and parts has failed, and is tried again.", exception.Message);
        }
    }

    /// <exception cref="ClusterRecoveryException">The nodes do not belong together.</exception>
    private static RepairPlan MakePlan(NodeInventory[] nodes)
    {
        var planner = new RepairPlanner(nodes.Select(node => new SurvivingNode(node.Replicas, Directory: null)));
        return planner.Plan([.. nodes.Select(node => node.DescribeBackup()).OfType<BackupInventory>()]);
    }

    private static string? NewestSaverOf(NodeInventory[] nodes) =>
        nodes.Where(node => node.Backup is not null).MaxBy(node => node.Backup!.Revision)?.Name;

    private static Finding? FindObstacle(RepairPlan plan, NodeInventory[] nodes, string? source)
    {
        // Only a new node with a member's name proves that the member's data is gone.
        var silent = plan.Steps.OfType<RepairStep.RemoveLost>().SelectMany(step => step.Members);
        var absent = silent.Except(nodes.Select(node => node.Name), StringComparer.Ordinal).ToArray();
        if (absent.Length > 0)
        {
            return new Finding(
                $"The recovery of spaces and parts waits for {NameList.Join(absent)}, which may have the best replicas.",
                "Start these nodes, even without data.");
        }

        var replacesGroup = plan.Sources.Skip(1).Any(one => one.Kind != SourceKind.Majority);
        if (source is not null || !replacesGroup)
        {
            return null;
        }

        var damaged = Array.Find(nodes, node => node.HasProblem);
        if (damaged is null)
        {
            return null;
        }

        var advice = RecoveryAdvice.ToSkipDamage(damaged.Name, NewestSaverOf(nodes) ?? damaged.Name);
        return new Finding($"The recovery of spaces and parts waits: {advice}.", "Keep all data and backups.");
    }

    private static Finding? DescribeRest(RepairPlan plan)
    {
        if (plan.Steps.OfType<RepairStep.GiveUp>().FirstOrDefault() is { } step)
        {
            var name = OneLine.Format(step.Group);
            var giveUp = step.HasLayout ? $"keva space rebuild {name} --empty" : $"keva space delete {name} --force --yes";
            return new Finding(
                $"The recovery has found neither a whole replica nor a backup of '{name}'.",
                $"Restore it from another backup (keva restore FILE --space {name}), or give up its keys ({giveUp}).");
        }

        return plan.Steps.OfType<RepairStep.Manual>().FirstOrDefault() switch
        {
            null => null,
            RepairStep.Wait wait => new($"The recovery of spaces and parts waits until {wait.Until}.", "Keep all data and backups."),
            _ => new Finding("The recovery of spaces and parts needs an operator.", $"Run {RecoveryAdvice.ManualRepair}."),
        };
    }

    /// <summary>The plan may see a later loss before the view of the cluster does, and would remove that loss's members, too.</summary>
    private Finding? FindLaterLoss(RepairPlan plan, RecoveryOrder order)
    {
        var later = plan.Sources.Skip(1)
            .Where(source => source.Kind != SourceKind.Majority)
            .Select(source => source.Group)
            .Where(name => setup.Spaces.Table.Named(name) is { } space && !order.Covers(space.Group))
            .ToArray();
        return later.Length == 0
            ? null
            : new Finding(
                $"The recovery waits, because {NameList.JoinSpaces(later)} may have been lost after its order.",
                "Keep all data and backups.");
    }

    /// <summary>Returns the last refusal; null if there was none.</summary>
    /// <param name="clusters">The clusters whose backups this node has surveyed.</param>
    private async Task<Finding?> FollowAsync(RepairPlan plan, string[] clusters, bool leads)
    {
        using var executor = new RepairExecutor(RepairMode.Unattended, _ => setup.BuildBackup(clusters), setup.NewId, setup.Clock);
        Finding? obstacle = null;
        foreach (var step in OwnStepsOf(plan, leads))
        {
            // The inventories may be a few seconds old.
            var group = (step as RepairStep.ReplaceGroup)?.Group;
            if (group is not null && !await setup.Cluster.IsDownAsync(group, CancellationToken.None))
            {
                continue;
            }

            try
            {
                await executor.TakeAsync(step, setup.Cluster, CancellationToken.None);
                if (group is not null)
                {
                    RecoveryLog.DescribeSource(setup.Logger, plan, group);
                }
            }
            catch (ClusterRecoveryException refusal)
            {
                var goal = group is null ? "removed the lost members" : $"brought back '{OneLine.Format(group)}'";
                obstacle = new Finding($"The recovery has not {goal} yet.", refusal.Message);
            }
        }

        return obstacle;
    }

    private IEnumerable<RepairStep.InCluster> OwnStepsOf(RepairPlan plan, bool leads)
    {
        // No group can be replaced while its lost members are still in the cluster.
        if (plan.Steps is [RepairStep.RemoveLost removal, ..])
        {
            return leads ? [removal] : [];
        }

        var restores = plan.Steps.OfType<RepairStep.Restore>().Where(step => step.Backup.Place == View.SelfName);
        return leads ? [.. plan.Steps.OfType<RepairStep.Rebuild>(), .. restores] : restores;
    }
}
