using System.Collections.Concurrent;
using System.Globalization;

namespace Keva.Client.Requests;

/// <summary>
/// Numbers the client's writes, so that the cluster applies each write only once, no matter how many times the client sends it. To
/// recognise a repeated write, the cluster stores the results of writes for ten minutes, but it can hold only a limited number of
/// results. So from time to time, the client lists the earlier writes whose answers it has received, and sends that list along with a new
/// write. The cluster then drops the results of the listed writes. The client never lists a write with an unanswered attempt, which may
/// still be in flight. The cluster keeps the result of such a write for the full ten minutes.
/// </summary>
internal sealed class IdempotencyKeySource(ClientRuntime runtime)
{
    /// <summary>
    /// Dropping results costs the cluster an additional write, so the client collects this many answered writes before it reports them.
    /// </summary>
    private const int AnsweredBatchSize = 64;

    private readonly string client = runtime.NewGuid().ToString("N");
    private readonly ConcurrentQueue<string> answered = new();
    private long last;
    private int answeredCount;

    public IdempotencyToken Next()
    {
        var key = string.Create(CultureInfo.InvariantCulture, $"{client}.{Interlocked.Increment(ref last)}");
        return new IdempotencyToken(key, Volatile.Read(ref answeredCount) < AnsweredBatchSize ? null : TakeAnswered());
    }

    /// <summary>
    /// Notes that the cluster may drop the result of this write. Call this only if every attempt at the write was answered.
    /// </summary>
    public void MarkAnswered(IdempotencyToken write)
    {
        answered.Enqueue(write.Key);
        Interlocked.Increment(ref answeredCount);
    }

    /// <summary>
    /// Call this before a retry if the cluster had no capacity for the write's idempotency record. Many of the records may belong to this
    /// client's answered writes. To free those records, the retry reports those writes immediately, even if fewer than
    /// <see cref="AnsweredBatchSize"/> have been collected.
    /// </summary>
    public IdempotencyToken WithAnswered(IdempotencyToken write) =>
        write.Answered is null ? write with { Answered = TakeAnswered() } : write;

    private string? TakeAnswered()
    {
        var taken = new List<string>(AnsweredBatchSize);
        while (taken.Count < AnsweredBatchSize && answered.TryDequeue(out var next))
        {
            taken.Add(next);
        }

        Interlocked.Add(ref answeredCount, -taken.Count);
        return taken.Count == 0 ? null : string.Join(',', taken);
    }
}
