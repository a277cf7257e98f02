using Microsoft.Extensions.Logging;

namespace Keva.Etcd.Transport;

/// <summary>The log lines of the port for etcd's clients.</summary>
internal static partial class EtcdLog
{
    [LoggerMessage(3300, LogLevel.Information, "Listening for etcd's clients at {Url}")]
    public static partial void Listening(ILogger logger, string url);

    [LoggerMessage(3301, LogLevel.Warning, "This node cannot serve etcd's clients yet: {Reason}")]
    public static partial void NotOpen(ILogger logger, string reason);

    [LoggerMessage(3302, LogLevel.Error, "The call {Method} failed")]
    public static partial void CallFailed(ILogger logger, Exception exception, string? method);
}
