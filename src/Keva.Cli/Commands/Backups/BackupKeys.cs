using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using Keva.Cli.Commands.ImportExport;
using Keva.Node.Copies;
using Keva.Node.Recovery.Restores;

namespace Keva.Cli.Commands.Backups;

/// <summary>Reads the keys with a given prefix from a backup, to write them into a running cluster.</summary>
/// <param name="backup">The reader of the backup. It must already have read the description at the beginning of the backup.</param>
/// <param name="prefix">The prefix of the keys.</param>
/// <param name="clock">Used to determine which keys have expired since the backup was taken.</param>
internal sealed class BackupKeys(BackupReader backup, string prefix, TimeProvider clock)
{
    private readonly byte[] begin = Encoding.UTF8.GetBytes(prefix);

    /// <summary>
    /// Returns the keys in bytewise order. If the enumeration ends without an exception, the whole backup has been read and is
    /// undamaged.
    /// </summary>
    /// <exception cref="BackupException">The backup is incomplete or damaged.</exception>
    public async IAsyncEnumerable<BackupKey> ReadAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        while (await backup.ReadAsync(cancellation) is { } records)
        {
            foreach (var key in Select(records))
            {
                yield return key;
            }
        }
    }

    private List<BackupKey> Select(BackupRecords records)
    {
        var now = clock.GetUtcNow().ToUnixTimeMilliseconds();
        var selected = new List<BackupKey>();
        foreach (var record in records)
        {
            if (record.Key.StartsWith(begin))
            {
                var left = record.TimeToLiveAt(now);
                var timeToLive = left > 0 ? string.Create(CultureInfo.InvariantCulture, $"{left}ms") : null;
                var entry = ImportedEntry.Create(record.Key, record.Value.ToArray(), timeToLive);
                selected.Add(new BackupKey(entry, record.ModRevision, HasExpired: left is null) { EndsAt = record.EndsAt });
            }
        }

        return selected;
    }
}

/// <summary>A key in a backup.</summary>
/// <param name="Entry">The key with its value and its remaining time to live.</param>
/// <param name="Revision">The revision of the key's last change.</param>
/// <param name="HasExpired">Whether the key has expired since the backup.</param>
internal readonly record struct BackupKey(ImportedEntry Entry, long Revision, bool HasExpired)
{
    /// <summary>When the key expires, in milliseconds since 1970; 0 for never.</summary>
    public long EndsAt { get; init; }
}
