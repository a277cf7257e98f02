using Microsoft.Extensions.Logging;

namespace Keva.Node.Backups.Files;

/// <summary>The log lines about backups, events 3200 to 3299.</summary>
internal static partial class BackupLog
{
    [LoggerMessage(3200, LogLevel.Information, "Sent a backup at revision {Revision} (records: {Records})")]
    public static partial void Given(ILogger logger, long revision, long records);

    [LoggerMessage(3201, LogLevel.Warning, "The backup at revision {Revision} failed: {Problem}")]
    public static partial void NotRead(ILogger logger, long revision, string problem);

    [LoggerMessage(
        3202,
        LogLevel.Warning,
        "A backup failed: its client received less than 1 MiB a second for too long. "
        + "Write the backup to a machine near the node, and copy it from there")]
    public static partial void ClientTooSlow(ILogger logger);

    [LoggerMessage(3203, LogLevel.Information, "A repair has replaced the replica of '{Space}'. Its keys are now in the file {File}")]
    public static partial void ReplicaSetAside(ILogger logger, string space, string file);

    [LoggerMessage(
        3204, LogLevel.Warning, "The replaced replica of '{Space}' cannot be saved. The node keeps it, and will try again: {Problem}")]
    public static partial void ReplicaNotSetAside(ILogger logger, string space, string problem);

    [LoggerMessage(3220, LogLevel.Information, "Wrote the backup {File} at revision {Revision}")]
    public static partial void Written(ILogger logger, string file, long revision);

    [LoggerMessage(3221, LogLevel.Warning, "The saved changes end at revision {Revision}, until a new backup begins them again: {Problem}")]
    public static partial void ChainEnded(ILogger logger, long revision, string problem);
}
