using Microsoft.Extensions.Logging;

namespace Keva.Client.Telemetry;

/// <summary>Logs when a session cannot be renewed, and when a session is lost together with its locks.</summary>
internal sealed partial class SessionLog(ILogger logger)
{
    /// <summary>The client's logger.</summary>
    public ILogger Logger => logger;

    /// <param name="lockName">The lock that the session holds; null for none.</param>
    public void OnTrouble(string? lockName, TimeSpan left, string reason) => LogTrouble(SubjectOf(lockName), left, reason);

    public void OnLost(string? lockName) =>
        LogLost(SubjectOf(lockName), lockName is null ? "its keys may be gone" : "another process may have the lock");

    // A session's id is a secret.
    private static string SubjectOf(string? lockName) => lockName is null ? "A session" : $"The lock '{lockName}'";

    [LoggerMessage(10, LogLevel.Warning, "{Subject} cannot be renewed now. Without a renewal it is lost in {Left}. The reason: {Reason}")]
    private partial void LogTrouble(string subject, TimeSpan left, string reason);

    [LoggerMessage(11, LogLevel.Warning, "{Subject} was lost: {Consequence}.")]
    private partial void LogLost(string subject, string consequence);
}
