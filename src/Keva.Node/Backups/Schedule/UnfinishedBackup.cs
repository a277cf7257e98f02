using Keva.Node.Backups.Files;
using Keva.Node.Backups.Transfer;

namespace Keva.Node.Backups.Schedule;

/// <summary>A file that gets a backup's name only when it is durable and checked. Until then, disposing deletes the file.</summary>
/// <param name="refuseSpace">Returns why the file must not grow by this many bytes; null if it may. Runs on the directory's thread.</param>
internal sealed class UnfinishedBackup(BackupDirectory directory, BackupName name, Func<long, string?> refuseSpace, TimeProvider clock)
    : IDisposable
{
    /// <summary>The file is synced in steps, because one large sync would delay the journal's syncs on the same disk.</summary>
    public const int StepBytes = 4 << 20;

    private readonly IBackupDisk disk = directory.Disk;
    private readonly string unfinished = (name with { Extension = BackupName.Unfinished }).ToString();
    private bool isPublished;

    // Only the directory's thread uses these fields.
    private Stream? file;
    private long allowedBytes;

    /// <inheritdoc cref="SendBackupBytes"/>
    public Task AppendAsync(ReadOnlyMemory<byte> bytes, TimeSpan timeLeft, CancellationToken cancellation) => timeLeft > TimeSpan.Zero
        ? directory.CallAsync(() => Append(bytes.Span), cancellation)
        : Task.FromException(new IOException("the directory takes less than 1 MiB a second"));

    /// <summary>Reads the whole file back, as a restore would, and then renames it.</summary>
    public async Task PublishAsync(CancellationToken cancellation)
    {
        await directory.CallAsync(Reopen, cancellation);
        await using var content = new DirectoryStream(directory, file!);
        using var reader = new BackupReader(content, "the new file");
        var throttle = new BackupThrottle();
        await reader.BeginAsync(cancellation);
        for (var begin = clock.GetTimestamp(); await reader.ReadAsync(cancellation) is not null; begin = clock.GetTimestamp())
        {
            await Task.Delay(throttle.DelayAfter(clock.GetElapsedTime(begin)), clock, cancellation);
        }

        await directory.CallAsync(Rename, cancellation);
        isPublished = true;
    }

    public void Dispose()
    {
        if (!isPublished)
        {
            // If this fails, the next backup deletes the unfinished file.
            _ = directory.EnqueueAsync(Discard);
        }
    }

    private void Append(ReadOnlySpan<byte> bytes)
    {
        file ??= disk.Create(unfinished);
        if (bytes.Length > allowedBytes)
        {
            disk.Sync(file);
            allowedBytes = Math.Max(bytes.Length, StepBytes);
            if (refuseSpace(allowedBytes) is { } refusal)
            {
                throw new IOException(refusal);
            }
        }

        allowedBytes -= bytes.Length;
        file.Write(bytes);
    }

    private void Reopen()
    {
        disk.Sync(file!);
        file!.Dispose();
        file = disk.OpenRead(unfinished);
    }

    private void Rename()
    {
        file!.Dispose();
        disk.Rename(unfinished, name.ToString());
        disk.SyncName(name.ToString());
    }

    private void Discard()
    {
        file?.Dispose();
        disk.Delete(unfinished);

        // The rename may have been late, or not durable. If each retry left such a file, these files would displace the older backups.
        disk.Delete(name.ToString());
    }
}
