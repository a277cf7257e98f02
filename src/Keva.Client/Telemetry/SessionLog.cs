using Microsoft.Extensions.Logging;

namespace Keva.Client.Telemetry;

/// <summary>Logs when a session cannot be renewed, and when a session is lost together with its locks.</summary>
internal sealed partial class SessionLog(ILogger logger)
{
    [LoggerMessage(
        10, LogLevel.Warning, "A session or lock cannot be renewed now. Without a renewal it is lost in {Left}. The reason: {Reason}")]
    public partial void LogTrouble(TimeSpan left, string reason);

    [LoggerMessage(11, LogLevel.Warning, "A session or lock was lost: another process may have the lock.")]
    public partial void LogLost();
}
