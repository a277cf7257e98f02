using Keva.Api;
using Keva.Node.Backups.Copies;
using Keva.Simulator.Actors;
using Keva.Simulator.Situations;
using Keva.Simulator.World;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Backups;

/// <summary>Runs the product's follower on a machine of its own, which loses power now and then.</summary>
internal sealed class SimulatedFollower(SimulatedCluster cluster, BackupWriters writers, SeededRandom random)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly CopyLimits limits = new(Keep: random.Pick([1, 2, 24]), MaxChangeBytes: random.Pick([1L << 20, 1L << 30]));
    private readonly TimeProvider clock = cluster.World.AddHost("follower").TimeProvider;
    private BackupFollower? follower;

    public SimulatedBackupDisk Disk { get; } = new();

    /// <summary>The follower claims to have every write that was answered before this time.</summary>
    public TimeSpan? SafeUntil => follower?.Safe is { } safe ? cluster.World.Now - clock.GetElapsedTime(safe.Timestamp) : null;

    public void Start()
    {
        var own = follower = new BackupFollower(Disk, limits, clock, text => cluster.Log($"follower: {text}"));
        foreach (var machine in cluster.Machines)
        {
            var node = new Link(this, machine, () => follower == own);
            cluster.World.Execute(() => new InlineContext(cluster.World).Run(() => CopyAsync(own, node), static _ => { }));
        }
    }

    public void Crash()
    {
        follower = null;
        Disk.Crash(prefix: "", random.Below);
        cluster.Situations.Count(Situation.FollowerCrashed);
    }

    /// <summary>A follower keeps one more backup while it checks it, and another one on its way.</summary>
    public void CheckBounds()
    {
        var backups = Disk.List("").Where(file => !file.Name.Contains(".changes", StringComparison.Ordinal));
        foreach (var own in backups.GroupBy(file => file.Name[..2], StringComparer.Ordinal))
        {
            Require(own.Count() <= limits.Keep + 2, "backups: a copy has a bound", $"{own.Key} has {own.Count()} backups");
        }
    }

    private async Task<bool> CopyAsync(BackupFollower own, Link node)
    {
        while (follower == own)
        {
            var pause = TimeSpan.FromSeconds(1);
            try
            {
                pause = await own.StepAsync(node, CancellationToken.None);
            }
            catch (IOException)
            {
                // The next step tries again.
            }

            await Task.Delay(pause, clock);
        }

        return true;
    }

    /// <summary>The answer never comes if the follower has crashed meanwhile.</summary>
    private Task<T> AskAsync<T>(SimulatedMachine machine, Func<bool> isRunning, Func<IBackupFiles, Task<T>> ask)
    {
        var answer = new TaskCompletionSource<T>();
        cluster.After(cluster.Network.DrawDelay(), () =>
        {
            var isServed = writers.TryServe(machine, ServeAsync);
            Send(isServed || machine.Process is { Host.IsPaused: true } ? Timeout : TimeSpan.Zero, default!, new IOException("no answer"));
        });
        return answer.Task;

        async Task ServeAsync(IBackupFiles files)
        {
            try
            {
                Send(cluster.Network.DrawDelay(), await ask(files), failure: null);
            }
            catch (IOException failure)
            {
                Send(TimeSpan.Zero, default!, failure);
            }
        }

        void Send(TimeSpan delay, T result, IOException? failure) => cluster.After(
            delay, () => _ = isRunning() && (failure is null ? answer.TrySetResult(result) : answer.TrySetException(failure)));
    }

    private int DrawChunkBytes() => random.Pick([3000, 20_000, 80_000]);

    private sealed class Link(SimulatedFollower owner, SimulatedMachine machine, Func<bool> isRunning) : IBackupFiles
    {
        public Task<BackupFilesModel> ListAsync(long from, CancellationToken cancellation) =>
            owner.AskAsync(machine, isRunning, files => files.ListAsync(from, CancellationToken.None));

        public async Task<int?> ReadAsync(string name, long offset, Memory<byte> buffer, CancellationToken cancellation)
        {
            var sent = new byte[owner.DrawChunkBytes()];
            var count = await owner.AskAsync(machine, isRunning, files => files.ReadAsync(name, offset, sent, CancellationToken.None));
            sent.AsSpan(0, count ?? 0).CopyTo(buffer.Span);
            return count;
        }
    }
}
