using Akka.Hosting;
using Keva.Journal.Directories;
using Keva.Journal.Storage;
using Keva.Node.Backups.Transfer;
using Keva.Node.Configuration.Layers;
using Keva.Node.Contracts;
using Keva.Node.Hosting.Settings;
using Keva.Node.Recovery.Unattended;
using Keva.Node.Services.Operations;

namespace Keva.Node.Hosting.Reconciling;

/// <summary>Runs the <see cref="Reconciler"/> on a node's real files.</summary>
internal sealed class ReconcilerHost(NodeSettings settings, long maxDataBytes) : IDisposable
{
    public const string ScratchName = "recovery-scratch";

    private readonly BackupSurvey backups = OpenBackups(settings, maxDataBytes);
    private readonly CancellationTokenSource stopping = new();

    /// <summary>Whether the node belonged to no cluster at its start.</summary>
    public required bool IsNew { get; init; }

    /// <inheritdoc cref="ReconcilerSetup.Restart"/>
    public required Action<RecoveryStep>? Restart { get; init; }

    public static BackupSurvey OpenBackups(NodeSettings settings, long maxDataBytes) => new(BackupDisksOf(settings), maxDataBytes);

    /// <inheritdoc cref="NodePorts.FindBackups"/>
    public static async Task FindFormerBackupsAsync(NodeSettings settings, Action<string?> completed) =>
        completed(await OnOwnThread(() => FormerBackups.FindAsync(BackupDisksOf(settings)), CancellationToken.None));

    /// <summary>Creates a file in the working directory that vanishes when it is closed.</summary>
    public static Stream CreateScratchFile(string directory) => PrivateFile.Open(
        Path.Combine(directory, ScratchName),
        new() { Mode = FileMode.Create, Access = FileAccess.ReadWrite, Share = FileShare.Delete, Options = FileOptions.DeleteOnClose });

    public void Start(OperatorServices operations, IReadOnlyActorRegistry actors, NodeResources opened, Action<Exception> onFailure)
    {
        var ports = opened.Ports;
        var stop = stopping.Token;
        var foreign = opened.Telemetry.Statistics.Gossip.ForeignSeeds;
        var reconciler = new Reconciler(new ReconcilerSetup(operations, actors, ports.Identities, foreign, ports.Clock, ports.Logger)
        {
            Membership = settings.Membership,
            Security = settings.Security,
            ReadDesiredState = () => ConfigurationFile.Read(settings.Membership.DesiredStateFile),
            SurveyBackups = wanted => SurveyAsync(wanted, stop),
            BuildBackup = lost => OnOwnThread(() => backups.BuildIntoAsync(lost, CreateScratchFile(settings.WorkingDirectory), stop), stop),
            Restart = settings.Journal.Plugin == JournalKind.Keva ? Restart : null,
        });
        var former = IsNew && settings.Membership.DesiredStateFile is "" ? SurveyAsync(wanted: [], stop) : null;
        opened.Telemetry.Observe(() => reconciler.Finding, FindFormerCluster);
        _ = Task.Run(RunAsync, CancellationToken.None);

        string? FindFormerCluster()
        {
            if (former is not { IsCompletedSuccessfully: true })
            {
                return null;
            }

            // Only a founder has a first configuration.
            if (ports.Identities.Current is not { FirstConfiguration.IsEmpty: false } founder)
            {
                return null;
            }

            return former.Result.Saved.FirstOrDefault(saved => saved.Id != new ClusterId(founder.Cluster).ToString())?.Id;
        }

        async Task RunAsync()
        {
            try
            {
                await reconciler.RunAsync(stop);
            }
            catch (Exception exception) when (!stop.IsCancellationRequested)
            {
                onFailure(exception);
            }
        }
    }

    /// <summary>Does not wait, because a directory may hang. May be called several times.</summary>
    public void Dispose() => stopping.Cancel();

    private static IBackupDisk[] BackupDisksOf(NodeSettings settings)
    {
        BackupDisk[] disks = settings.Backup is { } backup ? [new(backup.Directory, backup.IsOwnFolder), new(backup.CopyDirectory)] : [];
        return [.. disks.Where(disk => disk.Path.Length > 0)];
    }

    private static Task<T> OnOwnThread<T>(Func<Task<T>> work, CancellationToken stop) =>
        Task.Factory.StartNew(work, stop, TaskCreationOptions.LongRunning, TaskScheduler.Default).Unwrap();

    private Task<BackupFindings> SurveyAsync(IReadOnlyList<string> wanted, CancellationToken stop) =>
        OnOwnThread(() => backups.RunAsync(wanted, stop), stop);
}
