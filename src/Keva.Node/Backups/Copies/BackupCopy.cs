using Keva.Node.Backups.Files;
using Keva.Node.Backups.Moments;
using Keva.Node.Backups.Schedule;

namespace Keva.Node.Backups.Copies;

/// <summary>A backup on its way to the follower. It gets its name only when it is durable and checked.</summary>
/// <param name="resumeAt">How many bytes an earlier attempt has left.</param>
/// <param name="isPublished">Whether an earlier run has finished the copy, so that it is only checked again.</param>
internal sealed class BackupCopy(BackupName name, long bytes, long resumeAt, bool isPublished = false) : IDisposable
{
    private readonly string local = (isPublished ? name : name with { Extension = BackupName.Unfinished }).ToString();
    private long length = resumeAt;
    private Stream? file;
    private BackupReader? reader;

    public BackupName Name => name;

    /// <summary>Whether the bytes come from more than one attempt. A crash may then have damaged them here.</summary>
    public bool IsResumed { get; } = resumeAt > 0;

    public string Progress
    {
        get
        {
            var activity = reader is null ? "copying" : "checking";
            var done = reader?.Length ?? length;
            return FormattableString.Invariant($"{activity} {name}: {100 * done / Math.Max(1, bytes)} %");
        }
    }

    /// <summary>Returns null if more turns are needed.</summary>
    /// <exception cref="BackupException">The copy is damaged, and was deleted.</exception>
    public async Task<StoredBackup?> ContinueAsync(Download download)
    {
        if (length < bytes || bytes == 0)
        {
            length = await download.AppendAsync(name.ToString(), local, length, bytes);
        }

        if (length < bytes)
        {
            return null;
        }

        try
        {
            var isChecked = await CheckAsync(download);
            if (!isChecked)
            {
                return null;
            }
        }
        catch (BackupException)
        {
            Dispose();
            download.Disk.Delete(local);
            throw;
        }

        Dispose();
        if (!isPublished)
        {
            using (var whole = download.Disk.Append(local, length))
            {
                download.Disk.Sync(whole);
            }

            download.Disk.Rename(local, name.ToString());
            download.Disk.SyncName(name.ToString());
        }

        return await BackupCatalog.ReadBackupAsync(download.Disk, name.ToString(), bytes, download.Cancellation);
    }

    public void Dispose()
    {
        reader?.Dispose();
        file?.Dispose();
        reader = null;
        file = null;
    }

    private async Task<bool> CheckAsync(Download download)
    {
        if (reader is null)
        {
            file = download.Disk.OpenRead(local);
            reader = new BackupReader(file, name.ToString());
            await reader.BeginAsync(download.Cancellation);
        }

        while (await reader.ReadAsync(download.Cancellation) is not null)
        {
            if (download.IsOver)
            {
                return false;
            }
        }

        return true;
    }
}
