using Akka.Actor;
using Keva.Node.Base;
using Keva.Node.Configuration;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Gossip;
using Keva.Node.Health;
using Keva.Node.Membership;
using Keva.Node.Membership.Removals;
using Keva.Node.Membership.Stops;
using Keva.Node.Recovery.Unattended;
using Keva.Node.Telemetry.Warnings;
using Keva.Store.Spaces;

namespace Keva.Node.Hosting.Reconciling;

/// <summary>
/// Does what an operator would otherwise do by hand: it removes surplus members, recovers a lost cluster, registers the first tokens, and
/// returns the stop permit after a restart. Each pass looks only at the present state, so any node can continue another node's work.
/// </summary>
internal sealed class Reconciler(ReconcilerSetup setup)
{
    // A report judges the reports of the round before. So a verdict may be wrong for two rounds after a node has started.
    private const int RoundsUntilWarning = 3;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    // Longer than an election.
    private static readonly TimeSpan LeaderTimeout = TimeSpan.FromSeconds(5);

    // A restart, or a desired state that arrives late, needs no warning.
    private static readonly TimeSpan ScalingPatience = TimeSpan.FromMinutes(2);

    // The time in which an orchestrator starts all nodes of a new cluster.
    private static readonly TimeSpan FormationPatience = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan RemovalTimeout = TimeSpan.FromMinutes(1);

    private readonly ClusterViewHolder views = setup.Operations.Views;
    private readonly StopPermits stops = setup.Operations.Stops;
    private readonly InventoryTaker stock = new(setup.Operations.Views, setup.Operations.Replicas)
    {
        Exchange = new InventoryExchange(new GossipBoard(setup.Actors, setup.Clock), setup.Clock),
        SurveyBackups = setup.SurveyBackups,
    };

    // Null if the node has no desired state.
    private readonly NumberedNames? names = setup.Membership.DesiredStateFile is "" ? null : NumberedNames.Of(setup.Membership.Founders);

    private long ledAt = setup.Clock.GetTimestamp();
    private long scaledAt = setup.Clock.GetTimestamp();
    private bool hasReturnedPermit;
    private string? lastText;

    // When this leader first found a member to remove while members asked to stop; null once nobody asks.
    private long? removingSince;

    // The latest verdict, and in how many rounds in a row it was reached.
    private (string? Reason, int Count) verdicts;

    /// <summary>Why the desired state is not reached; null if it is.</summary>
    public Finding? Finding { get; private set; }

    private ClusterCompletion Completion => field ??= new ClusterCompletion(setup, stock);

    private LossWatch Losses => field ??= new LossWatch(views, setup.Actors, setup.ForeignSeeds, stock, setup.Clock);

    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            var wasReady = views.WasReady;
            var isLoaded = setup.Actors.TryGet<SerfActor>(out _) && (views.Statistics is not null || !setup.Identities.Current.IsFormed);
            var step = isLoaded ? await ReconcileAsync() : null;
            if (step is not null && !stop.IsCancellationRequested)
            {
                ReconcilerLog.StepChosen(setup.Logger, step);
                setup.Restart!(step);
                return;
            }

