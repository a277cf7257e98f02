using Keva.Node.Backups.Moments;
using Keva.Node.Base.Text;
using Keva.Node.Recovery.Repairs;
using Keva.Node.Recovery.Restores;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Recovery.Unattended;

internal static partial class RecoveryLog
{
    [LoggerMessage(3300, LogLevel.Warning, "This node stops for a moment, and {Step}")]
    public static partial void StepChosen(ILogger logger, string step);

    [LoggerMessage(3320, LogLevel.Warning, "The node's data from before the recovery is now in {Path}")]
    public static partial void FormerDataKept(ILogger logger, string path);

    /// <summary>Says where the group gets its keys, and what it loses.</summary>
    public static void DescribeSource(ILogger logger, RepairPlan plan, string group)
    {
        var name = group.Length == 0 ? "the main group" : NameList.JoinSpaces([group]);
        var source = plan.Sources.First(one => one.Group == group);
        if (source.Backup is { Description: var backup } saved)
        {
            var revision = backup.Find(group)?.From?.Revision ?? backup.Revision;
            FromBackups(logger, name, saved.Place, new Moment(revision, saved.TimeOf(group)));
            foreach (var prefix in saved.LeftOut)
            {
                LeftOut(logger, prefix, name);
            }
        }
        else
        {
            FromReplica(logger, name, source.Node);
        }

        foreach (var loss in plan.Losses.Where(loss => loss.Group == group))
        {
            Unused(logger, loss.Group, loss.Node);
        }
    }

    /// <param name="hasAllKeys">Whether this node has got the keys of all groups, and not only those of the main group.</param>
    public static void DescribeRestore(ILogger logger, BuiltState state, bool hasAllKeys)
    {
        var backup = state.Description;
        Restored(logger, new Moment(backup.Revision, backup.TakenAt), backup.ClusterId);
        foreach (var warning in state.Warnings)
        {
            RestoreDoubtful(logger, warning);
        }

        foreach (var prefix in backup.Without ?? [])
        {
            LeftOut(logger, prefix, hasAllKeys ? "the cluster" : "the main group");
        }

        foreach (var command in hasAllKeys ? SpreadAdvice.CommandsFor(backup) : [])
        {
            NoLongerSpread(logger, command);
        }
    }

    [LoggerMessage(
        3303, LogLevel.Warning, "The recovery takes {Group} from its best replica, on {Node}. Writes that never reached it are lost")]
    private static partial void FromReplica(ILogger logger, string group, string? node);

    [LoggerMessage(3305, LogLevel.Warning, "The recovery takes {Group} from the backups of {Node}. Writes after {Moment} are lost")]
    private static partial void FromBackups(ILogger logger, string group, string node, Moment moment);

    [LoggerMessage(3306, LogLevel.Warning, "The backups leave out the keys under '{Prefix}', so {Group} has lost those that it had")]
    private static partial void LeftOut(ILogger logger, string prefix, string group);

    [LoggerMessage(
        3307, LogLevel.Warning, "The replica of '{Group}' on {Node} may have later writes, or lack keys that were moving")]
    private static partial void Unused(ILogger logger, string group, string node);

    [LoggerMessage(3321, LogLevel.Warning, "The recovery has restored {Moment} of the cluster {Cluster}")]
    private static partial void Restored(ILogger logger, Moment moment, string cluster);

    [LoggerMessage(3322, LogLevel.Warning, "The restored state may not be the newest: {Reason}")]
    private static partial void RestoreDoubtful(ILogger logger, string reason);

    [LoggerMessage(3323, LogLevel.Warning, "The keys are no longer spread. When all nodes have joined, run: {Command}")]
    private static partial void NoLongerSpread(ILogger logger, string command);
}
