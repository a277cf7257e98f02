using Akka.Actor;
using Keva.Node.Base;
using Keva.Node.Configuration;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Gossip;
using Keva.Node.Health;
using Keva.Node.Membership;
using Keva.Node.Membership.Stops;
using Keva.Node.Recovery.Unattended;
using Keva.Node.Telemetry.Warnings;
using Keva.Store.Spaces;

namespace Keva.Node.Hosting.Reconciling;

/// <summary>
/// Does what an operator would otherwise do by hand: it passes the desired members on to the leader, recovers a lost cluster, registers the
/// first tokens, and returns the stop permit after a restart. Each pass looks only at the present state, so any node can continue another
/// node's work.
/// </summary>
internal sealed class Reconciler(ReconcilerSetup setup)
{
    // A report judges the reports of the round before. So a verdict may be wrong for two rounds after a node has started.
    private const int RoundsUntilWarning = 3;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    // Longer than an election.
    private static readonly TimeSpan LeaderTimeout = TimeSpan.FromSeconds(5);

    // The time in which an orchestrator starts all nodes of a new cluster.
    private static readonly TimeSpan FormationPatience = TimeSpan.FromSeconds(30);

    private readonly ClusterViewHolder views = setup.Operations.Views;
    private readonly StopPermits stops = setup.Operations.Stops;
    private readonly InventoryTaker stock = new(setup.Operations.Views, setup.Operations.Replicas)
    {
        Exchange = new InventoryExchange(new GossipBoard(setup.Actors, setup.Clock), setup.Clock),
        SurveyBackups = setup.SurveyBackups,
    };

    // Null if the node has no desired state.
    private readonly NumberedNames? names = setup.Membership.Names;
    private readonly MemberCount? members = setup.Membership.Names is { } counted ? new MemberCount(setup, counted) : null;

    private long ledAt = setup.Clock.GetTimestamp();
    private bool hasReturnedPermit;
    private string? lastText;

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
        if (members is not null && mistake is null)
        {
            await members.PublishAsync(desired.Members);
        }

        var view = views.Current;
        var expected = names?.Take(Math.Max(desired.Members, setup.Membership.Founders.Length)) ?? [];
        if (!view.Leader.IsNone)
        {
            ledAt = setup.Clock.GetTimestamp();
            Losses.Withdraw();
            verdicts = default;
            var leads = view.Leader == view.Self && view.IsReady;
            var obstacle = await Completion.ContinueAsync(desired, expected, leads);
            var difference = members is null ? null : await members.CheckAsync(desired.Members, leads);
            var idleOrder = leads ? FindIdleOrder(desired) : null;
            Report(mistake ?? obstacle ?? idleOrder ?? difference);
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

    private Finding? FindIdleOrder(DesiredState desired)
    {
        var view = views.Current;
        var isIdleOrder = desired.Lost == view.ClusterId && (desired.StartsEmpty || view.EvaluateSpaces().All(IsWhole));
        if (!isIdleOrder)
        {
            return null;
        }

        return new Finding(
            "The desired state calls this cluster lost, but the cluster has a majority, and nothing is left to recover.",
            "Remove recover, abandon and source from the desired state. Otherwise the nodes act on them after the next loss.");

        static bool IsWhole(SpaceHealth space) => space is { HasMajority: true, IsRestoring: false };
    }
}
