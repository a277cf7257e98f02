using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Keva.Client.Requests;

/// <summary>Says why a node has not answered a request.</summary>
internal static class NodeFailure
{
    private const int Unavailable = 503;
    private const int OutcomeUnknown = 504;

    /// <param name="node">The node.</param>
    /// <param name="exception">The exception that ended the attempt.</param>
    /// <param name="timeout">How long the node had for its answer.</param>
    public static KevaException ToException(Uri node, Exception exception, TimeSpan timeout) =>
        new(KevaException.NoAnswer, Describe(node, exception, timeout), exception);

    /// <summary>Whether the request may have changed something, although no answer came.</summary>
    public static bool MayHaveTakenEffect(NodeRequest request, KevaException failure) =>
        request.Method != HttpMethod.Get && failure.Code == KevaException.NoAnswer && !IsUnsent(failure.InnerException);

    /// <summary>Whether another node may do better, and cannot execute the request a second time.</summary>
    public static bool IsSafeElsewhere(NodeRequest request, KevaException failure) => request.Upload is null
        && (failure.Status == Unavailable || IsUnsent(failure.InnerException)
            || (request.IsRepeatable && failure.Status is 0 or OutcomeUnknown));

    /// <summary>Returns the failure that is most informative, when several attempts have failed.</summary>
    /// <param name="earlier">The failure of an earlier attempt; null if there was none.</param>
    /// <param name="latest">The failure of the latest attempt.</param>
    /// <param name="isWrite">Whether the request changes something.</param>
    public static KevaException MoreInformative(KevaException? earlier, KevaException latest, bool isWrite) =>
        earlier is not null && WeightOf(earlier, isWrite) > WeightOf(latest, isWrite) ? earlier : latest;

    /// <summary>
    /// A refusal is more informative than no answer. But a failure that leaves the outcome of a write unknown ranks highest: the caller
    /// must learn that the write may have happened, even if other nodes refused it.
    /// </summary>
    private static int WeightOf(KevaException failure, bool isWrite) => failure switch
    {
        _ when IsUnsent(failure.InnerException) => 1,
        { Status: 0 or OutcomeUnknown } when isWrite => 3,
        { Status: > 0 } => 2,
        { InnerException: OperationCanceledException } => 0,
        _ => 1,
    };

    /// <summary>Whether it is certain that the request never reached a node.</summary>
    private static bool IsUnsent(Exception? cause) => cause switch
    {
        // A reverse proxy also answers like this if the node has taken the request, and has then died or hung.
        HttpRequestException { StatusCode: HttpStatusCode.BadGateway or HttpStatusCode.GatewayTimeout } => false,
        HttpRequestException { HttpRequestError: var error } => error is HttpRequestError.ConnectionError
            or HttpRequestError.NameResolutionError or HttpRequestError.SecureConnectionError or HttpRequestError.InvalidResponse,
        _ => cause is OperationCanceledException { InnerException: TimeoutException },
    };

    private static string Describe(Uri node, Exception exception, TimeSpan timeout) => exception switch
    {
        OperationCanceledException { InnerException: TimeoutException } => $"No node answers at {node} (it takes no connection).",
        OperationCanceledException =>
            string.Create(CultureInfo.InvariantCulture, $"The node at {node} did not answer within {timeout.TotalSeconds:0.#} s."),
        HttpRequestException { HttpRequestError: HttpRequestError.InvalidResponse, Message: "" } =>
            $"The server at {node} is not a Keva node.",
        HttpRequestException { HttpRequestError: HttpRequestError.InvalidResponse } =>
            $"The server at {node} is not a Keva node ({exception.Message}).",
        HttpRequestException { InnerException: UntrustedCertificateException untrusted } =>
            $"The certificate at {node} is not trusted: {untrusted.Message}.",
        HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError } =>
            $"The server at {node} does not speak HTTPS ({exception.InnerException?.Message ?? exception.Message}); "
            + "if the node has no certificate, write its address with http://.",
        HttpRequestException { InnerException: SocketException socket } => $"No node answers at {node} ({socket.Message}).",
        _ => $"No node answers at {node} ({exception.GetBaseException().Message.TrimEnd('.')}).",
    };
}
