using Keva.Node.Recovery.Unattended;
using Keva.Serf;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Service.Reconciling;

internal static partial class ReconcilerLog
{
    [LoggerMessage(3300, LogLevel.Warning, "This node stops for a moment, and {Step}")]
    public static partial void StepChosen(ILogger logger, RecoveryStep step);

    [LoggerMessage(3301, LogLevel.Information, "Removed {Member}, because the desired state has members = {Members}")]
    public static partial void Removed(ILogger logger, string? member, int members);

    [LoggerMessage(3302, LogLevel.Information, "Registered the tokens of security.first-tokens")]
    public static partial void TokensRegistered(ILogger logger);

    [LoggerMessage(3303, LogLevel.Warning, "Rebuilt '{Group}' from its best replica, which may lack the last writes before the loss")]
    public static partial void Rebuilt(ILogger logger, string group);

    [LoggerMessage(3304, LogLevel.Warning, "{Text}")]
    public static partial void Waiting(ILogger logger, string text);
}
