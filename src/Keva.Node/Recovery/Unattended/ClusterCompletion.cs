using System.Text;
using Keva.Node.Base.Text;
using Keva.Node.Configuration;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Health;
using Keva.Node.Recovery.Executor;
using Keva.Node.Recovery.Repairs;
using Keva.Node.Telemetry.Warnings;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Node.Recovery.Unattended;

/// <summary>
/// Decides whether the <see cref="GroupRecovery"/> may run, once group 0 has a leader. That needs a <see cref="RecoveryOrder"/>: either the
/// order that has founded this cluster, or one that names a loss in it. The leader accepts an order, notes its progress, and ends it.
/// </summary>
internal sealed class ClusterCompletion(RecoverySetup setup, GroupRecovery groups)
{
    private readonly IKeyStore main = setup.Main;
    private bool hasRenewedTokens;

    private bool Leads => main.View is { IsReady: true } view && view.Leader == view.Self;

    private IReadOnlyList<SpaceHealth> Spaces => setup.Views.Evaluate().Spaces;

    /// <summary>Every node calls this. Returns what the operator must know or do; null if there is nothing.</summary>
    /// <param name="expected">The nodes that may have replicas or backups from before a loss; empty without a desired state.</param>
    public async Task<Finding?> ContinueAsync(DesiredState desired, IReadOnlyList<string> expected)
    {
        if (expected.Count == 0)
        {
            return null;
        }

        // A node that lags behind must not act on an order that has ended.
        var consistency = Spaces.All(Serves) ? ReadConsistency.Stale : ReadConsistency.Linearizable;
        var record = await main.GetAsync(SystemKeys.RecoveryOrder, consistency);
        if (record.Error is not null)
        {
            return null;
        }

        var cluster = main.View.ClusterId!;
        var order = RecoveryOrder.FromRecord(record.Value.Span, cluster) ?? await FindFoundingOrderAsync(cluster, desired);
        var lost = await groups.FindLostAsync();
        var unordered = Array.FindAll(lost, space => !IsInForce(order, desired) || !order!.Covers(space.Group));
        var isNamed = !desired.StartsEmpty && unordered.Any(space => LossId.Of(cluster, space.Group, order?.Id) == desired.Lost);
        if (Leads && (isNamed ? new RecoveryOrder(cluster, desired.Lost!) : order) is { IsFinished: false } open)
        {
            await NoteProgressAsync(open, desired, record);
        }

        if (unordered.Length > 0)
        {
            groups.Withdraw();
            return isNamed ? null : AdviseOrder(unordered, NameLoss(cluster, unordered, order), desired);
        }

        if (IsInForce(order, desired) && HasWork(order!))
        {
            return await groups.ContinueAsync(order!, desired, expected, Leads);
        }

        groups.Withdraw();
        return Leads && !IsInForce(order, desired) ? FindLeftOver(desired, cluster) : null;
    }

    private static bool Serves(SpaceHealth space) => space.HasMajority == true;

    /// <summary>An operator may remove the founding order as soon as the nodes are ready, while spaces and parts still need it.</summary>
    private static bool IsInForce(RecoveryOrder? order, DesiredState desired) =>
        order is { IsFinished: false } && (order.Id == desired.Lost || SuccessorId.Follows(order.Cluster, order.Id));

    /// <summary>The leader may have accepted an order that has yet to reach this node's file. Then the loss has its name already.</summary>
    private static string NameLoss(string cluster, SpaceHealth[] lost, RecoveryOrder? order) =>
        order is not null && lost.All(space => order.Covers(space.Group))
            ? order.Id
            : LossId.Of(cluster, lost.Min(space => space.Group), order?.Id);

    private static Finding AdviseOrder(SpaceHealth[] lost, string loss, DesiredState desired) => new(
        $"The data of a majority of the replicas of {NameList.JoinSpaces(lost.Select(space => space.Prefix))} is gone.",
        $"To bring back the newest state in any replica or backup, {RecoveryAdvice.Set("recover", loss)}"
        + $"{RecoveryAdvice.AboutSource(desired)}.");

    /// <summary>These values name no loss that is over, so they would apply to the next one.</summary>
    private static Finding? FindLeftOver(DesiredState desired, string cluster)
    {
        if (desired.Lost == cluster)
        {
            return new Finding(
                "The desired state calls this cluster lost, but the cluster has a majority.",
                "Remove recover, abandon and source from the desired state. Otherwise the nodes act on them after the next loss.");
        }

        return desired.Source is null
            ? null
            : new Finding(
                "The desired state names a source, but nothing is left to recover.",
                "Remove source from the desired state. Otherwise it also applies to the next recovery.");
    }

    /// <summary>Returns the order that has founded this cluster, if the cluster has yet to finish it.</summary>
    private async Task<RecoveryOrder?> FindFoundingOrderAsync(string cluster, DesiredState desired)
    {
        string?[] candidates = [desired.Lost, .. await FormerClusters.ReadAsync(main)];
        var lost = candidates.OfType<string>().FirstOrDefault(id => SuccessorId.FollowsByOrder(cluster, id));
        if (lost is null)
        {
            return null;
        }

        var finished = await main.GetAsync(SystemKeys.RecoveryFinished, ReadConsistency.Stale);
        var isOpen = finished.Error is null && !finished.Value.Span.SequenceEqual(Encoding.UTF8.GetBytes(cluster));
        return isOpen ? new RecoveryOrder(cluster, lost) : null;
    }

    private bool HasWork(RecoveryOrder order)
    {
        // A restore has all groups that the backups had.
        if (SuccessorId.KindOf(order.Cluster, order.Id) == SuccessorKind.Restored)
        {
            return false;
        }

        return setup.Spaces.Table.Layout.IsInDoubt || Spaces.Any(space => !Serves(space) && order.Covers(space.Group));
    }

    /// <param name="record">The order's record, as it was read.</param>
    private async Task NoteProgressAsync(RecoveryOrder order, DesiredState desired, ReadOutcome record)
    {
        var mustRenewTokens = order.Id == desired.Lost && SuccessorId.Follows(order.Cluster, order.Id);
        if (mustRenewTokens && !hasRenewedTokens)
        {
            hasRenewedTokens = await setup.Tokens.RenewAsync();
        }

        var isDone = !HasWork(order) && (hasRenewedTokens || !mustRenewTokens);
        var next = isDone
            ? order with { Served = [], IsFinished = true }
            : order.WithServed(Spaces.Where(Serves).Select(space => space.Group));
        var value = next.ToRecord();
        if (record.Value.Span.SequenceEqual(value))
        {
            return;
        }

        List<TransactionStep> steps = [TransactionStep.Set(SystemKeys.RecoveryOrder, value)];
        if (isDone)
        {
            steps.Add(TransactionStep.Set(SystemKeys.RecoveryFinished, Encoding.UTF8.GetBytes(order.Cluster)));
        }

        // After a failure, the next pass reads the record again.
        var isUnchanged = Condition.RevisionIs(SystemKeys.RecoveryOrder, record.Found ? record.ModRevision : 0);
        await main.TransactAsync(new Transaction([isUnchanged], [.. steps], []));
    }
}
