using System.Net;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Services.Access;

/// <summary>Logs who used which right. The event ids range from 3100 to 3199. No log line contains a secret.</summary>
internal static partial class AccessLog
{
    [LoggerMessage(3100, LogLevel.Information, "Token '{Name}' was created with the rights {Rights}, by {Creator}")]
    public static partial void Created(ILogger logger, string name, string rights, string creator);

    [LoggerMessage(3101, LogLevel.Information, "Token '{Name}' was revoked by {Revoker}")]
    public static partial void Revoked(ILogger logger, string name, string revoker);

    [LoggerMessage(3102, LogLevel.Information, "{Method} {Path} by {Token}")]
    public static partial void Commanded(ILogger logger, string method, string path, string token);

    [LoggerMessage(3104, LogLevel.Information, "Rights of requests without a token from now on: {Rights}; set by {Setter}")]
    public static partial void AnonymousRightsSet(ILogger logger, string rights, string setter);

    [LoggerMessage(3105, LogLevel.Information, "The holder of the lock '{Name}' with the fence {Fence} was revoked by {Revoker}")]
    public static partial void HolderRevoked(ILogger logger, string name, long fence, string revoker);

    [LoggerMessage(3106, LogLevel.Information, "{Method} {Route} from {Address} was refused: {Reason}. This is logged once a minute")]
    public static partial void Refused(ILogger logger, string method, string route, IPAddress address, string reason);

    [LoggerMessage(3120, LogLevel.Information, "{Count} {Noun} {Range} {Verb} deleted by {Token}, at revision {Revision}")]
    public static partial void KeysDeleted(ILogger logger, long count, string noun, string range, string verb, string token, long revision);

    [LoggerMessage(3121, LogLevel.Information, "Keys {Range} may have been deleted by {Token}: the outcome is unknown")]
    public static partial void KeysPerhapsDeleted(ILogger logger, string range, string token);

    [LoggerMessage(3103, LogLevel.Warning, "The first token cannot be created on this node until the node restarts: {Problem}")]
    public static partial void NoBootstrap(ILogger logger, string problem);

    [LoggerMessage(
        3110,
        LogLevel.Warning,
        "{File} was not saved. After a restart, the node may apply older tokens until it hears from the cluster: {Problem}")]
    public static partial void MarkNotSaved(ILogger logger, string file, string problem);
}
