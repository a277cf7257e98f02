using System.Text;
using Keva.Cli.Commands.ImportExport;
using Keva.Cli.Printing;
using Keva.Client;

namespace Keva.Cli.Commands.Backups;

/// <summary>
/// Checks that a backup can be restored into a space (a key prefix with its own Raft group), by comparing the keys in the backup with the
/// keys in the space. A new space has no keys. After an interrupted restore, the space has some of the backup's keys, each with the same
/// value as in the backup. If the space has any other key or value, it is in use, and a restore would mix old data with new data.
/// </summary>
internal sealed class SpaceRestoreCheck
{
    private readonly KevaClient cluster;
    private readonly string prefix;
    private KevaPage page;
    private int next;

    private SpaceRestoreCheck(KevaClient cluster, string prefix, KevaPage page)
    {
        this.cluster = cluster;
        this.prefix = prefix;
        this.page = page;
    }

    /// <summary>The current revision of the space. Later writes get higher revisions.</summary>
    public long Revision => page.Revision;

    private KevaKey? Next => next < page.Keys.Count ? page.Keys[next] : null;

    public static async Task<SpaceRestoreCheck> OpenAsync(KevaClient cluster, string prefix, CancellationToken cancellation) =>
        new(cluster, prefix, await cluster.ListPageAsync(RangeOf(prefix), cancellation));

    /// <summary>Call this for each key of the backup, in key order.</summary>
    /// <exception cref="IOException">
    /// The space has a key that is not in the backup, or a key with a different value than in the backup.
    /// </exception>
    public async ValueTask CompareAsync(ImportedEntry entry, CancellationToken cancellation)
    {
        if (Next is not { } existing)
        {
            return;
        }

        var order = Compare(existing, entry);
        if (order > 0)
        {
            return;
        }

        if (order < 0 || !existing.Value.Span.SequenceEqual(entry.Value))
        {
            throw InUse(existing);
        }

        next++;
        if (Next is null && page.Next is not null)
        {
            page = await cluster.ListPageAsync(RangeOf(prefix).NextRange(page), cancellation);
            next = 0;
        }
    }

    /// <summary>Call this after the last key of the backup.</summary>
    /// <exception cref="IOException">The space has a key that the backup does not have.</exception>
    public void CompareEnd()
    {
        if (Next is { } existing)
        {
            throw InUse(existing);
        }
    }

    private static KevaRange RangeOf(string prefix) => new() { Prefix = prefix, WithValues = true };

    /// <summary>Compares keys by their bytes, because nodes and backups sort keys that way.</summary>
    private static int Compare(KevaKey one, ImportedEntry other) =>
        (one.Bytes ?? Encoding.UTF8.GetBytes(one.Key)).AsSpan().SequenceCompareTo(other.Bytes ?? Encoding.UTF8.GetBytes(other.Key));

    private IOException InUse(KevaKey existing) => new(
        $"the space '{prefix}' is in use: its key '{Terminal.OneLine(existing.Key)}' is not in the backup, or has another value there. "
        + "To replace all keys of the space by those in the backup, first delete the space and create it again");
}
