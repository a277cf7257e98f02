using Keva.Node.Backups.Schedule;
using Keva.Node.Backups.Transfer;
using Keva.Node.Recovery.Repairs;
using Keva.Node.Recovery.Unattended;
using Keva.Simulator.Actors;
using Keva.Simulator.Backups;
using Keva.Simulator.Losses;
using Keva.Simulator.World;

namespace Keva.Simulator.Operations;

/// <summary>A pod's two volumes. The product's scheduler writes the backups, and its recovery changes the data.</summary>
internal sealed class PodVolumes(SimulatedCluster cluster, SimulatedMachine machine) : IBackupVolume
{
    private static readonly TimeSpan MaxDiskDelay = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan MaxStepTime = TimeSpan.FromMilliseconds(60);

    public SimulatedRepairDirectory Directory { get; } = new(cluster, machine);

    public SimulatedBackupDisk Backups { get; set; } = new();

    IBackupDisk IBackupVolume.Disk => Backups;

    public BackupSurvey Survey => new([Backups], long.MaxValue, Directory.CreateScratchFile);

    /// <summary>The steps that the node has taken.</summary>
    public List<RepairStep.InDirectory> Steps { get; } = [];

    /// <summary>The chance that the process is killed in the middle of a step. The next start repeats the step.</summary>
    public double InterruptionRate { get; set; }

    private SeededRandom Random => cluster.FeatureRandom;

    /// <summary>The beginning of a start with a pending step. Afterwards, the step is either done, or still pending after a kill.</summary>
    public void FinishStep(TimeProvider clock, Action ended)
    {
        var isOver = false;
        var node = new NodeDirectory(machine.Name, machine.Name);
        var pending = new PendingStep(node, Directory, Survey, () => (ulong)Random.NextId(), clock, cluster.Logger);
        new InlineContext(cluster.World).Run(pending.FinishAsync, End);
        if (InterruptionRate > 0 && Random.Chance(InterruptionRate))
        {
            cluster.After(Random.Between(TimeSpan.Zero, MaxStepTime), () => End(finished: null));
        }

        void End(RepairStep.InDirectory? finished)
        {
            if (isOver)
            {
                return;
            }

            isOver = true;
            Directory.Crash();
            cluster.Log($"{machine.Name} {(finished is null ? "is killed in its step" : RecoveryAdvice.Describe(finished))}");
            if (finished is not null)
            {
                Steps.Add(finished);
            }

            ended();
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
