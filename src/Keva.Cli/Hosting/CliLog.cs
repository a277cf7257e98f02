using Microsoft.Extensions.Logging;

namespace Keva.Cli.Hosting;

/// <summary>
/// The messages that the program adds to the log of the node that it runs. Their event ids do not change between releases.
/// </summary>
internal static partial class CliLog
{
    [LoggerMessage(4000, LogLevel.Information, "Not ready yet: {Reason}")]
    public static partial void NotReadyYet(ILogger logger, string reason);

    [LoggerMessage(4001, LogLevel.Information, "Ready after {Seconds:0.0} s: {Leader} leads, the log is applied up to entry {Applied}")]
    public static partial void Ready(ILogger logger, double seconds, string leader, long applied);

    [LoggerMessage(
        4002,
        LogLevel.Information,
        "SIGHUP has no effect: a node reads its settings only when it starts, and has no log file to reopen. SIGTERM stops this node")]
    public static partial void HungUp(ILogger logger);

    [LoggerMessage(4003, LogLevel.Warning, "systemd may keep waiting for this node, because NOTIFY_SOCKET ({Address}) fails: {Reason}")]
    public static partial void StartNotReported(ILogger logger, string address, string reason);
}
