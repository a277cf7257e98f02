using Keva.Journal.Directories;
using Keva.Node.Configuration;
using Keva.Node.Placement.Backups.Scheduled;
using Keva.Node.Platform.Telemetry.Measuring;
using Keva.Node.Service;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Hosting;

internal static class BackupSchedulerFactory
{
    /// <summary>Returns null if the node has no <c>backup.directory</c>.</summary>
    public static BackupScheduler? Create(NodeSettings settings, Services services, WorkingDirectory working, ILogger logger)
    {
        if (settings.Backup is not { Directory.Length: > 0 } backup)
        {
            return null;
        }

        var ports = new BackupPorts(
            cancellation => services.Operations.Backups.OpenAsync(skipsUnavailable: true, cancellation),
            services.Operations.BackupSlot,
            () => services.Operations.Views.Current,
            () => DiskUsage.Query(working.DirectoryPath, working.JournalPath, working.CheckpointPath),
            settings.Warnings.LowDiskBytes);
        return new BackupScheduler(backup with { Directory = Path.GetFullPath(backup.Directory) }, ports, services.Clock, logger);
    }
}
