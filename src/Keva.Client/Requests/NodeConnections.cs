using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Keva.Client.Access;
using Keva.Client.Requests.Blocking;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Keva.Client.Requests;

/// <summary>
/// Sends a request to a node, without failing over. Accepts an answer only if it has the HTTP header that identifies a Keva node.
/// </summary>
internal sealed class NodeConnections : IDisposable
{
    private const string NodeHeader = "Keva-Node";

    private static readonly MediaTypeHeaderValue Json = new("application/json");

    // A key may be "..", so the URL must not be normalised.
    private static readonly UriCreationOptions VerbatimUri = new() { DangerousDisablePathAndQueryCanonicalization = true };

    private readonly HttpMessageInvoker invoker;
    private readonly CancellationTokenSource ended = new();
    private readonly TokenSource token;
    private readonly bool isBlocking;
    private readonly Lazy<NodeConnections> blocking;

    public NodeConnections(ClientSettings settings, ILogger? logger = null, ClientRuntime? runtime = null)
    {
        logger ??= NullLogger.Instance;
        Runtime = runtime ?? ClientRuntime.System;
        var clock = Runtime.Clock;
        Seen = new SeenRevision(logger);
        token = new TokenSource(settings.Token, settings.TokenFile, clock, logger);
        Access = new AccessMonitor(token, clock, logger);
        invoker = new HttpMessageInvoker(settings.Handler ?? settings.CreateHandler(), disposeHandler: settings.Handler is null);
        blocking = new(() => settings.Handler is null ? new NodeConnections(this, new BlockingHandler(settings)) : this);
    }

    private NodeConnections(NodeConnections owner, BlockingHandler handler)
    {
        Runtime = owner.Runtime;
        Seen = owner.Seen;
        token = owner.token;
        Access = owner.Access;
        invoker = new HttpMessageInvoker(handler);
        blocking = new(this);
        isBlocking = true;
    }

    public ClientRuntime Runtime { get; }

    public SeenRevision Seen { get; }

    public AccessMonitor Access { get; }

    public ClusterIdPoll ClusterIdPoll { get; } = new();

    /// <summary>Cancelled when the connections are disposed of. Streams and long waits must end then.</summary>
    public CancellationToken Ended => ended.Token;

    /// <summary>
    /// Connections to the same nodes that use blocking I/O on the calling thread. They are disposed of together with this object.
    /// </summary>
    public NodeConnections Blocking => blocking.Value;

    public void Dispose()
    {
        if (blocking.IsValueCreated && blocking.Value != this)
        {
            blocking.Value.Dispose();
        }

        invoker.Dispose();
        ended.Cancel();
    }

    /// <summary>Sends the request and returns the answer as soon as the answer's headers have arrived.</summary>
    /// <param name="node">The node.</param>
    /// <param name="request">The request.</param>
    /// <param name="timeout">The time limit of the request, after which the caller cancels it.</param>
    /// <param name="cancellation">Cancels the request.</param>
    /// <exception cref="HttpRequestException">No Keva node answers at this address. <see cref="NodeFailure"/> says why.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<HttpResponseMessage> SendAsync(Uri node, NodeRequest request, TimeSpan timeout, CancellationToken cancellation)
    {
        ObjectDisposedException.ThrowIf(ended.IsCancellationRequested, typeof(KevaClient));
        var authorization = token.Header;
        using var message = ToMessage(node, request, authorization);
        var after = Seen.AddTo(message);
        if (isBlocking)
        {
            message.Options.Set(BlockingHandler.TimeLimit, timeout);
        }

        HttpResponseMessage response;
        try
        {
            response = await invoker.SendAsync(message, cancellation).ConfigureAwait(false);
        }
        catch (SocketException exception)
        {
            // SocketsHttpHandler does not wrap this exception if the server resets a connection right after accepting it. That happens when
            // a client connects to a node whose process is just being killed.
            throw new HttpRequestException(exception.Message, exception);
        }

        if (response.StatusCode == HttpStatusCode.Unauthorized && token.HasReplaced(authorization))
        {
            response.Dispose();
            return await SendAsync(node, request, timeout, cancellation).ConfigureAwait(false);
        }

        if (response.Headers.NonValidated.Contains(NodeHeader))
        {
            return await Seen.AcceptAsync(response, after, cancellation).ConfigureAwait(false)
                ? response
                : await SendAsync(node, request, timeout, cancellation).ConfigureAwait(false);
        }

        using (response)
        {
            // A node's web server refuses an overlong URL before Keva's own code sees it, so that answer lacks the header that identifies a
            // Keva node.
            throw response.StatusCode == HttpStatusCode.RequestUriTooLong
                ? new KevaException("key_too_large", $"The key is longer than {node} accepts.") { Status = (int)response.StatusCode }
                : new HttpRequestException(
                    HttpRequestError.InvalidResponse,
                    response.IsSuccessStatusCode ? "" : $"{(int)response.StatusCode} {response.ReasonPhrase}",
                    statusCode: response.StatusCode);
        }
    }

