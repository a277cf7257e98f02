using Keva.Node.Backups.Schedule;
using Keva.Node.Backups.Transfer;
using Keva.Node.Hosting;
using Keva.Node.Telemetry.Measuring;

namespace Keva.Simulator.World;

/// <summary>A machine's backup directory.</summary>
internal interface IBackupVolume
{
    IBackupDisk Disk { get; }

    /// <summary>Returns the directory with a simulated thread of the process.</summary>
    BackupDirectory Open(SimulatedProcess process);
}

/// <summary>Gives a process its machine's backup directory. That directory never shares the journal's disk.</summary>
internal sealed class SimulatedBackupStorage(SimulatedProcess process) : IBackupStorage
{
    public string DirectoryPath => Volume.Disk.Path;

    public IReadOnlyList<IBackupDisk> Disks => Machine.BackupVolume is { } volume ? [volume.Disk] : [];

    private SimulatedMachine Machine => process.Machine;

    private IBackupVolume Volume => Machine.BackupVolume ?? throw new InvalidOperationException($"{Machine.Name} has no backup directory");

    public BackupDirectory OpenDirectory() => Volume.Open(process);

    public DiskUsage? QueryJournalDisk() => null;

    public bool SharesJournalDisk() => false;

    public Task<T> RunBlockingAsync<T>(Func<Task<T>> work, CancellationToken cancellation) => work();

    public void FindFormerBackups(Action<string?> completed) =>
        completed(Machine.HasBackupsWithKeys ? $"{Machine.Name} has backups with keys" : null);
}
