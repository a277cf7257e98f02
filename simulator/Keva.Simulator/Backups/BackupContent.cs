using System.Text;
using Keva.Node.Backups.Files;

namespace Keva.Simulator.Backups;

internal sealed record BackedUpKey(string Value, long CreateRevision, long ModRevision, long Version, long EndsAt);

/// <summary>A backup, read into memory. Keys are in Latin-1, so that the keys of tokens are text, too.</summary>
internal sealed record BackupContent(BackupDescription Description, SortedDictionary<string, BackedUpKey> Keys)
{
    public static BackupContent Read(Stream file)
    {
        // A stream in memory never waits.
        using var reader = new BackupReader(file, "backup");
        var content = new BackupContent(reader.BeginAsync(default).GetAwaiter().GetResult(), new(StringComparer.Ordinal));
        while (reader.ReadAsync(default).GetAwaiter().GetResult() is { } records)
        {
            foreach (var record in records)
            {
                content.Keys[Encoding.Latin1.GetString(record.Key)] = new BackedUpKey(
                    Encoding.Latin1.GetString(record.Value), record.CreateRevision, record.ModRevision, record.Version, record.EndsAt);
            }
        }

        return content;
    }
}
