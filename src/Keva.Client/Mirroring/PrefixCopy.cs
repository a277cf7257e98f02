namespace Keva.Client.Mirroring;

/// <summary>Builds snapshots from the pages of one list, and from the changes after that list.</summary>
/// <remarks>
/// The pages may have different revisions. The changes must then begin at the oldest page, and the copy shows one revision as soon as they
/// have reached the newest page. So a list need not begin again, however busy the keys are.
/// </remarks>
internal sealed class PrefixCopy(string prefix, long maxBytes)
{
    private const int BytesPerEntry = 160;

    private EntryTrie entries = EntryTrie.Empty;
    private long bytes;
    private long newestPage;

    /// <summary>The copy has all changes up to this revision.</summary>
    public long Revision { get; private set; } = long.MaxValue;

    /// <inheritdoc cref="KevaSnapshot.ClusterId"/>
    public string? ClusterId { get; set; }

    public static long SizeOf(string key, ReadOnlyMemory<byte> value) => BytesPerEntry + (sizeof(char) * key.Length) + value.Length;

    /// <summary>Returns null while the copy may contain half a transaction.</summary>
    public KevaSnapshot? ToSnapshot()
    {
        if (Revision < newestPage)
        {
            return null;
        }

        return new KevaSnapshot(Revision, entries) { ClusterId = ClusterId };
    }

    /// <exception cref="KevaException">The keys exceed the limit.</exception>
    public void Add(KevaPage page)
    {
        Revision = Math.Min(Revision, page.Revision);
        newestPage = Math.Max(newestPage, page.Revision);

        // Keys that are not UTF-8 stay out, because several of them can have the same text.
        foreach (var key in page.Keys.Where(static key => key.Bytes is null))
        {
            Put(key.Key, new KevaEntry(key.Key, key.Value, key.Revision));
        }

        CheckLimit();
    }

    /// <param name="changes">All changes of some revisions, or the last of these changes for each key.</param>
    /// <param name="reached">The revision that the watch has reached.</param>
    /// <exception cref="KevaException">The keys exceed the limit.</exception>
    public void Apply(IReadOnlyList<KevaChange> changes, long reached)
    {
        foreach (var change in changes)
        {
            if (!change.HasBinaryKey)
            {
                Put(change.Key, change.Kind == KevaChangeKind.Set ? new KevaEntry(change.Key, change.Value, change.Revision) : null);
            }
        }

        CheckLimit();
        Revision = Math.Max(Revision, reached);
    }

    private static long SizeOf(KevaEntry? entry) => entry is null ? 0 : SizeOf(entry.Key, entry.Value);

    private void Put(string key, KevaEntry? entry)
    {
        bytes += SizeOf(entry) - SizeOf(entries.Find(key));
        entries = entries.With(key, entry);
    }

    private void CheckLimit()
    {
        if (bytes > maxBytes)
        {
            throw new KevaException(
                KevaMirror.TooLarge,
                FormattableString.Invariant($"The keys below '{prefix}' need more than the mirror's MaxBytes, which is {maxBytes}."));
        }
    }
}