            if (wasReady)
            {
                await Task.Delay(Interval, setup.Clock, CancellationToken.None);
            }
            else
            {
                // Clients come as soon as a new cluster is ready, and need its first tokens.
                await Polling.UntilAsync(() => views.WasReady, Interval, setup.Clock);
            }
        }
    }

    private async Task<RecoveryStep?> ReconcileAsync()
    {
        if (!hasReturnedPermit)
        {
            hasReturnedPermit = await stops.ReturnFormerAsync();
        }

        var (desired, mistake) = ReadDesiredState();
        var view = views.Current;
        stops.DesiredMembers = desired.Members;
        stops.Names = names;
        var expected = names?.Take(Math.Max(desired.Members, setup.Membership.Founders.Length)) ?? [];
        if (!view.Leader.IsNone)
        {
            ledAt = setup.Clock.GetTimestamp();
            Losses.Withdraw();
            verdicts = default;
            var leads = view.Leader == view.Self && view.IsReady;
            if (!leads)
            {
                scaledAt = ledAt;
                removingSince = null;
            }

            var obstacle = await Completion.ContinueAsync(desired, expected, leads);
            var difference = leads ? await LeadAsync(desired) : null;
            Report(mistake ?? obstacle ?? difference);
            return null;
        }

        if (mistake is not null)
        {
            Losses.Withdraw();
            Report(mistake);
            Hold(mistake.Text);
            return null;
        }

        var isOverdue = !setup.Identities.Current.IsFormed || setup.Clock.GetElapsedTime(ledAt) >= LeaderTimeout;
        if (!isOverdue || setup.Restart is null)
        {
            return null;
        }

        // Without a desired state, only a node without data may follow another cluster.
        if (names is null && !views.IsBlank)
        {
            return null;
        }

        var step = await Losses.FollowSuccessorAsync(desired);
        return step ?? await ConferAsync(desired, expected);
    }

    private (DesiredState State, Finding? Mistake) ReadDesiredState()
    {
        var file = setup.Membership.DesiredStateFile;
        try
        {
            return (names is null ? DesiredState.None : DesiredState.Parse(file, setup.ReadDesiredState()), null);
        }
        catch (Exception exception) when (exception is IOException or FormatException)
        {
            return (DesiredState.None, new Finding($"The desired state cannot be read: {exception.Message}.", $"Correct {file}."));
        }
    }

    private async Task<RecoveryStep?> ConferAsync(DesiredState desired, string[] expected)
    {
        if (names is null)
        {
            return null;
        }

        // The order that created this cluster stays in the file. That order does not apply to a later loss.
        var isFulfilled = desired.Lost is { } lost && SuccessorId.Follows(views.Current.ClusterId, lost);
        var withoutOrder = new DesiredState { Members = desired.Members, Source = desired.Source };
        var verdict = await Losses.ConferAsync(isFulfilled ? withoutOrder : desired, expected);
        var rounds = verdict.Reason == verdicts.Reason ? verdicts.Count + 1 : 1;
        verdicts = (verdict.Reason, rounds);
        var isEarly = verdict.IsOrdinary && setup.Clock.GetElapsedTime(ledAt) < FormationPatience;
        if (verdict.Reason is null || isEarly)
        {
            Report(finding: null);
        }
        else if (verdicts.Count >= RoundsUntilWarning)
        {
            Report(new Finding($"This node waits: {verdict.Reason}.", "Keep all data and backups."));
        }

        Hold(verdict.Reason);
        if (verdict is { Step: not null, Plan: { } plan })
        {
            ReconcilerLog.Describe(setup.Logger, plan, RaftGroup.MainName);
        }

        return verdict.Step;
    }

    private void Report(Finding? finding)
    {
        // The node itself logs only a warning's first text, and does not notice a short pause between two texts. So log later texts here.
        if (finding is not null && lastText is not null && finding.Text != lastText)
        {
            ReconcilerLog.Waiting(setup.Logger, finding.Text, finding.Hint);
        }

        if (finding is not null)
        {
            lastText = finding.Text;
        }

        Finding = finding;
    }

    private void Hold(string? reason)
    {
        if (setup.Actors.TryGet<MembershipActor>(out var membership))
        {
            membership.Tell(new HoldFormation(reason), ActorRefs.NoSender);
        }
    }

    private async Task<Finding?> LeadAsync(DesiredState desired)
    {
        Finding? difference = null;
        if (names is not null)
        {
            difference = await ScaleAsync(new Scaling(views.Current, names, desired.Members), desired.Members);
        }

        var view = views.Current;
        var isIdleOrder = desired.Lost == view.ClusterId && (desired.StartsEmpty || view.EvaluateSpaces().All(IsWhole));
        if (!isIdleOrder)
        {
            return difference;
        }

        return new Finding(
            "The desired state calls this cluster lost, but the cluster has a majority, and nothing is left to recover.",
            "Remove recover, abandon and source from the desired state. Otherwise the nodes act on them after the next loss.");

        static bool IsWhole(SpaceHealth space) => space is { HasMajority: true, IsRestoring: false };
    }

    private async Task<Finding?> ScaleAsync(Scaling scaling, int wanted)
    {
        KevaFailure? refusal = null;
        var records = await stops.ReadAsync(ReadConsistency.Stale);
        if (records is not null)
        {
            if (scaling.FindSuccessor(records.Terminating) is { } successor)
            {
                var failure = await setup.Operations.Members.TransferAsync(successor);
                if (failure is null)
                {
                    return null;
                }
            }

            refusal = await RemoveSurplusAsync(scaling, records, wanted);
        }

        var difference = scaling.FindDifference(refusal);
        if (difference is null)
        {
            scaledAt = setup.Clock.GetTimestamp();
        }

        return setup.Clock.GetElapsedTime(scaledAt) >= ScalingPatience ? difference : null;
    }

    /// <summary>Removes at most one member. Returns why the last attempt has failed, if it was refused.</summary>
    private async Task<KevaFailure?> RemoveSurplusAsync(Scaling scaling, StopRecords records, int wanted)
    {
        // Kubernetes does not update the files of a terminating pod. An old number would remove members from a cluster that only stops.
        if (records.Requests.ContainsKey(views.Current.SelfName))
        {
            return null;
        }

        if (records.Requests.Count == 0)
        {
            removingSince = null;
        }

        KevaFailure? refusal = null;
        foreach (var removal in scaling.FindRemovals(records.Terminating))
        {
            if (records.Requests.Count > 0)
            {
                await stops.AnnounceMembersAsync(wanted);

                // The leader's own request may be on its way.
                removingSince ??= setup.Clock.GetTimestamp();
                if (setup.Clock.GetElapsedTime(removingSince.Value) < PodTermination.RequestSpread)
                {
                    return null;
                }
            }

            var request = removal with { IsUnattended = true };
            var remove = () => setup.Operations.NodeActor.AskWithinAsync<RemovalEnded>(request, RemovalTimeout, setup.Clock);
            var ended = removal.OnlyIfFailed ? await remove() : await stops.GuardRemovalAsync(removal.Name!, remove);
            if (ended is { Failure: null })
            {
                ReconcilerLog.Removed(setup.Logger, removal.Name, wanted);
            }

            // Try the next member only if this removal would put the quorum at risk.
            refusal = ended?.Failure;
            if (refusal is not { Error: KevaError.QuorumAtRisk })
            {
                break;
            }
        }

        return refusal;
    }
}
