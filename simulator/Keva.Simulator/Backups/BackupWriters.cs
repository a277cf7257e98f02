using Keva.Api;
using Keva.Node.Backups.Changes;
using Keva.Node.Backups.Copies;
using Keva.Node.Backups.Schedule;
using Keva.Node.Backups.Transfer;
using Keva.Simulator.Plans;
using Keva.Simulator.Situations;
using Keva.Simulator.World;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Backups;

/// <summary>The backup directory that some of the nodes share. Checks the directory's bounds.</summary>
internal sealed class BackupWriters(SimulatedCluster cluster, BackupPlan plan, SeededRandom random) : IBackupVolume
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    private readonly Dictionary<SimulatedProcess, Writer> writers = [];
    private readonly HashSet<string> ownersWithBackups = new(StringComparer.Ordinal);
    private readonly Dictionary<string, TimeSpan> limitReachedAt = new(StringComparer.Ordinal);

    public SimulatedBackupDisk Disk { get; } = new();

    IBackupDisk IBackupVolume.Disk => Disk;

    public WriterClocks Clocks { get; } = new();

    /// <summary>The longest time that a call of the directory takes.</summary>
    public TimeSpan MaxDelay { get; set; } = TimeSpan.FromMilliseconds(5);

    /// <summary>No call of the directory returns before this time.</summary>
    public TimeSpan HangsUntil { get; set; }

    public IEnumerable<SimulatedProcess> Processes => writers.Keys;

    public ChangeStatusModel?[] Statuses => [.. writers.Keys.Select(process => process.Parts?.Backups?.Status.Changes)];

    public bool AreCurrent => writers.Count == plan.Writers && Statuses.All(status => status is { AgeSeconds: <= 1, Problem: null });

    /// <summary>Call this before the nodes start.</summary>
    public void Start()
    {
        foreach (var machine in cluster.Machines.Take(plan.Writers))
        {
            machine.BackupVolume = this;
        }

        Disk.Changed = () => cluster.Guard(CheckBounds);
        Poll();
    }

    /// <summary>The nodes that have said after this time that their changes would exceed their limit.</summary>
    public HashSet<string> FindLimited(TimeSpan after) =>
        limitReachedAt.Where(node => node.Value > after).Select(node => node.Key).ToHashSet(StringComparer.Ordinal);

    /// <summary>How many frames each change file has.</summary>
    public Dictionary<(ulong Chain, long File), int> CountFrames()
    {
        Dictionary<(ulong, long), int> counts = [];
        foreach (var name in Disk.List("").Select(file => ChangeFileName.Parse(file.Name)).OfType<ChangeFileName>())
        {
            using var file = Disk.OpenRead(name.ToString());
            var reader = new ChangeFileReader(file, name.ToString());
            for (var isOpen = reader.Begin() is not null; isOpen && reader.Read() is not null;)
            {
                counts[(name.Chain, name.Number)] = counts.GetValueOrDefault((name.Chain, name.Number)) + 1;
            }
        }

        return counts;
    }

    /// <summary>Returns false if the machine's node cannot answer a follower now.</summary>
    public bool TryServe(SimulatedMachine machine, Func<IBackupFiles, Task> serve)
    {
        if (machine.Process is not { Host.IsPaused: false, Gateway: not null, Parts.Backups: { } scheduler } process)
        {
            return false;
        }

        new ProcessContext(process).Post(_ => _ = serve(scheduler.Files), state: null);
        return true;
    }

    private void Poll()
    {
        foreach (var (process, writer) in writers.Where(writer => writer.Key.IsEnded).ToArray())
        {
            writers.Remove(process);
            EndInMidCall(writer);
            if (Disk.Crash($"{process.Name}-", random.Below))
            {
                cluster.Situations.Count(Situation.ChangeFileTorn);
            }
        }

        cluster.Machines.Take(plan.Writers).ToList().ForEach(machine => Clocks.Read(machine, cluster.World.Now));
        foreach (var process in writers.Keys)
        {
            var scheduler = process.Parts!.Backups!;
            var isEarly = !scheduler.IsRunning && !process.IsStopping;
            cluster.Guard(() => Require(!isEarly, "backups: the scheduler runs as long as its node", $"it has ended on {process}"));
            if (scheduler.Status.Changes?.Problem?.Contains("changes-max-bytes", StringComparison.Ordinal) == true)
            {
                limitReachedAt[process.Machine.Name] = cluster.World.Now;
            }
        }

        cluster.After(PollInterval, Poll);
    }

    private void EndInMidCall(Writer writer)
    {
        Disk.Tear = size => random.Chance(0.5) ? random.Below(size) : size;
        foreach (var queue in writer.Queues.Where(queue => queue.Count > 0))
        {
            queue.Dequeue()();
        }

        Disk.Tear = null;
    }

    BackupDirectory IBackupVolume.Open(SimulatedProcess process)
    {
        if (!writers.TryGetValue(process, out var writer))
        {
            writer = new Writer();
            writers.Add(process, writer);
        }

        var queue = new Queue<Action>();
        writer.Queues.Add(queue);
        return new BackupDirectory(Disk, Post, process.Host.TimeProvider);

        void Post(Action call)
        {
            queue.Enqueue(call);
            if (queue.Count == 1)
            {
                Schedule();
            }
        }

        void Schedule() => cluster.After(random.Between(TimeSpan.Zero, MaxDelay), () =>
        {
            if (process.IsEnded)
            {
                return;
            }

            if (cluster.World.Now >= HangsUntil && !process.Host.IsPaused)
            {
                queue.Peek()();
                queue.Dequeue();
            }

            if (queue.Count > 0)
            {
                Schedule();
            }
        });
    }

    private void CheckBounds()
    {
        var files = Disk.List("");
        foreach (var own in files.GroupBy(file => ChangeFileName.Parse(file.Name)?.Owner).Where(own => own.Key is not null))
        {
            var bytes = own.Sum(file => file.Bytes);
            Require(bytes <= plan.Settings.ChangesMaxBytes, "backups: the changes have a bound", $"{own.Key} has {bytes} bytes");
        }

        var owners = files.Where(file => file.Name.EndsWith(BackupName.Complete, StringComparison.Ordinal))
            .Select(file => file.Name.Split('-')[0])
            .ToHashSet(StringComparer.Ordinal);
        Require(owners.IsSupersetOf(ownersWithBackups), "backups: the newest complete backup stays", $"a node has lost its last one");
        ownersWithBackups.UnionWith(owners);
    }

    private sealed class Writer
    {
        /// <summary>The calls that wait for each of the process's threads.</summary>
        public List<Queue<Action>> Queues { get; } = [];
    }
}
