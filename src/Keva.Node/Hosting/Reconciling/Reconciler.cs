using Keva.Node.Base;
using Keva.Node.Configuration;
using Keva.Node.Contracts;
using Keva.Node.Gossip;
using Keva.Node.Membership.Stops;
using Keva.Node.Recovery.Unattended;
using Keva.Node.Security;
using Keva.Node.Telemetry.Warnings;

namespace Keva.Node.Hosting.Reconciling;

/// <summary>
/// Does what an operator would otherwise do by hand: it passes the desired members on to the leader, recovers a lost cluster, registers the
/// first tokens, and returns the stop permit after a restart. Each pass looks only at the present state, so any node can continue another
/// node's work.
/// </summary>
internal sealed class Reconciler(ReconcilerSetup setup)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    private readonly ClusterViewHolder views = setup.Operations.Views;
    private readonly StopPermits stops = setup.Operations.Stops;
    private readonly FirstTokens tokens = new(setup.Operations.Main, setup.Security, setup.Clock, setup.Logger);

    // Null if the node has no desired state.
    private readonly NumberedNames? names = setup.Membership.Names;
    private readonly MemberCount? members = setup.Membership.Names is { } counted ? new MemberCount(setup, counted) : null;

    private bool hasReturnedPermit;
    private string? lastText;

    /// <summary>Why the desired state is not reached; null if it is.</summary>
    public Finding? Finding { get; private set; }

    private UnattendedRecovery Recovery => field ??= new(new RecoverySetup(views, setup.Actors, setup.Clock, setup.Logger)
    {
        Main = setup.Operations.Main,
        Spaces = setup.Operations.Directory,
        Replicas = setup.Operations.Replicas,
        Identities = setup.Identities,
        ForeignSeeds = setup.ForeignSeeds,
        Tokens = tokens,
        Cluster = setup.Operations.Repairs,
        Directory = setup.Directory,
        SurveyBackups = setup.SurveyBackups,
        BuildBackup = setup.BuildBackup,
        NewId = setup.NewId,
        CanRestart = setup.Restart is not null,
    });

    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            var wasReady = views.WasReady;
            var isLoaded = setup.Actors.TryGet<SerfActor>(out _) && (views.Statistics is not null || !setup.Identities.Current.IsFormed);
            if (isLoaded)
            {
                await ReconcileAsync(stop);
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

    private async Task ReconcileAsync(CancellationToken stop)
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
        var leads = view.Leader == view.Self && view.IsReady;
        if (leads)
        {
            await tokens.RegisterInNewClusterAsync();
        }

        if (mistake is not null && view.Leader.IsNone)
        {
            Recovery.Suspend(mistake.Text);
        }
        else
        {
            var needsRestart = await Recovery.ContinueAsync(desired, expected, stop);
            if (needsRestart)
            {
                setup.Restart!();
            }
        }

        var difference = members is null || view.Leader.IsNone ? null : await members.CheckAsync(desired.Members, leads);
        Report(mistake ?? Recovery.Finding ?? difference);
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
}
