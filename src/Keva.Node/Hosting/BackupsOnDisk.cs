using Keva.Journal.Directories;
using Keva.Journal.Storage;
using Keva.Node.Backups.Schedule;
using Keva.Node.Backups.Transfer;
using Keva.Node.Hosting.Settings;
using Keva.Node.Recovery.Unattended;
using Keva.Node.Telemetry.Measuring;

namespace Keva.Node.Hosting;

/// <summary>The backup directories of a real machine.</summary>
internal sealed class BackupsOnDisk(NodeSettings settings, WorkingDirectory working) : IBackupStorage
{
    public string DirectoryPath => field ??= Path.GetFullPath(settings.Backup!.Directory);

    public IReadOnlyList<IBackupDisk> Disks { get; } = DisksOf(settings);

    private bool IsOwnFolder => settings.Backup!.IsOwnFolder;

    public static IBackupDisk[] DisksOf(NodeSettings settings)
    {
        BackupDisk[] disks = settings.Backup is { } backup ? [new(backup.Directory, backup.IsOwnFolder), new(backup.CopyDirectory)] : [];
        return [.. disks.Where(disk => disk.Path.Length > 0)];
    }

    public static BackupDirectory OpenDirectory(string path, TimeProvider clock, bool isOwnFolder = false)
    {
        var thread = new WorkerThread("keva-backup");
        return new BackupDirectory(new BackupDisk(path, isOwnFolder), call => thread.TryPost(call), clock);
    }

    public BackupDirectory OpenDirectory() => OpenDirectory(DirectoryPath, TimeProvider.System, IsOwnFolder);

    public DiskUsage? QueryJournalDisk() => DiskUsage.Query(working.DirectoryPath, working.JournalPath, working.CheckpointPath);

    public bool SharesJournalDisk() => IsOwnFolder || DiskSpace.AreTogether(DirectoryPath, working.DirectoryPath);

    public Task<T> RunBlockingAsync<T>(Func<Task<T>> work, CancellationToken cancellation) =>
        Task.Factory.StartNew(work, cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default).Unwrap();

    public void FindFormerBackups(Action<string?> completed) => _ = FindFormerBackupsAsync(completed);

    private async Task FindFormerBackupsAsync(Action<string?> completed) =>
        completed(await RunBlockingAsync(() => FormerBackups.FindAsync(Disks), CancellationToken.None));
}
