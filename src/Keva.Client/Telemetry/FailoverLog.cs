using Microsoft.Extensions.Logging;

namespace Keva.Client.Telemetry;

/// <summary>
/// Logs when the node that serves the client stops answering, and logs which node takes over. Each such change is logged once, no matter
/// how many requests notice the change.
/// </summary>
internal sealed partial class FailoverLog(ILogger logger)
{
    private const int ServiceUnavailable = 503;

    /// <summary>A placeholder for the serving node. It is used until the client has sent its first request.</summary>
    private static readonly Uri Unknown = new("keva:unknown");

    private Uri? serving = Unknown;

    public void OnAnswer(Uri node)
    {
        if (!ReferenceEquals(Volatile.Read(ref serving), node) && !ReferenceEquals(Interlocked.Exchange(ref serving, node), node))
        {
            LogFound(node);
        }
    }

    public void OnFailure(Uri node, KevaException reason)
    {
        // Only a missing answer or a 503 means that the node is lost. Other errors, such as "busy", concern a single request.
        if (reason.Status is 0 or ServiceUnavailable && (TryClearServing(node) || TryClearServing(Unknown)))
        {
            LogLost(node, reason.Message);
        }
    }

    /// <summary>Returns whether this node was the serving node. If so, also records that the client now has no serving node.</summary>
    private bool TryClearServing(Uri node) => ReferenceEquals(Interlocked.CompareExchange(ref serving, null, node), node);

    [LoggerMessage(1, LogLevel.Information, "The node at {Node} serves this client.")]
    private partial void LogFound(Uri node);

    [LoggerMessage(
        2,
        LogLevel.Warning,
        "The node at {Node} does not serve this client any more, and the client tries the others. The reason: {Reason}")]
    private partial void LogLost(Uri node, string reason);
}
