namespace Keva.Store.Ranges;

/// <summary>
/// Filters, sorts and limits the records for the answer of one transaction. Stops as soon as the answer or the search exceeds its limit.
/// Replicas must stop at the same point, so the way in which this class counts is part of the format of the log.
/// </summary>
internal sealed class RangeSelection(long maxAnswerBytes, long maxExamined)
{
    /// <summary>What a record in an answer counts besides its key and its value.</summary>
    public const int BytesPerRecord = 128;

    private long examined;

    public long AnswerBytes { get; private set; }

    public RangeRefusal Refusal
    {
        get
        {
            if (AnswerBytes > maxAnswerBytes)
            {
                return RangeRefusal.AnswerTooLarge;
            }

            return examined > maxExamined ? RangeRefusal.TooMuchWork : RangeRefusal.None;
        }
    }

    /// <summary>Counts other work as if it had examined this many records.</summary>
    public void CountWork(int records) => examined += records;

    public RangeStepResult Select(RecordOverlay records, RangeStep.Get get)
    {
        if (get.Keys.IsOneKey)
        {
            var record = records.Find(get.Keys.Start);
            var isWanted = !record.IsNone && !get.OnlyCounts && Passes(record, get);
            return new RangeStepResult(Take(isWanted ? record : default, get.OmitsValues), record.IsNone ? 0 : 1);
        }

        return (get.OnlyCounts ? new RangeStepResult([]) : Search(records.In(get.Keys), get)) with { Count = records.CountOf(get.Keys) };
    }

    /// <summary>Returns an empty list for no record.</summary>
    public IReadOnlyList<KeyValueRecord> Take(KeyValueRecord record, bool omitsValue = false) =>
        !record.IsNone && Fits(record, omitsValue) ? [record] : [];

    public IReadOnlyList<KeyValueRecord> Take(IEnumerable<KeyValueRecord> records, bool omitsValues = false) =>
        [.. records.TakeWhile(record => Fits(record, omitsValues))];

    private static bool Passes(KeyValueRecord record, RangeStep.Get get) =>
        get.Modified.Accepts(record.ModRevision) && get.Created.Accepts(record.CreateRevision);

    private static int Compare(KeyValueRecord one, KeyValueRecord other, RangeStep.Get get)
    {
        var (left, right) = get.IsDescending ? (other, one) : (one, other);
        var order = get.SortBy switch
        {
            SortTarget.Version => left.Version.CompareTo(right.Version),
            SortTarget.CreateRevision => left.CreateRevision.CompareTo(right.CreateRevision),
            SortTarget.ModRevision => left.ModRevision.CompareTo(right.ModRevision),
            SortTarget.Value => left.Value.Span.SequenceCompareTo(right.Value.Span),
            _ => left.KeySpan.SequenceCompareTo(right.KeySpan),
        };
        return order != 0 ? order : one.KeySpan.SequenceCompareTo(other.KeySpan);
    }

    /// <summary>Sorts with memory for only <paramref name="count"/> records.</summary>
    private static IEnumerable<KeyValueRecord> FirstInOrder(IEnumerable<KeyValueRecord> records, long count, RangeStep.Get get)
    {
        var lastFirst = Comparer<KeyValueRecord>.Create((one, other) => Compare(other, one, get));
        var best = new PriorityQueue<KeyValueRecord, KeyValueRecord>(lastFirst);
        foreach (var record in records)
        {
            if (best.Count < count)
            {
                best.Enqueue(record, record);
            }
            else
            {
                best.EnqueueDequeue(record, record);
            }
        }

        return best.UnorderedItems.Select(item => item.Element).OrderDescending(lastFirst);
    }

    private RangeStepResult Search(IEnumerable<KeyValueRecord> all, RangeStep.Get get)
    {
        var limit = get.Limit > 0 ? get.Limit : long.MaxValue;
        var passing = all.TakeWhile(_ => ++examined <= maxExamined).Where(record => Passes(record, get));

        // One more record shows that the limit has left out something, or that the answer is too large.
        var ordered = get is { SortBy: SortTarget.Key, IsDescending: false }
            ? passing
            : FirstInOrder(passing, Math.Min(limit, maxAnswerBytes / BytesPerRecord) + 1, get);
        var seen = 0L;
        var records = Take(ordered.TakeWhile(_ => ++seen <= limit), get.OmitsValues);
        return new RangeStepResult(records, HasMore: seen > limit);
    }

    private bool Fits(KeyValueRecord record, bool omitsValue) =>
        (AnswerBytes += BytesPerRecord + record.KeySpan.Length + (omitsValue ? 0 : record.Value.Length)) <= maxAnswerBytes;
}
