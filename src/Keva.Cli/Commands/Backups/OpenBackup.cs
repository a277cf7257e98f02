using System.Globalization;
using System.Runtime.CompilerServices;
using Keva.Cli.Commands.ImportExport;
using Keva.Node.Backups.Files;
using Keva.Node.Recovery.Restores;

namespace Keva.Cli.Commands.Backups;

/// <summary>A key in a backup.</summary>
/// <param name="Entry">The key with its value and its remaining time to live.</param>
/// <param name="EndsAt">When the key expires, in milliseconds since 1970; 0 for never.</param>
/// <param name="HasExpired">Whether the key has expired since the backup.</param>
internal readonly record struct BackupKey(ImportedEntry Entry, long EndsAt, bool HasExpired);

/// <summary>The backup that a restore reads.</summary>
/// <param name="Name">What to call the backup in messages.</param>
/// <param name="Reader">It has read the description.</param>
internal sealed record OpenBackup(Stream File, string Name, BackupReader Reader, BackupDescription Description) : IAsyncDisposable
{
    private readonly int descriptionBytes = (int)Reader.Length;

    /// <summary>After the check: how many of the selected keys have not expired.</summary>
    public long Keys { get; private set; }

    /// <summary>After the check: how many of the selected keys have expired since.</summary>
    public long Expired { get; private set; }

    /// <summary>After the check: the highest revision of the selected keys; 0 if there is no such key.</summary>
    public long LatestRevision { get; private set; }

    public string AsTheyWere => string.Create(
        CultureInfo.InvariantCulture, $"as they were at revision {Description.Revision}, on {Description.Time:yyyy-MM-dd HH:mm:ss} UTC");

    public string ExpiredNote => Expired > 0 ? string.Create(CultureInfo.InvariantCulture, $"; {Expired} have expired since") : "";

    /// <summary>Reads the whole backup, so that a damaged backup changes nothing.</summary>
    public async Task CheckAsync(KeySelection selection, CancellationToken cancellation)
    {
        using var progress = new ProgressLine();
        var now = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        while (await Reader.ReadAsync(cancellation) is { } records)
        {
            foreach (var record in records)
            {
                if (record.IsOfUser && selection.Contains(record.Key))
                {
                    if (record.TimeToLiveAt(now) is null)
                    {
                        Expired++;
                    }
                    else
                    {
                        Keys++;
                    }

                    LatestRevision = Math.Max(LatestRevision, record.ModRevision);
                }
            }

            progress.Print(() => $"checking: {BackupFile.ProgressOf(Reader, File)}");
        }
    }

    /// <exception cref="IOException">The check has found none of the selected keys.</exception>
    public void RequireKeys(KeySelection selection)
    {
        if (LatestRevision == 0)
        {
            throw new IOException(selection.IsOneKey
                ? $"{Name} lacks the key {selection}. Check its spelling, or try an older backup"
                : $"{Name} has no keys that begin with {selection}. Check the spelling, or try an older backup");
        }
    }

    /// <summary>The bytes up to the end of the description.</summary>
    public async Task<byte[]> ReadBeginningAsync(CancellationToken cancellation)
    {
        var beginning = new byte[descriptionBytes];
        File.Position = 0;
        await File.ReadExactlyAsync(beginning, cancellation);
        return beginning;
    }

    /// <summary>Reads the backup again, and returns the selected keys in bytewise order.</summary>
    public async IAsyncEnumerable<BackupKey> ReadAsync(KeySelection selection, [EnumeratorCancellation] CancellationToken cancellation)
    {
        File.Position = 0;
        using var again = new BackupReader(File, Name);
        await again.BeginAsync(cancellation);
        while (await again.ReadAsync(cancellation) is { } records)
        {
            foreach (var key in Select(records, selection))
            {
                yield return key;
            }
        }
    }

    public ValueTask DisposeAsync()
    {
        Reader.Dispose();
        return File.DisposeAsync();
    }

    private static List<BackupKey> Select(BackupRecords records, KeySelection selection)
    {
        var now = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        List<BackupKey> selected = [];
        foreach (var record in records)
        {
            if (selection.Contains(record.Key))
            {
                var left = record.TimeToLiveAt(now);
                var timeToLive = left > 0 ? string.Create(CultureInfo.InvariantCulture, $"{left}ms") : null;
                selected.Add(new(ImportedEntry.Create(record.Key, record.Value.ToArray(), timeToLive), record.EndsAt, left is null));
            }
        }

        return selected;
    }
}
