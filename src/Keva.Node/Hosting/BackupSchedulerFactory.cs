using Keva.Journal.Directories;
using Keva.Journal.Storage;
using Keva.Node.Backups.Schedule;
using Keva.Node.Backups.Transfer;
using Keva.Node.Hosting.Settings;
using Keva.Node.Services;
using Keva.Node.Telemetry.Measuring;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Hosting;

internal static class BackupSchedulerFactory
{
    /// <summary>Returns null if the node saves no backups.</summary>
    public static BackupScheduler? Create(NodeSettings settings, NodeServices services, WorkingDirectory working, ILogger logger)
    {
        if (settings.Backup is not { Directory.Length: > 0 } backup)
        {
            return null;
        }

        var path = Path.GetFullPath(backup.Directory);
        var ports = PortsOf(
            services,
            () => OpenDirectory(path, services.Clock, backup.IsOwnFolder),
            () => DiskUsage.Query(working.DirectoryPath, working.JournalPath, working.CheckpointPath),
            settings.Warnings.LowDiskBytes);
        ports = ports with { SharesDisk = () => backup.IsOwnFolder || DiskSpace.AreTogether(path, working.DirectoryPath) };
        return new BackupScheduler(backup with { Directory = path }, ports, services.Clock, logger);
    }

    public static BackupPorts PortsOf(
        NodeServices services, Func<BackupDirectory> open, Func<DiskUsage?> queryJournal, long lowDiskBytes) =>
        new(
            cancellation => services.Operations.Backups.OpenAsync(skipsUnavailable: true, cancellation),
            services.Operations.BackupSlot,
            () => services.Operations.Views.Current,
            open,
            queryJournal,
            lowDiskBytes)
        {
            Changes = services.Operations.Changes,
            Followers = services.Operations.Followers,
            NewChainId = () => (ulong)services.NewId(),
        };

    public static BackupDirectory OpenDirectory(string path, TimeProvider clock, bool isOwnFolder = false)
    {
        var thread = new WorkerThread("keva-backup");
        return new BackupDirectory(new BackupDisk(path, isOwnFolder), call => thread.TryPost(call), clock);
    }
}
