using Keva.Node.Backups.Moments;
using Keva.Node.Base.Text;
using Keva.Node.Recovery.Repairs;
using Keva.Node.Recovery.Unattended;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Hosting.Reconciling;

internal static partial class ReconcilerLog
{
    [LoggerMessage(3300, LogLevel.Warning, "This node stops for a moment, and {Step}")]
    public static partial void StepChosen(ILogger logger, RecoveryStep step);

    [LoggerMessage(3302, LogLevel.Information, "Registered the tokens of security.first-tokens")]
    public static partial void TokensRegistered(ILogger logger);

    [LoggerMessage(3304, LogLevel.Warning, "{Text} {Hint}")]
    public static partial void Waiting(ILogger logger, string text, string hint);

    /// <summary>Says where the group gets its keys, and what it loses.</summary>
    public static void Describe(ILogger logger, RepairPlan plan, string group)
    {
        var name = group.Length == 0 ? "the main group" : NameList.JoinSpaces([group]);
        var source = plan.Sources.First(one => one.Group == group);
        if (source.Backup is { Description: var backup } saved)
        {
            var revision = backup.Find(group)?.From?.Revision ?? backup.Revision;
            Restored(logger, name, saved.Place, new Moment(revision, saved.TimeOf(group)));
            foreach (var prefix in saved.LeftOut)
            {
                LeftOut(logger, prefix, name);
            }
        }
        else
        {
            Rebuilt(logger, name, source.Node);
        }

        foreach (var loss in plan.Losses.Where(loss => loss.Group == group))
        {
            Unused(logger, loss.Group, loss.Node);
        }
    }

    [LoggerMessage(
        3303, LogLevel.Warning, "The recovery takes {Group} from its best replica, on {Node}. Writes that never reached it are lost")]
    private static partial void Rebuilt(ILogger logger, string group, string? node);

    [LoggerMessage(3305, LogLevel.Warning, "The recovery takes {Group} from the backups of {Node}. Writes after {Moment} are lost")]
    private static partial void Restored(ILogger logger, string group, string node, Moment moment);

    [LoggerMessage(3306, LogLevel.Warning, "The backups leave out the keys under '{Prefix}', so {Group} has lost those that it had")]
    private static partial void LeftOut(ILogger logger, string prefix, string group);

    [LoggerMessage(
        3307, LogLevel.Warning, "The replica of '{Group}' on {Node} may have later writes, or lack keys that were moving")]
    private static partial void Unused(ILogger logger, string group, string node);
}
