using System.Text;
using Keva.Node.Configuration;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Recovery.Executor;
using Keva.Node.Recovery.Repairs;
using Keva.Node.Telemetry.Warnings;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Node.Recovery.Unattended;

/// <summary>
/// The last steps for a new or recovered cluster, once group 0 has a leader. A record in group 0 ends a recovery, so that its order does
/// not act on a later loss.
/// </summary>
internal sealed class ClusterCompletion(RecoverySetup setup, GroupRecovery groups)
{
    private readonly IKeyStore main = setup.Main;
    private bool isRecoveryFinished;
    private bool hasCheckedTokens;

    /// <summary>Every node calls this. Returns what keeps a recovery from finishing; null if nothing does.</summary>
    /// <param name="expected">The nodes that may have replicas or backups from before a loss.</param>
    public async Task<Finding?> ContinueAsync(DesiredState desired, IReadOnlyList<string> expected)
    {
        var leads = main.View.Leader == main.View.Self && main.View.IsReady;

        // The node has no desired state.
        if (expected.Count == 0)
        {
            return null;
        }

        var cluster = main.View.ClusterId!;
        var former = await FindUnfinishedAsync(cluster, desired.Lost);
        if (former is not null)
        {
            return await FinishAsync(cluster, former, desired, expected, leads);
        }

        // Group 0 may have kept its majority in a loss.
        var lost = await groups.FindLostAsync();
        var isRefilling = main.View.EvaluateSpaces().Any(space => space.IsRestoring);
        if (desired.Lost == cluster && !desired.StartsEmpty && (lost is not null || isRefilling))
        {
            return await groups.ContinueAsync(desired, expected, leads);
        }

        groups.Withdraw();
        if (lost is null)
        {
            return leads && desired.Lost == cluster ? RecoveryAdvice.IdleOrder : null;
        }

        return new Finding(
            $"The data of a majority of the replicas of {lost} is gone.",
            $"To bring back the newest state in any replica or backup, {RecoveryAdvice.Set("recover", cluster)}"
            + $"{RecoveryAdvice.AboutSource(desired)}.");
    }

    /// <summary>
    /// Returns the lost cluster that this cluster follows, unless that recovery is finished. An operator may remove the order as soon as
    /// the nodes are ready, while spaces and parts still need the lost cluster's backups.
    /// </summary>
    private async Task<string?> FindUnfinishedAsync(string cluster, string? ordered)
    {
        if (isRecoveryFinished)
        {
            return null;
        }

        string?[] candidates = [ordered, .. await FormerClusters.ReadAsync(main)];
        var lost = Array.Find(candidates, id => id is not null && SuccessorId.KindOf(cluster, id) is not (null or SuccessorKind.RepairedByHand));
        if (lost is null)
        {
            return null;
        }

        var record = await main.GetAsync(SystemKeys.RecoveryFinished, ReadConsistency.Stale);
        isRecoveryFinished = record.Error is null && record.Value.Span.SequenceEqual(Encoding.UTF8.GetBytes(cluster));
        return isRecoveryFinished ? null : lost;
    }

    private async Task<Finding?> FinishAsync(string cluster, string lost, DesiredState desired, IReadOnlyList<string> expected, bool leads)
    {
        if (leads && !hasCheckedTokens)
        {
            if (desired.Lost == lost)
            {
                hasCheckedTokens = await setup.Tokens.RenewAsync();
            }
            else
            {
                hasCheckedTokens = true;
            }
        }

        var serves = main.View.EvaluateSpaces().All(space => space is { HasMajority: true, IsRestoring: false });
        if (SuccessorId.KindOf(cluster, lost) == SuccessorKind.Repaired && (!serves || setup.Spaces.Table.Layout.IsInDoubt))
        {
            return await groups.ContinueAsync(desired, expected, leads);
        }

        if (leads && hasCheckedTokens)
        {
            await main.TransactAsync(Transaction.Of(TransactionStep.Set(SystemKeys.RecoveryFinished, Encoding.UTF8.GetBytes(cluster))));
        }

        return null;
    }
}
