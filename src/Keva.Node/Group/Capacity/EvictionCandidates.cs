using System.Collections.Immutable;
using Keva.Store;
using Keva.Store.Commands;
using Rank = (long Deadline, long Revision);

namespace Keva.Node.Group.Capacity;

/// <summary>
/// Chooses the keys to evict: first those that expire soonest, then those without expiry that were written longest ago, and never a key
/// of a session.
/// </summary>
/// <remarks>
/// An index in this order would cost memory for every key. Instead, a scan of the evictable keys picks the next few percent. It runs in
/// slices, so that the store keeps serving.
/// </remarks>
internal sealed class EvictionCandidates(ImmutableArray<byte[]> prefixes)
{
    // If one key has changed, its whole transaction does nothing. The next scan finds the other keys again.
    private const int KeysPerTransaction = 32;

    private const int MaxRoundKeyBytes = 512 * 1024;

    // What a key costs in a transaction, besides its name.
    private const int BytesPerKey = 32;

    private static readonly Comparer<Rank> LastFirst = Comparer<Rank>.Create(static (one, other) => other.CompareTo(one));

    private readonly EvictableScan scan = new(prefixes);
    private readonly PriorityQueue<KeyValueRecord, Rank> best = new(LastFirst);

    // The result of the last scan. The first key to evict is at the end.
    private List<(byte[] Key, Rank Rank)> chosen = [];
    private long bestBytes;
    private bool wasUsed;

    /// <summary>Returns the transactions that free about this many bytes. Returns null after a slice of a scan: call again then.</summary>
    /// <param name="scanBytes">How many bytes of candidates a scan picks at least.</param>
    public List<Transaction>? Take(StateMachine state, long bytes, long scanBytes)
    {
        wasUsed = true;
        var victims = TakeChosen(state, bytes);
        if (victims.Count == 0)
        {
            if (!TryFinishScan(state, Math.Max(bytes, scanBytes)))
            {
                return null;
            }

            victims = TakeChosen(state, bytes);
        }

        return [.. victims.Chunk(KeysPerTransaction).Select(some => new Transaction(
            [.. some.Select(record => Condition.RevisionIs(record.Key, record.ModRevision))],
            [.. some.Select(record => TransactionStep.Delete(record.Key))],
            []))];
    }

    /// <summary>Forgets the candidates if none was needed since the last call. Newer keys may deserve eviction more by now.</summary>
    public void ClearIfUnused()
    {
        if (!wasUsed && chosen.Count > 0)
        {
            chosen = [];
        }

        wasUsed = false;
    }

    private static Rank RankOf(KeyValueRecord record) =>
        (record.Lifetime.EndsAt is not 0 and var deadline ? deadline : long.MaxValue, record.ModRevision);

    private List<KeyValueRecord> TakeChosen(StateMachine state, long bytes)
    {
        var victims = new List<KeyValueRecord>();
        for (var keyBytes = 0; bytes > 0 && keyBytes < MaxRoundKeyBytes && chosen is [.., var (key, rank)];)
        {
            chosen.RemoveAt(chosen.Count - 1);
            if (state.TryGet(key, out var record) && RankOf(record) == rank)
            {
                victims.Add(record);
                bytes -= RecordCharge.Of(record);
                keyBytes += BytesPerKey + key.Length;
            }
        }

        return victims;
    }

    private bool TryFinishScan(StateMachine state, long wantedBytes)
    {
        if (!scan.TryFinish(state, record => Consider(record, wantedBytes)))
        {
            return false;
        }

        // Copy the keys, because a record would keep its whole segment alive.
        chosen = new(best.Count);
        while (best.TryDequeue(out var record, out var rank))
        {
            chosen.Add((record.Key.ToArray(), rank));
        }

        best.TrimExcess();
        bestBytes = 0;
        return true;
    }

    private void Consider(KeyValueRecord record, long wantedBytes)
    {
        var rank = RankOf(record);
        if (bestBytes >= wantedBytes && best.TryPeek(out _, out var last) && rank.CompareTo(last) >= 0)
        {
            return;
        }

        best.Enqueue(record, rank);
        bestBytes += RecordCharge.Of(record);
        while (bestBytes - RecordCharge.Of(best.Peek()) >= wantedBytes)
        {
            bestBytes -= RecordCharge.Of(best.Dequeue());
        }
    }
}
