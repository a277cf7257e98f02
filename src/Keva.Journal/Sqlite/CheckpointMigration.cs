using Keva.Journal.Checkpoints;
using Keva.Journal.Storage;

namespace Keva.Journal.Sqlite;

/// <summary>
/// Converts a checkpoint file of format 1, which has a row for each record, into the present format. The new file is written next to the
/// old one and then replaces it atomically, so a crash leaves either the old or the new checkpoint.
/// </summary>
internal static class CheckpointMigration
{
    private const int LegacyVersion = 1;
    private const int RecordsPerBatch = 4096;

    /// <summary>Converts the file. Does nothing if the file does not exist or does not have format 1.</summary>
    /// <param name="path">The checkpoint. Nobody may have it open.</param>
    /// <param name="newPath">Where the new file is written. No file may exist there.</param>
    /// <exception cref="StorageException">
    /// The old file is damaged, or the disk has no space for the new one. The old file is still in place.
    /// </exception>
    public static void Run(string path, string newPath)
    {
        if (!File.Exists(path) || !Convert(path, newPath))
        {
            return;
        }

        // The write-ahead log of the old file was emptied and deleted. Make that durable before the new file gets the old name. SQLite
        // finds a write-ahead log by its name, so after a crash it could otherwise apply the old log to the new file.
        var directory = Path.GetDirectoryName(Path.GetFullPath(path))!;
        DirectorySync.Flush(directory);
        File.Move(newPath, path, overwrite: true);
        DirectorySync.Flush(directory);
    }

    /// <summary>Computes the checksum that each record has in format 1.</summary>
    internal static uint ChecksumOf(in CheckpointRecord record)
    {
        var crc = new Crc32C();
        crc.Add(record.Key.Span);
        crc.Add(record.Value.Span);
        crc.Add(record.CreateRevision);
        crc.Add(record.ModRevision);
        crc.Add(record.Version);
        return crc.Value;
    }

    /// <summary>Returns false and changes nothing if the file does not have format 1.</summary>
    private static bool Convert(string path, string newPath)
    {
        if (!HasLegacyFormat(path))
        {
            return false;
        }

        using var old = CheckpointFile.OpenAnyFormat(path);
        if (!old.TryTruncateWal())
        {
            throw new StorageException(
                new StorageProblem(StorageProblemKind.InUse, $"{path}: another process is using it. Stop that process first"));
        }

        try
        {
            using (var converted = CheckpointFile.Create(newPath))
            {
                Copy(old, path, converted);
            }

            CheckpointFile.Sync(newPath);
            return true;
        }
        catch
        {
            // Delete the new file, because it may have filled the disk.
            File.Delete(newPath);
            throw;
        }
    }

    private static bool HasLegacyFormat(string path)
    {
        using var file = CheckpointFile.OpenAnyFormat(path);
        file.Abandon();
        return file.Database.QueryInteger("PRAGMA application_id") == CheckpointFile.ApplicationId
            && file.Database.QueryInteger("PRAGMA user_version") == LegacyVersion;
    }

    private static void Copy(CheckpointFile old, string path, CheckpointFile converted)
    {
        var content = old.ReadMetadata();
        var found = default(CheckpointTotals);
        var totals = default(CheckpointTotals);
        var records = new List<CheckpointRecord>(RecordsPerBatch);
        using var select = old.Database.Prepare("SELECT key, value, create_revision, mod_revision, version, crc FROM record ORDER BY key");
        while (select.Step())
        {
            var record = new CheckpointRecord(
                select.Blob(0).ToArray(), select.Blob(1).ToArray(), select.Integer(2), select.Integer(3), select.Integer(4));
            var checksum = ChecksumOf(record);
            if (checksum != select.Integer(5))
            {
                throw CheckpointFile.Corrupt(path, $"record {found.Count} (counted from 0) does not match its checksum");
            }

            found.Add(recordCount: 1, checksum);
            records.Add(record);
            if (records.Count == RecordsPerBatch)
            {
                converted.Add(records.ToArray(), ref totals);
                records.Clear();
            }
        }

        if (found != (content?.Totals ?? default))
        {
            throw CheckpointFile.Corrupt(
                path, $"it has {found.Count} records and should have {content?.Totals.Count ?? 0}, or some of them are older than others");
        }

        converted.Add(records.ToArray(), ref totals);
        if (content is { } described)
        {
            converted.WriteMetadata(described.Metadata, totals);
        }
    }
}
