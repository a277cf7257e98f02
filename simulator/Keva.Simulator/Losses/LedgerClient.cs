using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Simulator.World;
using Keva.Store.Commands;

namespace Keva.Simulator.Losses;

/// <summary>
/// Sets and deletes keys through any running node, and notes each write. Some writes are transactions with two keys. A key has at most one
/// write in flight.
/// </summary>
/// <param name="checkRead">Gets each read of a key, while no write to that key is in flight.</param>
internal sealed class LedgerClient(SimulatedCluster cluster, Action<KeyLedger, ReadOutcome> checkRead, SeededRandom random)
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
            var count = random.Chance(0.3) ? 2 : 1;
            ReadAndWrite(process, [.. Enumerable.Range(0, count).Select(_ => random.Pick(Keys)).Distinct()]);
        }

        Next();
    });

    // The read comes first, because the write would hide the loss of an earlier one.
    private void ReadAndWrite(SimulatedProcess process, KeyLedger[] keys)
    {
        if (keys.Any(key => inFlight.GetValueOrDefault(key) is { IsEnded: false }))
        {
            return;
        }

        Array.ForEach(keys, key => inFlight[key] = process);

        // Without its own await, a read would complete WhenAll on the thread pool.
        process.TryCall(store => Task.WhenAll(keys.Select(async key => await store.GetAsync(key.Bytes))), reads =>
        {
            Array.ForEach(keys, key => inFlight.Remove(key));
            foreach (var (key, read) in keys.Zip(reads).Where(one => one.Second.Error is null))
            {
                cluster.Guard(() => checkRead(key, read));
            }

            if (reads.All(read => read.Error is null) || random.Chance(0.2))
            {
                Write(process, keys);
            }
        });
    }

    private void Write(SimulatedProcess process, KeyLedger[] keys)
    {
        var isDelete = keys.Length == 1 && random.Chance(0.2);
        var writes = keys.Select(key => (Key: key, Version: key.Begin(isDelete))).ToArray();
        Array.ForEach(keys, key => inFlight[key] = process);
        process.TryCall(SendAsync, outcome =>
        {
            foreach (var (key, version) in writes)
            {
                cluster.Log($"{(isDelete ? "delete" : "set")} {key.Key} {version} through {process}: {outcome.Error?.Message ?? "done"}");
                inFlight.Remove(key);
                key.End(version, outcome);
            }
        });

        Task<WriteOutcome> SendAsync(IKeyStore store) => writes switch
        {
            [var one] => isDelete ? store.DeleteAsync(one.Key.Bytes) : store.SetAsync(one.Key.Bytes, one.Key.ValueOf(one.Version)),
            _ => store.TransactAsync(
                new Transaction([], [.. writes.Select(one => TransactionStep.Set(one.Key.Bytes, one.Key.ValueOf(one.Version)))], [])),
        };
    }
}
