using Keva.Simulator.World;

namespace Keva.Simulator.Losses;

/// <summary>Sets and deletes keys through any running node, and notes each write. A key has at most one write under way.</summary>
internal sealed class LedgerClient(SimulatedCluster cluster, LossJudge judge, Dice dice)
{
    private static readonly TimeSpan LongestThinkTime = TimeSpan.FromMilliseconds(100);

    private readonly Dictionary<KeyLedger, SimulatedProcess> underWay = [];
    private bool isRunning;

    /// <summary>The keys to write; empty for a pause.</summary>
    public IReadOnlyList<KeyLedger> Keys { get; set; } = [];

    public bool IsIdle => underWay.Values.All(process => process.IsEnded);

    public void Start()
    {
        isRunning = true;
        Next();
    }

    public void Stop() => isRunning = false;

    private void Next() => cluster.After(dice.Between(TimeSpan.Zero, LongestThinkTime), () =>
    {
        if (!isRunning)
        {
            return;
        }

        if (Keys.Count > 0 && dice.Pick(cluster.Machines).Process is { Gateway: not null, Host.IsPaused: false } process)
        {
            ReadAndWrite(process, dice.Pick(Keys));
        }

        Next();
    });

    // The read comes first, because the write would hide the loss of an earlier one.
    private void ReadAndWrite(SimulatedProcess process, KeyLedger key)
    {
        if (underWay.GetValueOrDefault(key) is { IsEnded: false })
        {
            return;
        }

        underWay[key] = process;
        process.TryCall(store => store.GetAsync(key.Bytes), read =>
        {
            underWay.Remove(key);
            if (read.Error is null)
            {
                cluster.Guard(() => judge.CheckWrites(key, read));
            }

            if (read.Error is null || dice.Chance(0.2))
            {
                Write(process, key);
            }
        });
    }

    private void Write(SimulatedProcess process, KeyLedger key)
    {
        var isDelete = dice.Chance(0.2);
        var version = key.Begin(isDelete);
        underWay[key] = process;
        process.TryCall(store => isDelete ? store.DeleteAsync(key.Bytes) : store.SetAsync(key.Bytes, key.ValueOf(version)), outcome =>
        {
            cluster.Note($"{(isDelete ? "delete" : "set")} {key.Key} {version} through {process}: {outcome.Error?.Message ?? "done"}");
            underWay.Remove(key);
            key.End(version, outcome);
        });
    }
}
