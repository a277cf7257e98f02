using Keva.Store.Idempotency;
using Keva.Store.Rounds;

namespace Keva.Store;

/// <summary>Removes records that have expired.</summary>
internal static class ExpiredRecords
{
    /// <summary>
    /// The most records that one command removes. Removing this many records takes a few milliseconds, during which the store does nothing
    /// else.
    /// </summary>
    public const int MaxBatchSize = 5_000;

    /// <summary>Removes the records that have expired by the given time, at most <see cref="MaxBatchSize"/> of them.</summary>
    /// <param name="term">The term of the leader whose clock supplied <paramref name="time"/>.</param>
    /// <returns>Whether a record was removed. If so, the removal has used the given revision.</returns>
    public static bool Remove(RecordTable table, long time, long term, long revision)
    {
        var hasRemoved = false;
        var layout = table.Derived.Spaces.StoredLayout;
        foreach (var key in table.Derived.Lifetimes.ExpiredAt(time, MaxBatchSize, layout, due => !AwaitsRound(table, due)))
        {
            // The record may already have been removed, together with its session.
            if (table.Records.TryGet(key.Span, out var record) && !KeptAnswers.TryExtend(table, record, time, term))
            {
                table.Remove(key.Span, KeyChangeKind.Ended, revision);
                hasRemoved = true;
            }
        }

        return hasRemoved;
    }

    /// <summary>Whether a round holds the record, or must end its session.</summary>
    public static bool AwaitsRound(RecordTable table, KeyValueRecord record) => SystemKeys.IsSession(record.KeySpan, out var session)
        ? SpreadSessions.NeedsRound(table, session)
        : table.Derived.Rounds.Hold?.Contains(record.KeySpan) == true;
}
