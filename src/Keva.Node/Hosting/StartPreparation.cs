using Keva.Node.Backups.Transfer;
using Keva.Node.Recovery.Executor;
using Keva.Node.Recovery.Repairs;
using Keva.Node.Recovery.Unattended;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Hosting;

/// <summary>What a host does at each start, before it opens the working directory and the other <see cref="NodePorts"/>.</summary>
internal static class StartPreparation
{
    /// <summary>Finishes the step of a recovery that is pending in the directory. Returns that step; null if there was none.</summary>
    /// <param name="backups">The node's backup directories. Reading them may block.</param>
    /// <exception cref="IOException">The node must not start.</exception>
    public static Task<RepairStep.InDirectory?> RunAsync(
        NodeDirectory node,
        IRepairDirectory directory,
        IReadOnlyList<IBackupDisk> backups,
        Func<ulong> newId,
        TimeProvider clock,
        ILogger logger)
    {
        // The node has checked that the data fits into its memory before it chose the step.
        var survey = new BackupSurvey(backups, long.MaxValue, directory.CreateScratchFile);
        return new PendingStep(node, directory, survey, newId, clock, logger).FinishAsync();
    }
}
