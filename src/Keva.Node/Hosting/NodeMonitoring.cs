using Akka.Actor;
using Keva.Node.Contracts;
using Keva.Node.Hosting.Settings;
using Keva.Node.Recovery.Unattended;
using Keva.Node.Routing;
using Keva.Node.Services.Access;
using Keva.Node.Services.Queues;
using Keva.Node.Telemetry;
using Keva.Node.Telemetry.Logging;
using Keva.Node.Telemetry.Measuring;

namespace Keva.Node.Hosting;

/// <summary>Connects a real node's parts to its telemetry, and does the background work that only telemetry needs.</summary>
internal sealed class NodeMonitoring(NodeSettings settings, NodePorts ports, NodeResources resources) : IDisposable
{
    private readonly CancellationTokenSource ended = new();

    public void Start(NodeParts node, AccessControl access, ActorSystem system, LogQueue log)
    {
        var state = node.State;
        var deadLetters = new DeadLetterCount(system);
        var census = new QueueCensus(node.Services.Keys, ports.Clock);
        var backups = state.IsNew && settings.Membership.DesiredStateFile is "" ? SurveyBackupsAsync() : null;
        resources.Telemetry.Observe(new TelemetrySources
        {
            Views = state.Views,
            Traffic = resources.Traffic,
            Root = node.Root,
            Memory = ports.Memory,
            Backlog = node.Backlog,
            Callers = node.Services.Usage.Callers,
            Log = log,
            LargestWrite = (long)settings.Store.MaxKeyBytes + settings.Store.MaxValueBytes,
            RejectedPeers = () => state.Inbound.Rejected,
            DeadLetters = () => deadLetters.Value,
            Security = () => resources.Security?.Measurements,
            Anonymous = () => access.Measurements,
            Tokens = () => access.Tokens.ByHash.Values,
            PollLargestFolder = node.Layer.FolderSurvey.PollLargest,
            Replicas = () => state.Spaces.Replicas,
            Layout = () => GroupsWithoutLayout.LayoutToCopy(state.Spaces.Table),
            Backup = () => node.Backups?.Status,
            Queues = () => census.Latest,
            DesiredState = () => node.Reconciler.Finding,
            FormerCluster = () => FindFormerCluster(backups),
            StopWaitReason = () => node.Services.Operations.Stops.WaitReason,
        });
        resources.Telemetry.Start();
        _ = census.RunAsync(ended.Token);
    }

    /// <summary>Does not wait, because a backup directory may hang.</summary>
    public void Dispose() => ended.Cancel();

    private Task<BackupFindings> SurveyBackupsAsync()
    {
        var survey = new BackupSurvey(ports.Backups.Disks, ports.Memory.Budgets.MaxDataBytes, ports.Directory.CreateScratchFile);
        return ports.Backups.RunBlockingAsync(() => survey.RunAsync(wanted: [], ended.Token), ended.Token);
    }

    private string? FindFormerCluster(Task<BackupFindings>? backups)
    {
        if (backups is not { IsCompletedSuccessfully: true })
        {
            return null;
        }

        // Only a founder has a first configuration.
        if (ports.Identities.Current is not { FirstConfiguration.IsEmpty: false } founder)
        {
            return null;
        }

        return backups.Result.Saved.FirstOrDefault(saved => saved.Id != new ClusterId(founder.Cluster).ToString())?.Id;
    }
}
