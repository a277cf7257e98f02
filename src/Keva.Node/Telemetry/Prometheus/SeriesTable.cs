using System.Collections.Immutable;
using System.Runtime.CompilerServices;

namespace Keva.Node.Telemetry.Prometheus;

/// <summary>
/// Finds the series for a set of tags. The code that serves requests always passes the same string objects as tag values. So these tags are
/// found by reference, without a lock and without comparing characters.
/// </summary>
/// <param name="factory">Creates the series for new labels.</param>
internal sealed class SeriesTable(Func<string, MetricSeries> factory)
{
    /// <summary>
    /// The maximum number of label sets. All further sets are counted together, so that a mistake cannot use up the memory.
    /// </summary>
    public const int MaxSeries = 2_000;

    /// <summary>The label of the one series that counts all label sets beyond <see cref="MaxSeries"/>.</summary>
    public const string Overflow = "overflow=\"true\"";

    private const int MaxCached = 2 * MaxSeries;
    private const int Buckets = 256;

    private readonly CachedSeries?[] cache = new CachedSeries?[Buckets];
    private readonly Lock gate = new();
    private readonly SortedDictionary<string, MetricSeries> byLabels = new(StringComparer.Ordinal);
    private int cachedCount;

    /// <summary>All series in the order of their labels.</summary>
    public ImmutableArray<MetricSeries> All
    {
        get
        {
            lock (gate)
            {
                return [.. byLabels.Values];
            }
        }
    }

    public MetricSeries Find(ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        var bucket = BucketOf(tags);
        for (var entry = Volatile.Read(ref cache[bucket]); entry is not null; entry = entry.Next)
        {
            if (entry.Matches(tags))
            {
                return entry.Series;
            }
        }

        return FindByLabels(tags, bucket);
    }

    /// <summary>Makes room for new label sets. Nothing may record a value meanwhile.</summary>
    public void Remove(Func<MetricSeries, bool> isGone)
    {
        lock (gate)
        {
            foreach (var (labels, _) in byLabels.Where(pair => isGone(pair.Value)).ToArray())
            {
                byLabels.Remove(labels);
            }

            Array.Clear(cache);
            cachedCount = 0;
        }
    }

    private static int BucketOf(ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        var hash = tags.Length;
        foreach (ref readonly var tag in tags)
        {
            hash = (hash * 31) + RuntimeHelpers.GetHashCode(tag.Value);
        }

        return (hash ^ (hash >> 16)) & (Buckets - 1);
    }

    private MetricSeries FindByLabels(ReadOnlySpan<KeyValuePair<string, object?>> tags, int bucket)
    {
        var labels = LabelText.Format(tags);
        lock (gate)
        {
            if (!byLabels.TryGetValue(labels, out var series))
            {
                labels = byLabels.Count < MaxSeries ? labels : Overflow;
                if (!byLabels.TryGetValue(labels, out series))
                {
                    byLabels.Add(labels, series = factory(labels));
                }
            }

            // Cache only tags whose values are strings. A boxed number is a new object each time, so it would never be found by reference.
            if (cachedCount < MaxCached && AreStrings(tags))
            {
                cachedCount++;
                Volatile.Write(ref cache[bucket], new CachedSeries(tags.ToArray(), series, cache[bucket]));
            }

            return series;
        }
    }

    private static bool AreStrings(ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        foreach (ref readonly var tag in tags)
        {
            if (tag.Value is not string)
            {
                return false;
            }
        }

        return true;
    }

    private sealed class CachedSeries(KeyValuePair<string, object?>[] tags, MetricSeries series, CachedSeries? next)
    {
        public MetricSeries Series => series;

        public CachedSeries? Next => next;

        public bool Matches(ReadOnlySpan<KeyValuePair<string, object?>> others)
        {
            if (others.Length != tags.Length)
            {
                return false;
            }

            for (var i = 0; i < tags.Length; i++)
            {
                if (!ReferenceEquals(others[i].Value, tags[i].Value) || !ReferenceEquals(others[i].Key, tags[i].Key))
                {
                    return false;
                }
            }

            return true;
        }
    }
}
