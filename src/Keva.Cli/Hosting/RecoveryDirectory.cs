using System.Globalization;
using System.Text.Json;
using Keva.Cli.Commands.Backups;
using Keva.Cli.Commands.Cluster;
using Keva.Cli.Printing;
using Keva.Journal.Storage;
using Keva.Node.Backups.Moments;
using Keva.Node.Backups.Schedule;
using Keva.Node.Contracts;
using Keva.Node.Hosting;
using Keva.Node.Hosting.Settings;
using Keva.Node.Recovery.Offline;
using Keva.Node.Recovery.Unattended;

namespace Keva.Cli.Hosting;

/// <summary>
/// Takes the recovery step of a real node. The step is a file in the working directory until it is done. So if the process ends meanwhile,
/// the next start repeats the step, and no node runs on a half-changed directory.
/// </summary>
internal sealed class RecoveryDirectory(NodeSettings settings) : IRecoveryDirectory
{
    private const string StepName = "recovery-step";

    private readonly string path = Path.TrimEndingDirectorySeparator(Path.GetFullPath(settings.WorkingDirectory));

    private string StepFile => Path.Combine(path, StepName);

    private string ScratchFile => Path.Combine(path, BackupsOnDisk.ScratchName);

    /// <summary>Returns false if the node must not start.</summary>
    /// <param name="step">Null to look for an unfinished step.</param>
    public async Task<bool> TryPrepareAsync(RecoveryStep? step)
    {
        try
        {
            if (step is not null)
            {
                AtomicFile.Write(StepFile, JsonSerializer.SerializeToUtf8Bytes(step, RecoveryJson.Default.RecoveryStep));
            }

            if (File.Exists(StepFile))
            {
                var bytes = await File.ReadAllBytesAsync(StepFile);
                var stored = JsonSerializer.Deserialize(bytes, RecoveryJson.Default.RecoveryStep)
                    ?? throw new JsonException("the file has no step");
                await TakeAsync(stored);
            }

            return true;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or JsonException)
        {
            Terminal.Error($"the recovery in {path} has failed, and the next start tries again: {exception.Message}");
            return false;
        }
    }

    public IStoppedDirectory Open() => StoppedDirectory.Open(path);

    public Stream CreateScratchFile() => BackupsOnDisk.CreateScratchFile(path);

    public Task KeepBackupAsync(StoppedNode node) => SurvivorSteps.BackUpAsync(node);

    public async Task ReplaceAsync(ClusterRestore? restore)
    {
        var restored = path + ".restoring";
        if (Directory.Exists(restored))
        {
            Directory.Delete(restored, recursive: true);
        }

        if (restore is not null)
        {
            await restore.RunAsync(restored, progress: null, CancellationToken.None);
        }

        File.Delete(ScratchFile);
        bool hasData;
        using (var held = Open())
        {
            hasData = held.Identity.IsFormed;
        }

        var aside = string.Create(CultureInfo.InvariantCulture, $"{path}.before-{TimeProvider.System.GetUtcNow():yyyyMMdd'T'HHmmss'Z'}");
        Directory.Move(path, aside);
        if (restore is not null)
        {
            Directory.Move(restored, path);
        }

        DirectorySync.Flush(Path.GetDirectoryName(path)!);
        CarryBackupsOver(aside);
        if (hasData)
        {
            File.Delete(Path.Combine(aside, StepName));
            Terminal.Error($"the node's former directory is now {aside}");
        }
        else
        {
            Directory.Delete(aside, recursive: true);
        }
    }

    /// <summary>The backups stay with the node, as those in any other directory do. A later step may need them.</summary>
    private void CarryBackupsOver(string aside)
    {
        var backups = Path.Combine(aside, BackupSettings.OwnFolder);
        if (Directory.Exists(backups))
        {
            DirectorySync.Create(path, isPrivate: true);
            Directory.Move(backups, Path.Combine(path, BackupSettings.OwnFolder));
            DirectorySync.Flush(path);
        }
    }

    private async Task TakeAsync(RecoveryStep step)
    {
        var backups = new BackupSurvey(BackupsOnDisk.DisksOf(settings), long.MaxValue, CreateScratchFile);
        var run = new RecoveryRun(this, backups, settings.Identity, RandomId.Next, TimeProvider.System);
        try
        {
            var restored = await run.TakeAsync(step);
            if (restored is not null)
            {
                Report(restored, step.Action);
            }
        }
        catch (IOException)
        {
            // If the directory is unchanged, the nodes decide anew, so that the operator can choose another source.
            var usesBackups = step.Action is RecoveryAction.Restore or RecoveryAction.RestoreMain;
            if (usesBackups && !HasSuccessorId(step))
            {
                ForgetStep();
            }

            throw;
        }

        ForgetStep();
    }

    private bool HasSuccessorId(RecoveryStep step)
    {
        using var held = Open();
        return SuccessorId.Follows(new ClusterId(held.Identity.Cluster).ToString(), step.Cluster);
    }

    private static void Report(BuiltState state, RecoveryAction action)
    {
        var restored = state.Description;
        Terminal.Error($"restored {new Moment(restored.Revision, restored.TakenAt)} of the cluster {restored.ClusterId}");
        foreach (var warning in state.Warnings)
        {
            Terminal.Error($"warning: {warning}");
        }

        foreach (var prefix in restored.Without ?? [])
        {
            Terminal.Error($"warning: the backups lack {BackupGaps.DescribeLeftOut(prefix)}");
        }

        if (action == RecoveryAction.Restore)
        {
            foreach (var command in SpreadAdvice.CommandsFor(restored))
            {
                Terminal.Error($"warning: the keys are no longer spread. When all nodes have joined, run: {command}");
            }
        }
    }

    private void ForgetStep()
    {
        if (File.Exists(StepFile))
        {
            File.Delete(StepFile);
            DirectorySync.Flush(path);
        }
    }
}