    /// <summary>Reads the rest of the answer.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public static async ValueTask<NodeAnswer> ReadAsync(HttpResponseMessage response, CancellationToken cancellation)
    {
        using var whole = response;
        var status = (int)response.StatusCode;
        var revision = response.Headers.NonValidated.TryGetValues("ETag", out var tag) ? RevisionOf(tag.ToString()) : 0;
        if (response.StatusCode is HttpStatusCode.NoContent or HttpStatusCode.NotModified)
        {
            return new NodeAnswer(status, revision, default);
        }

        if (response.Content.Headers.ContentLength is not { } length)
        {
            return new NodeAnswer(status, revision, await response.Content.ReadAsByteArrayAsync(cancellation).ConfigureAwait(false));
        }

        var body = GC.AllocateUninitializedArray<byte>(checked((int)length));
        var stream = await response.Content.ReadAsStreamAsync(cancellation).ConfigureAwait(false);
        await stream.ReadExactlyAsync(body, cancellation).ConfigureAwait(false);
        return new NodeAnswer(status, revision, body);
    }

    private static long RevisionOf(ReadOnlySpan<char> tag) =>
        long.TryParse(tag.Trim('"'), NumberStyles.None, CultureInfo.InvariantCulture, out var revision) ? revision : 0;

    private static string Quoted(long revision) => string.Create(CultureInfo.InvariantCulture, $"\"{revision}\"");

    private static HttpRequestMessage ToMessage(Uri node, NodeRequest request, string? authorization)
    {
        var message = new HttpRequestMessage(request.Method, new Uri(node.OriginalString + request.Path, VerbatimUri));
        var headers = message.Headers;
        if (authorization is not null)
        {
            headers.TryAddWithoutValidation("Authorization", authorization);
        }

        DistributedContextPropagator.Current.Inject(
            Activity.Current,
            headers,
            static (carrier, name, value) => ((HttpRequestHeaders)carrier!).TryAddWithoutValidation(name, value));
        if (request.IfRevision is { } wanted)
        {
            headers.TryAddWithoutValidation("If-Match", Quoted(wanted));
        }

        if (request.KnownRevision is { } known)
        {
            headers.TryAddWithoutValidation("If-None-Match", Quoted(known));
        }

        if (request.FollowsAllGroups)
        {
            headers.TryAddWithoutValidation("Keva-Groups", "all");
        }

        if (request.BatchSize > 0)
        {
            headers.TryAddWithoutValidation("Keva-Batch", "true");
        }

        if (request.StaysInQueue)
        {
            headers.TryAddWithoutValidation("Keva-Lock-Place", "keep");
            headers.TryAddWithoutValidation("Keva-Lock-Holder", request.LockHolder);
        }

        if (request.Idempotency is { } number)
        {
            headers.TryAddWithoutValidation("Idempotency-Key", number.Key);
            if (number.Answered is { } answered)
            {
                headers.TryAddWithoutValidation("Idempotency-Answered", answered);
            }
        }

        message.Content = request.Body is { } body
            ? new ReadOnlyMemoryContent(body) { Headers = { ContentType = request.IsJson ? Json : null } }
            : request.Upload?.Invoke();
        return message;
    }
}
