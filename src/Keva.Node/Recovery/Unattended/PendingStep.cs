using Keva.Node.Backups.Files;
using Keva.Node.Contracts;
using Keva.Node.Recovery.Executor;
using Keva.Node.Recovery.Repairs;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Recovery.Unattended;

/// <summary>
/// Takes the step for which a node has stopped. The step is a file in the working directory until it is done. So if the process ends
/// meanwhile, the next start repeats the step, and no node runs on a half-changed directory.
/// </summary>
internal sealed class PendingStep(
    NodeDirectory node, IRepairDirectory directory, BackupSurvey backups, Func<ulong> newId, TimeProvider clock, ILogger logger)
{
    private BuiltState? restored;

    /// <summary>Call this before each start of the node. Returns the step that it has finished; null if there was none.</summary>
    /// <exception cref="IOException">The node must not start.</exception>
    public async Task<RepairStep.InDirectory?> FinishAsync()
    {
        try
        {
            var formerData = directory.FinishReplacement();
            if (formerData is not null)
            {
                RecoveryLog.FormerDataKept(logger, formerData);
            }

            if (directory.ReadStep() is not { } file)
            {
                return null;
            }

            var step = StepFile.Decode(file, node);
            await TakeAsync(step);
            return step;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new IOException(
                $"the recovery in {node.Path} has failed, and the next start tries again: {exception.Message}", exception);
        }
    }

    private async Task TakeAsync(RepairStep.InDirectory step)
    {
        DirectoryOutcome outcome;
        try
        {
            using var executor = new RepairExecutor(RepairMode.Unattended, BuildBackupAsync, newId, clock);
            outcome = await executor.TakeAsync(step, directory);
        }
        catch (IOException)
        {
            // If the node has founded nothing, the nodes decide anew, so that the operator can choose another source.
            if (step is RepairStep.Found founding && !HasSuccessorOf(founding.Lost))
            {
                directory.DeleteStep();
            }

            throw;
        }

        directory.DeleteStep();
        if (restored is not null)
        {
            RecoveryLog.DescribeRestore(logger, restored, hasAllKeys: step is RepairStep.RestoreAll);
        }

        if (outcome.FormerData is { } path)
        {
            RecoveryLog.FormerDataKept(logger, path);
        }
    }

    private bool HasSuccessorOf(string lost)
    {
        using var held = directory.Open();
        return SuccessorId.Follows(new ClusterId(held.Identity.Cluster).ToString(), lost);
    }

    private async Task<Stream> BuildBackupAsync(BackupName name)
    {
        var file = directory.CreateScratchFile();
        try
        {
            (restored, _) = await backups.BuildAsync([name.ClusterId], file, CancellationToken.None);
            return restored is not null ? file : throw new BackupException($"the backups of the cluster {name.ClusterId} are gone");
        }
        catch
        {
            await file.DisposeAsync();
            throw;
        }
    }
}
