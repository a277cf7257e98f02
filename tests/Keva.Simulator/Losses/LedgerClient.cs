using Keva.Simulator.World;

namespace Keva.Simulator.Losses;

/// <summary>Sets and deletes keys through any running node, and notes each write. A key has at most one write in flight.</summary>
internal sealed class LedgerClient(SimulatedCluster cluster, LossChecker checker, SeededRandom random)
{
    private static readonly TimeSpan MaxThinkTime = TimeSpan.FromMilliseconds(100);

    private readonly Dictionary<KeyLedger, SimulatedProcess> inFlight = [];
    private bool isRunning;

    /// <summary>The keys to write; empty for a pause.</summary>
    public IReadOnlyList<KeyLedger> Keys { get; set; } = [];

    public bool IsIdle => inFlight.Values.All(process => process.IsEnded);

    public void Start()
    {
        isRunning = true;
        Next();
    }

    public void Stop() => isRunning = false;

    private void Next() => cluster.After(random.Between(TimeSpan.Zero, MaxThinkTime), () =>
    {
        if (!isRunning)
        {
            return;
        }

        if (Keys.Count > 0 && random.Pick(cluster.Machines).Process is { Gateway: not null, Host.IsPaused: false } process)
        {
            ReadAndWrite(process, random.Pick(Keys));
        }

        Next();
    });

    // The read comes first, because the write would hide the loss of an earlier one.
    private void ReadAndWrite(SimulatedProcess process, KeyLedger key)
    {
        if (inFlight.GetValueOrDefault(key) is { IsEnded: false })
        {
            return;
        }

        inFlight[key] = process;
        process.TryCall(store => store.GetAsync(key.Bytes), read =>
        {
            inFlight.Remove(key);
            if (read.Error is null)
            {
                cluster.Guard(() => checker.CheckWrites(key, read));
            }

            if (read.Error is null || random.Chance(0.2))
            {
                Write(process, key);
            }
        });
    }

    private void Write(SimulatedProcess process, KeyLedger key)
    {
        var isDelete = random.Chance(0.2);
        var version = key.Begin(isDelete);
        inFlight[key] = process;
        process.TryCall(store => isDelete ? store.DeleteAsync(key.Bytes) : store.SetAsync(key.Bytes, key.ValueOf(version)), outcome =>
        {
            cluster.Log($"{(isDelete ? "delete" : "set")} {key.Key} {version} through {process}: {outcome.Error?.Message ?? "done"}");
            inFlight.Remove(key);
            key.End(version, outcome);
        });
    }
}
