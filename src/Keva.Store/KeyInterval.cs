namespace Keva.Store;

/// <summary>The keys from <paramref name="Start"/> up to, but not including, <paramref name="End"/>. Any bytes may be a bound.</summary>
internal readonly record struct KeyInterval(ReadOnlyMemory<byte> Start, ReadOnlyMemory<byte> End)
{
    /// <summary>All keys of users. The store's own records come after them (<see cref="SystemKeys"/>).</summary>
    public static readonly KeyInterval UserKeys = new(default, new[] { byte.MaxValue });

    public bool IsEmpty => Start.Span.SequenceCompareTo(End.Span) >= 0;

    public bool IsOneKey => End.Span is [.. var key, 0] && key.SequenceEqual(Start.Span);

    public bool HasOnlyUserKeys => End.Span.SequenceCompareTo(UserKeys.End.Span) <= 0;

    /// <summary>The longest prefix that every possible key of the interval has.</summary>
    public ReadOnlyMemory<byte> CommonPrefix
    {
        get
        {
            var start = Start.Span;
            var length = start.CommonPrefixLength(End.Span);
            if (End.Length != length + 1 || start.Length == length || start[length] + 1 != End.Span[length])
            {
                return Start[..length];
            }

            // The interval ends where the keys with one more byte of the start end, as from "ab1" to "ac".
            return start[(length + 1)..].IndexOfAnyExcept(byte.MaxValue) is >= 0 and var more ? Start[..(length + 1 + more)] : Start;
        }
    }

    public static KeyInterval ForKey(ReadOnlyMemory<byte> key) => new(key, (byte[])[.. key.Span, 0]);

    /// <param name="prefix">A prefix of users' keys; empty for all of them.</param>
    public static KeyInterval ForPrefix(ReadOnlyMemory<byte> prefix)
    {
        var end = prefix[..(prefix.Span.LastIndexOfAnyExcept(byte.MaxValue) + 1)].ToArray();
        if (end.Length == 0)
        {
            return UserKeys with { Start = prefix };
        }

        end[^1]++;
        return new KeyInterval(prefix, end);
    }

    public bool Contains(ReadOnlySpan<byte> key) => key.SequenceCompareTo(Start.Span) >= 0 && EndsAfter(key);

    public bool EndsAfter(ReadOnlySpan<byte> key) => key.SequenceCompareTo(End.Span) < 0;

    public KeyInterval Intersect(KeyInterval other) =>
        new(Start.Span.SequenceCompareTo(other.Start.Span) >= 0 ? Start : other.Start, other.EndsAfter(End.Span) ? End : other.End);

    /// <summary>A copy that does not keep the buffer of a log entry alive.</summary>
    public KeyInterval Copy() => new(Start.ToArray(), End.ToArray());
}
