using Keva.Node.Backups.Schedule;
using Keva.Node.Backups.Transfer;
using Keva.Node.Recovery.Repairs;
using Keva.Simulator.Backups;
using Keva.Simulator.World;

namespace Keva.Simulator.Operations;

/// <summary>A pod's two volumes. The product's scheduler writes the backups, and its recovery changes the data.</summary>
internal sealed class PodVolumes(SimulatedCluster cluster) : IBackupVolume
{
    private static readonly TimeSpan MaxDiskDelay = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan MaxStepTime = TimeSpan.FromMilliseconds(60);

    public SimulatedBackupDisk Backups { get; set; } = new();

    IBackupDisk IBackupVolume.Disk => Backups;

    /// <summary>The steps that the node has taken.</summary>
    public List<RepairStep.InDirectory> Steps { get; } = [];

    /// <summary>The chance that the process is killed in the middle of a step. The next start repeats the step.</summary>
    public double InterruptionRate { get; set; }

    private SeededRandom Random => cluster.FeatureRandom;

    /// <summary>Kills the process in the middle of its step, at the <see cref="InterruptionRate"/>.</summary>
    public void MaybeInterrupt(SimulatedStart start)
    {
        if (InterruptionRate > 0 && Random.Chance(InterruptionRate))
        {
            cluster.After(Random.Between(TimeSpan.Zero, MaxStepTime), start.Kill);
        }
    }

    BackupDirectory IBackupVolume.Open(SimulatedProcess process)
    {
        var readyAt = cluster.World.Now;
        return new BackupDirectory(Backups, Post, process.Host.TimeProvider);

        void Post(Action call)
        {
            var earliest = readyAt > cluster.World.Now ? readyAt : cluster.World.Now;
            readyAt = earliest + Random.Between(TimeSpan.FromTicks(1), MaxDiskDelay);
            cluster.After(readyAt - cluster.World.Now, () =>
            {
                if (!process.IsEnded)
                {
                    call();
                }
            });
        }
    }
}
