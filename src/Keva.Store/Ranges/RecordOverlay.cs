namespace Keva.Store.Ranges;

/// <summary>
/// Shows the records as they would be after some changes, without making these changes. That is how a read sees a past revision, and how a
/// transaction computes its answer before it changes anything. The records below must not change while the overlay is in use.
/// </summary>
internal sealed class RecordOverlay(KeyValueMap below)
{
    // A record with only a key hides the record below. Most overlays need neither of these collections.
    private KeyValueMap? replaced;
    private List<KeyInterval>? deleted;

    /// <summary>Returns the records as they were before the changes; null if a change does not know its previous record.</summary>
    /// <param name="keys">Only these keys are valid in the result.</param>
    /// <param name="changes">All changes of these keys since some revision, in order.</param>
    public static RecordOverlay? Before(KeyValueMap records, KeyInterval keys, IReadOnlyList<KeyChange> changes)
    {
        var earlier = new KeyValueMap();
        foreach (var change in changes)
        {
            var key = change.Record.KeySpan;
            if (keys.Contains(key) && !earlier.TryGet(key, out _))
            {
                if (!change.KnowsPrevious)
                {
                    return null;
                }

                earlier.Put(change.Previous.IsNone ? KeyValueRecord.KeyOnly(key) : change.Previous);
            }
        }

        return new RecordOverlay(records) { replaced = earlier };
    }

    public void Put(KeyValueRecord record) => (replaced ??= new KeyValueMap()).Put(record);

    public void Delete(KeyInterval keys)
    {
        replaced?.RemoveAll(keys);
        deleted ??= [];
        deleted.Insert(deleted.FindLastIndex(other => other.Start.Span.SequenceCompareTo(keys.Start.Span) <= 0) + 1, keys);
    }

    /// <summary>Returns none if there is no such key.</summary>
    public KeyValueRecord Find(ReadOnlyMemory<byte> key)
    {
        if (replaced is not null && replaced.TryGet(key.Span, out var record))
        {
            return record.IsKeyOnly ? default : record;
        }

        return FindBelow(key.Span);
    }

    public long CountOf(KeyInterval keys) => PartsBelow(keys).Sum(part => (long)below.CountOf(part))
        + (replaced?.In(keys).Sum(record => (record.IsKeyOnly ? 0 : 1) - (FindBelow(record.KeySpan).IsNone ? 0 : 1)) ?? 0);

    /// <summary>The records in the order of their keys.</summary>
    public IEnumerable<KeyValueRecord> In(KeyInterval keys)
    {
        var records = PartsBelow(keys).SelectMany(below.In);
        return replaced is null ? records : Merge(records, replaced.In(keys)).Where(record => !record.IsKeyOnly);
    }

    private static IEnumerable<KeyValueRecord> Merge(IEnumerable<KeyValueRecord> records, IEnumerable<KeyValueRecord> replacements)
    {
        using var lower = records.GetEnumerator();
        using var upper = replacements.GetEnumerator();
        var hasLower = lower.MoveNext();
        var hasUpper = upper.MoveNext();
        while (hasLower || hasUpper)
        {
            var order = (hasLower, hasUpper) switch
            {
                (_, false) => -1,
                (false, _) => 1,
                _ => lower.Current.KeySpan.SequenceCompareTo(upper.Current.KeySpan),
            };
            yield return order < 0 ? lower.Current : upper.Current;
            hasLower = order <= 0 ? lower.MoveNext() : hasLower;
            hasUpper = order >= 0 ? upper.MoveNext() : hasUpper;
        }
    }

    private KeyValueRecord FindBelow(ReadOnlySpan<byte> key)
    {
        for (var i = 0; i < deleted?.Count; i++)
        {
            if (deleted[i].Contains(key))
            {
                return default;
            }
        }

        return below.TryGet(key, out var record) ? record : default;
    }

    /// <summary>The parts of the interval that are not deleted, in order. Some may be empty.</summary>
    private IEnumerable<KeyInterval> PartsBelow(KeyInterval rest)
    {
        foreach (var gap in deleted?.Where(gap => !gap.IsEmpty) ?? [])
        {
            yield return rest.Intersect(rest with { End = gap.Start });
            rest = rest.Intersect(rest with { Start = gap.End });
        }

        yield return rest;
    }
}
