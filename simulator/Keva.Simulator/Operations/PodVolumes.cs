using System.Text.Json;
using Keva.Node.Backups.Schedule;
using Keva.Node.Backups.Transfer;
using Keva.Node.Recovery.Offline;
using Keva.Node.Recovery.Unattended;
using Keva.Simulator.Actors;
using Keva.Simulator.Backups;
using Keva.Simulator.Losses;
using Keva.Simulator.World;

namespace Keva.Simulator.Operations;

/// <summary>A pod's two volumes. The product's scheduler writes the backups, and its recovery changes the data.</summary>
internal sealed class PodVolumes(SimulatedCluster cluster, SimulatedMachine machine) : IRecoveryDirectory, IBackupVolume
{
    private static readonly TimeSpan MaxDiskDelay = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan MaxStepTime = TimeSpan.FromMilliseconds(60);

    private readonly List<SimulatedDirectory> opened = [];
    private TimeProvider clock = TimeProvider.System;

    public SimulatedBackupDisk Backups { get; set; } = new();

    IBackupDisk IBackupVolume.Disk => Backups;

    public BackupSurvey Survey => new([Backups], long.MaxValue, CreateScratchFile);

    /// <summary>The steps that the node has taken.</summary>
    public List<RecoveryAction> Steps { get; } = [];

    /// <summary>The chance that the process is killed in the middle of a step. The next start repeats the step.</summary>
    public double InterruptionRate { get; set; }

    private SeededRandom Random => cluster.FeatureRandom;

    /// <summary>Takes the step of a process that has ended.</summary>
    public void Take(RecoveryStep step, SimulatedProcess ended, Action done)
    {
        Steps.Add(step.Action);
        clock = ended.Host.TimeProvider;

        // A real node keeps the step in a file.
        var file = JsonSerializer.SerializeToUtf8Bytes(step, RecoveryJson.Default.RecoveryStep);
        Attempt(JsonSerializer.Deserialize(file, RecoveryJson.Default.RecoveryStep)!, done);
    }

    public IStoppedDirectory Open()
    {
        opened.Add(new SimulatedDirectory(cluster, machine));
        return opened[^1];
    }

    public Stream CreateScratchFile() => new MemoryStream();

    public Task KeepBackupAsync(StoppedNode stopped) => stopped.BackUpAsync(Stream.Null, clock.GetUtcNow(), CancellationToken.None);

    public async Task ReplaceAsync(ClusterRestore? restore)
    {
        machine.Wipe();
        if (restore is not null)
        {
            using var directory = Open();
            machine.Identity.Current = await restore.WriteAsync(directory, progress: null, CancellationToken.None);
        }
    }

    private void Attempt(RecoveryStep step, Action done)
    {
        var isOver = false;
        var run = new RecoveryRun(this, Survey, machine.Name, () => (ulong)Random.NextId(), clock);
        new InlineContext(cluster.World).Run(() => run.TakeAsync(step), _ => End(done));
        if (InterruptionRate > 0 && Random.Chance(InterruptionRate))
        {
            cluster.After(Random.Between(TimeSpan.Zero, MaxStepTime), () => End(Repeat));
        }

        void Repeat()
        {
            cluster.Log($"{machine.Name} is killed while it {step}");
            cluster.After(TimeSpan.FromSeconds(1), () => Attempt(step, done));
        }

        void End(Action next)
        {
            if (!isOver)
            {
                isOver = true;
                opened.ForEach(directory => directory.Crash());
                opened.Clear();
                next();
            }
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
