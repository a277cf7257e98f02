using System.Collections.Immutable;

namespace Keva.Store.Layouts;

internal readonly record struct HomeRange(KeyInterval Keys, Home Home);

/// <summary>Gives every key of a user a home. The ranges are in order and have no gaps, and neighbours have different homes.</summary>
internal sealed class HomeMap
{
    public static readonly HomeMap AllInMain = new([new HomeRange(KeyInterval.UserKeys, Home.Main)]);

    private HomeMap(ImmutableArray<HomeRange> ranges) => Ranges = ranges;

    public ImmutableArray<HomeRange> Ranges { get; }

    /// <summary>The names of all groups that have keys.</summary>
    public IEnumerable<string> Groups => Ranges.SelectMany(range => range.Home.Groups).Distinct(StringComparer.Ordinal);

    /// <param name="ranges">Ranges that are in order, and cover all keys of users. Empty ranges are allowed.</param>
    public static HomeMap Of(IEnumerable<HomeRange> ranges)
    {
        var merged = ImmutableArray.CreateBuilder<HomeRange>();
        foreach (var range in ranges.Where(range => !range.Keys.IsEmpty))
        {
            if (merged.Count > 0 && merged[^1].Home == range.Home)
            {
                merged[^1] = range with { Keys = range.Keys with { Start = merged[^1].Keys.Start } };
            }
            else
            {
                merged.Add(range);
            }
        }

        return new HomeMap(merged.ToImmutable());
    }

    public Home At(ReadOnlySpan<byte> key) => Ranges[IndexOf(key)].Home;

    /// <summary>The ranges that overlap the interval, cut to the interval.</summary>
    public IEnumerable<HomeRange> In(KeyInterval keys) => Ranges.Skip(IndexOf(keys.Start.Span))
        .Select(range => range with { Keys = range.Keys.Intersect(keys) })
        .TakeWhile(range => !range.Keys.IsEmpty);

    public bool IsAll(KeyInterval keys, Home home) => In(keys).All(range => range.Home == home);

    public HomeMap With(KeyInterval keys, Home home) => Of(
    [
        .. In(KeyInterval.UserKeys with { End = keys.Start }),
        new HomeRange(keys, home),
        .. In(KeyInterval.UserKeys with { Start = keys.End }),
    ]);

    private int IndexOf(ReadOnlySpan<byte> key)
    {
        var low = 0;
        var high = Ranges.Length - 1;
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = Ranges[middle].Keys.EndsAfter(key) ? (low, middle) : (middle + 1, high);
        }

        return low;
    }
}
