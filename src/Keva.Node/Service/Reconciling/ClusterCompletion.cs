using System.Text;
using Keva.Node.Base.Text;
using Keva.Node.Gateway;
using Keva.Node.Platform.Security;
using Keva.Node.Recovery.Unattended;
using Keva.Node.Telemetry.Warnings;
using Keva.Raft.Messages;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Node.Service.Reconciling;

/// <summary>The leader's last steps for a new or recovered cluster. Records in group 0 ensure that a restart repeats none.</summary>
internal sealed class ClusterCompletion(ReconcilerSetup setup)
{
    private readonly IKeyValueStore main = setup.Operations.Main;
    private bool hasTokens = setup.Security.FirstTokens.IsEmpty;
    private bool isRecoveryFinished;

    /// <summary>Returns what keeps a recovery from finishing; null if nothing does.</summary>
    /// <param name="expected">The nodes that may have replicas from before a loss.</param>
    public async Task<Finding?> ContinueAsync(string? lost, IReadOnlyList<string> expected)
    {
        if (!hasTokens && await main.GetAsync(SystemKeys.Tokens) is { Error: null } mark)
        {
            hasTokens = mark.Found || await RegisterTokensAsync(TransactionStep.Set(SystemKeys.Tokens, default));
        }

        var cluster = main.View.ClusterId!;
        if (isRecoveryFinished || lost is null || !SuccessorId.Follows(cluster, lost)
            || await main.GetAsync(SystemKeys.RecoveryFinished) is not { Error: null } record)
        {
            return null;
        }

        var finish = TransactionStep.Set(SystemKeys.RecoveryFinished, Encoding.UTF8.GetBytes(cluster));
        if (record.Value.Span.SequenceEqual(finish.Value.Span))
        {
            isRecoveryFinished = true;
        }
        else if (!SuccessorId.IsRepaired(cluster, lost))
        {
            isRecoveryFinished = setup.Security.FirstTokens.IsEmpty || await RegisterTokensAsync(finish);
        }
        else if (main.View.EvaluateSpaces().All(space => space.HasMajority == true))
        {
            await main.TransactAsync(Transaction.Of(finish));
        }
        else
        {
            return await RebuildAsync(expected);
        }

        return null;
    }

    /// <param name="mark">Creates the record that tells that this was done.</param>
    private async Task<bool> RegisterTokensAsync(TransactionStep mark)
    {
        var now = setup.Clock.GetUtcNow();
        var tokens = setup.Security.FirstTokens.Select(first => TransactionStep.Set(
            SystemKeys.Token(Encoding.UTF8.GetBytes(first.Right)),
            new AccessToken(first.Right, first.Hash, new([first.Right]), now, CreatedBy: null, ExpiresAt: null).Write()));
        var outcome = await main.TransactAsync(new Transaction([Condition.RevisionIs(mark.Key, 0)], [mark, .. tokens], []));
        if (outcome is { Error: null, Transaction.Succeeded: true })
        {
            ReconcilerLog.TokensRegistered(setup.Logger);
        }

        return outcome.Error is null;
    }

    private async Task<Finding?> RebuildAsync(IReadOnlyList<string> expected)
    {
        // A survivor that joins later cannot give its replica to a replaced group.
        var serving = main.View.Health.Members.Where(member => member.Standing == MemberStanding.Serves).Select(member => member.Name);
        if (expected.Except(serving, StringComparer.Ordinal).ToArray() is [_, ..] missing)
        {
            return new Finding($"The recovery of spaces and parts waits for {NameList.Join(missing)}.", "Start these nodes.");
        }

        Finding? obstacle = null;
        foreach (var space in main.View.EvaluateSpaces().Where(space => space is { HasMajority: not true, IsRestoring: false }))
        {
            var (_, refusal) = await setup.Operations.Recovery.RebuildAsync(Encoding.UTF8.GetBytes(space.Prefix), isDryRun: false);
            if (refusal is not null)
            {
                obstacle ??= new Finding($"The recovery has not brought back '{OneLine.Format(space.Prefix)}' yet.", refusal.Message);
            }
            else
            {
                ReconcilerLog.Rebuilt(setup.Logger, space.Prefix);
            }
        }

        return obstacle;
    }
}
