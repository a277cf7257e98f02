using Keva.Node.Configuration;
using Keva.Node.Offline;
using Keva.Node.Recovery.Repairs.Offline;
using Keva.Node.Recovery.Unattended;
using Keva.Simulator.Actors;
using Keva.Simulator.Backups;
using Keva.Simulator.Losses;
using Keva.Simulator.Operations;
using Keva.Simulator.World;
using Keva.Store.Commands;

namespace Keva.Simulator.Tests.Scripting;

/// <summary>A node of a <see cref="StatefulSet"/>, with its mounted file and its volume for backups.</summary>
internal sealed class Pod(ScriptedNode node) : SupervisedNode(node.Cluster.Simulated, node.Machine), IRecoveryDirectory
{
    private readonly SimulatedCluster cluster = node.Cluster.Simulated;

    public ScriptedNode Node => node;

    public SimulatedBackupDisk Backups { get; set; } = new();

    /// <summary>The steps that the node has taken.</summary>
    public List<RecoveryAction> Steps { get; } = [];

    protected override BackupSurvey Survey => new([Backups], long.MaxValue);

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

    protected override void Recover(SimulatedProcess process, RecoveryStep step)
    {
        HeldUntil = TimeSpan.MaxValue;
        Steps.Add(step.Action);
        var clock = node.Cluster.Terminal.Clock;
        var run = new RecoveryRun(this, Survey, node.Name, CommandVersions.Latest, () => (ulong)cluster.FeatureRandom.NextId(), clock);
        var duration = cluster.FeatureRandom.Between(TimeSpan.Zero, TimeSpan.FromSeconds(15));
        cluster.Stop(node.Machine);
        cluster.WhenEnded(process, () => new InlineContext(cluster.World).Run(
            () => run.TakeAsync(step), _ => HeldUntil = cluster.World.Now + duration));
    }
}
