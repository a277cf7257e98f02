using Keva.Node.Backups.Schedule;
using Keva.Node.Backups.Transfer;
using Keva.Node.Telemetry.Measuring;

namespace Keva.Node.Hosting;

/// <summary>Where a node keeps its backups. A directory may be a network mount that hangs.</summary>
internal interface IBackupStorage
{
    /// <summary>The full path of <c>backup.directory</c>.</summary>
    string DirectoryPath { get; }

    /// <summary>The directories that a recovery reads. Use them only inside <see cref="RunBlockingAsync"/>.</summary>
    IReadOnlyList<IBackupDisk> Disks { get; }

    /// <summary>Each call returns <c>backup.directory</c> with a thread of its own.</summary>
    BackupDirectory OpenDirectory();

    /// <summary>Measures the disk of the working directory; null if that fails. May block.</summary>
    DiskUsage? QueryJournalDisk();

    /// <summary>Whether <c>backup.directory</c> is on the file system of the working directory. May block.</summary>
    bool SharesJournalDisk();

    /// <summary>Runs the work on a thread that may block.</summary>
    Task<T> RunBlockingAsync<T>(Func<Task<T>> work, CancellationToken cancellation);

    /// <summary>
    /// Looks for backups with keys, without blocking. Calls back with a clause that says where they are, or with null if there are none.
    /// </summary>
    void FindFormerBackups(Action<string?> completed);
}
