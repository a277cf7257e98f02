using Microsoft.Extensions.Logging;

namespace Keva.Node.Hosting.Reconciling;

internal static partial class ReconcilerLog
{
    [LoggerMessage(3304, LogLevel.Warning, "{Text} {Hint}")]
    public static partial void Waiting(ILogger logger, string text, string hint);
}
