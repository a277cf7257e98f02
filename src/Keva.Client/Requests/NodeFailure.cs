using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Keva.Api;

namespace Keva.Client.Requests;

/// <summary>Why one attempt has failed, and what the node may have done with the request.</summary>
/// <param name="Duration">How long the attempt took.</param>
internal sealed record NodeFailure(KevaException Error, TimeSpan Duration)
{
    private const int Internal = 500;
    private const int Unavailable = 503;
    private const int OutcomeUnknown = 504;

    /// <summary>Whether it is certain that the request never reached a node of the cluster.</summary>
    public bool IsUnsent => Error.InnerException switch
    {
        // A proxy may answer with any of these statuses, even 503, if the node has taken the request, and has then died or hung.
        HttpRequestException { StatusCode: >= HttpStatusCode.InternalServerError } => false,
        HttpRequestException { HttpRequestError: var error } => error is HttpRequestError.ConnectionError
            or HttpRequestError.NameResolutionError or HttpRequestError.SecureConnectionError or HttpRequestError.InvalidResponse,
        var cause => cause is OperationCanceledException { InnerException: TimeoutException },
    };

    /// <summary>Whether a node may have executed the request, or may still execute it.</summary>
    public bool MayHaveActed => (Error.Status is 0 or Internal or OutcomeUnknown) && !IsUnsent;

    /// <summary>Whether the node has refused the request, or the client has refused the node's certificate.</summary>
    public bool IsRefusal => (Error.Status > 0 && !MayHaveActed) || Error.GetBaseException() is UntrustedCertificateException;

    public bool IsTimeout => Error.InnerException is OperationCanceledException && !IsUnsent;

    public bool IsUnavailable => Error.Status == Unavailable;

    /// <inheritdoc cref="ErrorReasons.Overloaded"/>
    public bool IsOverload => Error.Reason == ErrorReasons.Overloaded;

    /// <summary>Whether the node that has refused names another node as the leader of the request's keys.</summary>
    public bool IsFromFollower { get; init; }

    /// <summary>Whether the cluster would refuse further writes, too, however many the client sent.</summary>
    public bool IsForLackOfCapacity => IsOverload || Error.Code == "disk_full";

    /// <summary>How long the address wants no further attempt; null if it has not said so.</summary>
    public TimeSpan? WantedWait { get; init; }

    /// <summary>How much the failure tells the caller.</summary>
    private int Weight => this switch
    {
        { Error.Status: > 0 } => 3,
        { IsRefusal: true } => 2,
        { IsTimeout: false } => 1,
        _ => 0,
    };

    /// <summary>Describes an attempt that has ended with an exception instead of an answer.</summary>
    public static NodeFailure Of(NodeEndpoint node, Exception exception, TimeSpan duration) =>
        new(new KevaException(KevaException.NoAnswer, Describe(node, exception, duration), exception), duration)
        {
            WantedWait = RetryAfter.AttachedTo(exception),
        };

    /// <summary>Whether a request in the background must expect this exception.</summary>
    public static bool IsOrdinary(Exception exception) =>
        exception is HttpRequestException or IOException or OperationCanceledException or KevaException or ObjectDisposedException;

    /// <summary>Whether another node may do better, and cannot execute the request a second time.</summary>
    public bool IsSafeElsewhere(NodeRequest request)
    {
        if (request.Upload is not null)
        {
            return false;
        }

        if (IsUnavailable || IsUnsent)
        {
            return true;
        }

        return request.IsRepeatable && Error.Status is 0 or OutcomeUnknown;
    }

    /// <summary>Returns the more informative failure. Of two timeouts, that is the longer one.</summary>
    public NodeFailure OrBetter(NodeFailure? earlier)
    {
        if (earlier is null)
        {
            return this;
        }

        var isEarlierBetter = earlier.Weight > Weight || (IsTimeout && earlier.Duration > Duration);
        return isEarlierBetter ? earlier : this;
    }

    private static string Describe(NodeEndpoint node, Exception exception, TimeSpan timeout) => exception switch
    {
        OperationCanceledException { InnerException: TimeoutException } => $"No node answers at {node} (it takes no connection).",
        OperationCanceledException when timeout.TotalSeconds < 0.1 =>
            string.Create(CultureInfo.InvariantCulture, $"The node at {node} did not answer within {timeout.TotalMilliseconds:0} ms."),
        OperationCanceledException =>
            string.Create(CultureInfo.InvariantCulture, $"The node at {node} did not answer within {timeout.TotalSeconds:0.#} s."),
        HttpRequestException { StatusCode: HttpStatusCode.TooManyRequests } =>
            $"A proxy at {node} limits the rate of requests, and has refused this one ({exception.Message}).",
        HttpRequestException { HttpRequestError: HttpRequestError.InvalidResponse, Message: "" } =>
            $"The server at {node} is not a Keva node.",
        HttpRequestException { HttpRequestError: HttpRequestError.InvalidResponse } =>
            $"The server at {node} is not a Keva node ({exception.Message}).",
        HttpRequestException when exception.GetBaseException() is UntrustedCertificateException untrusted =>
            $"The certificate at {node} is not trusted: {untrusted.Message}.",
        HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError } =>
            $"The server at {node} does not speak HTTPS ({exception.InnerException?.Message ?? exception.Message}); "
            + "if the node has no certificate, write its address with http://.",
        HttpRequestException { InnerException: SocketException socket } => $"No node answers at {node} ({socket.Message}).",
        _ => $"No node answers at {node} ({exception.GetBaseException().Message.TrimEnd('.')}).",
    };
}
