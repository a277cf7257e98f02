using System.Text;
using Keva.Api;
using Keva.Node.Configuration;
using Keva.Node.Offline;
using Keva.Node.Placement.Stops;
using Keva.Node.Recovery.Repairs.Offline;
using Keva.Node.Recovery.Unattended;
using Keva.Node.Service.Reconciling;
using Keva.Simulator.Actors;
using Keva.Simulator.Backups;
using Keva.Simulator.Losses;
using Keva.Simulator.World;
using Keva.Store.Commands;

namespace Keva.Simulator.Tests.Scripting;

/// <summary>A node of a <see cref="StatefulSet"/>, with its mounted file and its volume for backups.</summary>
internal sealed class Pod(ScriptedNode node) : IRecoveryDirectory
{
    private readonly SimulatedCluster cluster = node.Cluster.Simulated;
    private SimulatedProcess? reconciled;
    private SimulatedProcess? terminating;
    private SimulatedProcess? asking;
    private Reconciler? reconciler;
    private string mounted = "";
    private bool isRecovering;

    public ScriptedNode Node => node;

    /// <summary>Whether the pod starts again after it has ended.</summary>
    public bool IsWanted { get; set; }

    public string DesiredState { get; set; } = "";

    public SimulatedBackupDisk Backups { get; set; } = new();

    /// <summary>The steps that the node has taken.</summary>
    public List<RecoveryAction> Steps { get; } = [];

    /// <summary>The text of the warning <c>desired_state</c>.</summary>
    public string Warning => node.IsRunning && reconciler?.Finding is { } finding ? $"{finding.Text} {finding.Hint}" : "";

    public bool IsTerminating => terminating is { IsEnded: false };

    private BackupSurvey Survey => new([Backups], long.MaxValue);

    /// <summary>Runs <c>keva cluster await-stop</c>, and then stops the node.</summary>
    public void Terminate() => terminating = node.Machine.Process;

    /// <summary>What the kubelet does regularly.</summary>
    public void Tick()
    {
        if (IsWanted && !isRecovering)
        {
            cluster.Start(node.Machine);
        }

        if (node.Machine.Process is not { Gateway: not null, Host.IsPaused: false } process)
        {
            return;
        }

        mounted = IsTerminating ? mounted : DesiredState;
        if (reconciled != process)
        {
            reconciled = process;
            reconciler = process.StartReconciler(() => Encoding.UTF8.GetBytes(mounted), Survey, step => Recover(process, step));
        }

        if (terminating == process && asking != process)
        {
            asking = process;
            process.TryOperate(operations => operations.Stops.AskAsync(StopKind.Termination), permit => OnPermit(process, permit));
        }
    }

    public void BackUp()
    {
        using var file = Backups.Create($"{node.Name}-{node.Cluster.Now.Ticks}.backup");
        file.Write(node.BackUp());
    }

    public IStoppedDirectory Open() => new SimulatedDirectory(cluster, node.Machine);

    public Stream CreateScratchFile() => new MemoryStream();

    public Task KeepBackupAsync(StoppedNode stopped) =>
        stopped.BackUpAsync(Stream.Null, node.Cluster.Terminal.Clock.GetUtcNow(), CancellationToken.None);

    public async Task ReplaceAsync(ClusterRestore? restore)
    {
        node.Machine.Wipe();
        if (restore is not null)
        {
            using var directory = Open();
            node.Machine.Identity.Current = await restore.WriteAsync(directory, progress: null, CancellationToken.None);
        }
    }

    private void OnPermit(SimulatedProcess process, StopPermitModel permit)
    {
        cluster.Log($"{process} asks to stop: {permit.Reason}");
        if (permit.Granted && !process.IsEnded)
        {
            cluster.Stop(node.Machine);
        }
        else
        {
            cluster.After(TimeSpan.FromSeconds(1), () => asking = null);
        }
    }

    private void Recover(SimulatedProcess process, RecoveryStep step)
    {
        isRecovering = true;
        Steps.Add(step.Action);
        var clock = node.Cluster.Terminal.Clock;
        var run = new RecoveryRun(this, Survey, node.Name, CommandVersions.Latest, () => (ulong)cluster.FeatureRandom.NextId(), clock);
        var duration = cluster.FeatureRandom.Between(TimeSpan.Zero, TimeSpan.FromSeconds(15));
        cluster.Stop(node.Machine);
        cluster.WhenEnded(process, () => new InlineContext(cluster.World).Run(
            () => run.TakeAsync(step), _ => cluster.After(duration, () => isRecovering = false)));
    }
}
