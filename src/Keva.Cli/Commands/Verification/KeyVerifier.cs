using System.Collections.Concurrent;
using Keva.Client;
using Keva.Linearizability;

namespace Keva.Cli.Commands.Verification;

/// <summary>
/// Checks the keys that the clients no longer use. A key first rests: it waits in a queue for a while, so that node failures can happen
/// between its last write and its final reads. Then the key is read through every node, its history is checked, and the key is deleted and
/// forgotten. If the key's history already contains a contradiction, the key does not rest, so that the user learns of the contradiction at
/// once.
/// </summary>
internal sealed class KeyVerifier(NodeBalancer nodes, KevaClient keva, VerifyTally tally, TimeProvider clock)
{
    private static readonly TimeSpan SettleTime = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    // At 100 operations per key, the histories of this many queued keys take about 20 MB.
    private const int MaxSettling = 1000;
    private const int MaxWaiting = 2 * MaxSettling;
    private const int Concurrency = 8;

    /// <summary>The client number under which the final reads appear in a history.</summary>
    public const int LastReader = 0;

    private readonly ConcurrentQueue<(VerifiedKey Key, long Since)> settling = new();
    private readonly ConcurrentQueue<VerifiedKey> urgent = new();
    private IReadOnlyList<VerifiedNode>? lastReaders;

    /// <summary>Called for each violation of a consistency guarantee.</summary>
    public required Action<VerifyFinding> OnFinding { private get; init; }

    /// <summary>Whether the clients must pause, because too many keys are waiting for their final reads.</summary>
    public bool IsFull => settling.Count >= MaxWaiting;

    public void Add(VerifiedKey key)
    {
        if (KeyHistoryCheck.IsViolation(key.Operations))
        {
            urgent.Enqueue(key);
        }
        else
        {
            settling.Enqueue((key, clock.GetTimestamp()));
        }
    }

    /// <summary>Checks the keys that have waited in the queue long enough. Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            await VerifyAsync(Take(HasSettled), stop, DeleteAsync);
            await Task.Delay(PollInterval, clock, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>
    /// Checks all remaining keys, but does not delete them: the caller does that. If cancelled, it skips the final reads, and checks only
    /// the operations recorded so far.
    /// </summary>
    /// <param name="readers">The nodes that answer now. If there are none, all nodes are asked.</param>
    /// <param name="hurry">If cancelled, the remaining final reads are skipped.</param>
    public async Task FinishAsync(IReadOnlyList<VerifiedNode> readers, CancellationToken hurry)
    {
        lastReaders = readers.Count > 0 ? readers : nodes.Nodes;
        await VerifyAsync(Take(_ => true), hurry, static _ => Task.CompletedTask);
        foreach (var unread in Take(_ => true))
        {
            CheckHistory(unread, []);
        }
    }

    private bool HasSettled(long since) => settling.Count > MaxSettling || clock.GetElapsedTime(since) >= SettleTime;

    private List<VerifiedKey> Take(Func<long, bool> hasSettled)
    {
        var keys = new List<VerifiedKey>();
        while (urgent.TryDequeue(out var key))
        {
            keys.Add(key);
        }

        while (settling.TryPeek(out var next) && hasSettled(next.Since) && settling.TryDequeue(out next))
        {
            keys.Add(next.Key);
        }

        return keys;
    }

    private Task VerifyAsync(List<VerifiedKey> keys, CancellationToken stop, Func<string, Task> end) =>
        Parallel.ForEachAsync(
            keys, new ParallelOptions { MaxDegreeOfParallelism = Concurrency }, async (key, _) => await VerifyAsync(key, stop, end));

    /// <summary>Retries the read of the key until a node answers. When cancelled, puts the key back into the queue.</summary>
    private async Task VerifyAsync(VerifiedKey key, CancellationToken stop, Func<string, Task> end)
    {
        while (!stop.IsCancellationRequested)
        {
            var lastReads = await ReadAsync(key.Key);
            if (lastReads.Count > 0)
            {
                CheckHistory(key, lastReads);
                await end(key.Key);
                return;
            }

            await Task.Delay(PollInterval, clock, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        Add(key);
    }

    private async Task<IReadOnlyList<Operation>> ReadAsync(string key)
    {
        var asked = lastReaders ?? (nodes.Serving is { Count: > 0 } serving ? serving : nodes.Nodes);
        var answers = await Task.WhenAll(asked.Select(node => ReadAsync(node, key)));
        return [.. answers.Where(read => read.IsOutcomeKnown)];
    }

    private async Task<Operation> ReadAsync(VerifiedNode node, string key)
    {
        var (read, _) = await node.AskAsync(
            new Operation { Client = LastReader, Key = key, Kind = OperationKind.Read, Note = node.Name, Invoked = clock.GetTimestamp() });
        node.HasLastRead |= lastReaders is not null && read.IsOutcomeKnown;
        return read;
    }

    private void CheckHistory(VerifiedKey key, IReadOnlyList<Operation> lastReads)
    {
        if (tally.Count(KeyHistoryCheck.Check(key.Operations, lastReads), wasRead: lastReads.Count > 0) is { } finding)
        {
            OnFinding(finding);
        }
    }

    private async Task DeleteAsync(string key)
    {
        try
        {
            await keva.DeleteAsync(key);
        }
        catch (KevaException)
        {
            // Ignore the error: the run deletes all its keys again at the end.
        }
    }
}
