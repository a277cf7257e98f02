using Akka.Actor;
using Keva.Node.Configuration;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Membership;
using Keva.Node.Recovery.Executor;
using Keva.Node.Recovery.Repairs;
using Keva.Node.Telemetry.Warnings;
using Keva.Store.Spaces;

namespace Keva.Node.Recovery.Unattended;

/// <summary>
/// A node's part in the recovery that a desired state orders. Without a leader, the nodes choose one of them to found a successor
/// (<see cref="LossWatch"/>). With a leader, they bring back the spaces and parts (<see cref="ClusterCompletion"/>). Each pass looks only
/// at the present state, so any node can continue another node's work.
/// </summary>
internal sealed class UnattendedRecovery
{
    // A node needs one round to learn how many pages the inventories have. So a verdict may be wrong for two rounds after its start.
    private const int RoundsUntilWarning = 3;

    // Longer than an election.
    private static readonly TimeSpan LeaderTimeout = TimeSpan.FromSeconds(5);

    // The time in which an orchestrator starts all nodes of a new cluster.
    private static readonly TimeSpan FormationPatience = TimeSpan.FromSeconds(30);

    private readonly RecoverySetup setup;
    private readonly ClusterViewHolder views;
    private readonly LossWatch losses;
    private readonly ClusterCompletion completion;
    private long ledAt;
    private bool isRestarting;

    // The latest verdict, and in how many rounds in a row it was reached.
    private (string? Reason, int Count) verdicts;

    public UnattendedRecovery(RecoverySetup setup)
    {
        this.setup = setup;
        views = setup.Views;
        ledAt = setup.Clock.GetTimestamp();
        var taker = new InventoryTaker(setup);
        var exchange = new InventoryExchange(new GossipBoard(setup.Actors, setup.Clock), setup.Clock);
        losses = new LossWatch(setup, taker, exchange);
        completion = new ClusterCompletion(setup, new GroupRecovery(setup, taker, exchange));
    }

    /// <summary>What the operator must know or do; null if there is nothing.</summary>
    public Finding? Finding { get; private set; }

    /// <summary>Call this regularly, on every node.</summary>
    /// <param name="expected">The founders and the desired members; empty if the node has no desired state.</param>
    /// <param name="stop">Cancelled when the node stops. It then begins no step.</param>
    /// <returns>Whether this call has noted a step in the directory. The caller must then restart the node.</returns>
    public async Task<bool> ContinueAsync(DesiredState desired, IReadOnlyList<string> expected, CancellationToken stop)
    {
        if (isRestarting)
        {
            return false;
        }

        if (!views.Current.Leader.IsNone)
        {
            ledAt = setup.Clock.GetTimestamp();
            verdicts = default;
            losses.Withdraw();
            Finding = await completion.ContinueAsync(desired, expected);
            return false;
        }

        var isOverdue = !setup.Identities.Current.IsFormed || setup.Clock.GetElapsedTime(ledAt) >= LeaderTimeout;
        if (!isOverdue || !setup.CanRestart)
        {
            return false;
        }

        if (await FindStepAsync(desired, expected) is { } step && !stop.IsCancellationRequested)
        {
            RecoveryLog.StepChosen(setup.Logger, RecoveryAdvice.Describe(step));
            setup.Directory.WriteStep(StepFile.Encode(step));
            isRestarting = true;
        }

        return isRestarting;
    }

    /// <summary>Call this instead if the node has no leader, and cannot read its desired state. No node then recovers or founds.</summary>
    public void Suspend(string reason)
    {
        losses.Withdraw();
        HoldFormation(reason);
    }

    private async Task<RepairStep.InDirectory?> FindStepAsync(DesiredState desired, IReadOnlyList<string> expected)
    {
        // Without a desired state, only a node without data may follow another cluster.
        if (expected.Count == 0)
        {
            return views.IsBlank ? await losses.FollowSuccessorAsync(desired) : null;
        }

        return await losses.FollowSuccessorAsync(desired) ?? await ConferAsync(desired, expected);
    }

    private async Task<RepairStep.InDirectory?> ConferAsync(DesiredState desired, IReadOnlyList<string> expected)
    {
        var isEarlier = desired.Lost is { } lost && NamesOtherLoss(lost);
        var withoutOrder = new DesiredState { Members = desired.Members, Source = desired.Source };
        var verdict = await losses.ConferAsync(isEarlier ? withoutOrder : desired, expected);
        var rounds = verdict.Reason == verdicts.Reason ? verdicts.Count + 1 : 1;
        verdicts = (verdict.Reason, rounds);
        var isEarly = verdict.IsOrdinary && setup.Clock.GetElapsedTime(ledAt) < FormationPatience;
        if (verdict.Reason is null || isEarly)
        {
            Finding = null;
        }
        else if (rounds >= RoundsUntilWarning)
        {
            Finding = new Finding($"This node waits: {verdict.Reason}.", "Keep all data and backups.");
        }

        HoldFormation(verdict.Reason);
        if (verdict is { Step: not null, Plan: { } plan })
        {
            RecoveryLog.DescribeSource(setup.Logger, plan, RaftGroup.MainName);
        }

        return verdict.Step;
    }

    /// <summary>An order may stay in the file. It does not apply to the loss of the cluster that it has founded or repaired.</summary>
    private bool NamesOtherLoss(string order) =>
        views.Current.ClusterId is { } cluster && (SuccessorId.Follows(cluster, order) || LossId.IsIn(cluster, order));

    private void HoldFormation(string? reason)
    {
        if (setup.Actors.TryGet<MembershipActor>(out var membership))
        {
            membership.Tell(new HoldFormation(reason), ActorRefs.NoSender);
        }
    }
}
