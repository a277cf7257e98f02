namespace Keva.Client;

/// <summary>Says which keys to list.</summary>
public sealed record KevaRange
{
    /// <summary>The key prefix; empty for all keys.</summary>
    public string Prefix { get; init; } = "";

    /// <summary>
    /// Lists only keys that sort after this text, which need not be a key. For the next page, use <see cref="KevaPage.Next"/> of the
    /// previous page.
    /// </summary>
    public string? After { get; init; }

    /// <summary>The maximum number of keys on a page, from 1 to 1000.</summary>
    public int Limit { get; init; } = 1000;

    /// <summary>
    /// Groups keys, like files in folders. If the part of a key that follows <see cref="Prefix"/> contains the delimiter, the key is
    /// truncated at the delimiter. Keys that are equal after truncation appear as one entry of <see cref="KevaPage.Prefixes"/>.
    /// </summary>
    public string? Delimiter { get; init; }

    /// <summary>Whether to include the values.</summary>
    public bool WithValues { get; init; }

    public KevaConsistency Consistency { get; init; }

    /// <summary>
    /// Lists the keys as they were at this revision; null for the present. If the cluster no longer knows the keys at that revision, the
    /// call fails with the code <c>compacted</c>.
    /// </summary>
    public long? Revision { get; init; }

    /// <summary>
    /// Asks the cluster to keep the keys as this page shows them, for five minutes. For pages of one moment, set this for every page, and
    /// set <see cref="Revision"/> to <see cref="KevaPage.Revision"/> of the first page.
    /// </summary>
    public bool KeepsMoment { get; init; }

    /// <summary>Replaces <see cref="After"/> if the previous page has ended with a key that is not UTF-8.</summary>
    internal byte[]? AfterBytes { get; init; }

    /// <summary>Whether to leave out the spaces that do not serve, instead of failing.</summary>
    internal bool SkipsUnavailable { get; init; }

    /// <summary>Whether the page has a <see cref="KevaPage.Count"/>.</summary>
    internal bool WithCount { get; init; }

    internal KevaRange NextRange(KevaPage page) => this with
    {
        After = page.Next,
        AfterBytes = page.NextBytes,
        Revision = page.IsKept ? page.Revision : Revision,
    };
}

/// <summary>A page of keys, sorted by their UTF-8 bytes. Each page is a consistent snapshot.</summary>
/// <param name="Keys">The keys.</param>
/// <param name="Prefixes">The groups of keys, if <see cref="KevaRange.Delimiter"/> was set.</param>
/// <param name="Next">The value of <see cref="KevaRange.After"/> for the next page; null on the last page.</param>
/// <param name="Revision">The revision of the whole store.</param>
public sealed record KevaPage(IReadOnlyList<KevaKey> Keys, IReadOnlyList<string> Prefixes, string? Next, long Revision)
{
    /// <summary>The exact value of <see cref="Next"/>, if it is not UTF-8.</summary>
    internal byte[]? NextBytes { get; init; }

    /// <summary>The spaces that were left out because of <see cref="KevaRange.SkipsUnavailable"/>; null if there are none.</summary>
    internal IReadOnlyList<string>? Skipped { get; init; }

    /// <summary>How many keys have the prefix, on all pages together; null if the client did not ask.</summary>
    internal long? Count { get; init; }

    /// <summary>Whether the cluster keeps the page's moment, as <see cref="KevaRange.KeepsMoment"/> has asked.</summary>
    internal bool IsKept { get; init; }
}

/// <summary>A key in a list.</summary>
/// <param name="Key">The key.</param>
/// <param name="Revision">The revision of the key's last change.</param>
public sealed record KevaKey(string Key, long Revision)
{
    /// <summary>The revision at which the key was created.</summary>
    public long CreatedRevision { get; init; }

    /// <summary>How many times the value was set since the key was created.</summary>
    public long Version { get; init; }

    /// <summary>The length of the value in bytes.</summary>
    public int Size { get; init; }

    /// <summary>How long the key lives if nobody writes it. Null if it does not expire, or if it belongs to a session.</summary>
    public TimeSpan? TimeToLive { get; init; }

    /// <summary>Whether the key belongs to a session and disappears with it.</summary>
    public bool IsOfSession { get; init; }

    /// <summary>The value, if <see cref="KevaRange.WithValues"/> is true.</summary>
    public ReadOnlyMemory<byte> Value { get; init; }

    /// <summary>The exact key, if it is not UTF-8.</summary>
    internal byte[]? Bytes { get; init; }
}
