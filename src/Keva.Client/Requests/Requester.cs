using System.Net;
using System.Runtime.CompilerServices;
using Keva.Api;
using Keva.Client.Access;
using Keva.Client.Json;
using Keva.Client.Routing;
using Keva.Client.Telemetry;
using Microsoft.Extensions.Logging.Abstractions;

namespace Keva.Client.Requests;

/// <summary>Sends a request to one node after the other, until one answers or the request times out.</summary>
/// <param name="nodes">The nodes.</param>
/// <param name="connections">Sends the requests.</param>
/// <param name="idempotencyKeys">Creates the idempotency keys for writes.</param>
/// <param name="timeout">The time in which a request must be answered.</param>
/// <param name="clock">Measures the time.</param>
/// <param name="members">Finds more nodes; null if only the given ones may be used.</param>
internal sealed class Requester(
    NodeRing nodes, NodeConnections connections, IdempotencyKeySource idempotencyKeys, TimeSpan timeout, TimeProvider clock,
    MemberDiscovery? members = null)
{
    // The time limit of the first attempt is long enough for an election, which takes about a second. A node that accepts a connection but
    // does not answer may be dead, or only busy with a large value. In case the node is only busy, later attempts get longer time limits.
    private static readonly TimeSpan MaxFirstTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan MaxTimeout = TimeSpan.FromMinutes(1);

    /// <summary>
    /// A node that does not answer is logged as unavailable only if the attempt has waited at least this long. The reason is that a caller
    /// with a short timeout, such as a cache, may give up on a node that is only busy.
    /// </summary>
    private static readonly TimeSpan MinTimeoutForFailover = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MinBackoff = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromMilliseconds(500);
    private const int MaxDoublings = 10;
    private const int TooManyRequests = 429;

    private const string StoreFull = "store_full";

    /// <summary>The error for a write that has the same idempotency key as an earlier write, but a different body.</summary>
    private const string IdempotencyKeyReused = "idempotency_key_reused";

    private static readonly Action<object?> Cancel = static timer => ((CancellationTokenSource)timer!).Cancel();

    private readonly AttemptTimerPool timers = new(clock);
    private readonly Requester? background;

    // The first attempt gets only a part of the timeout, so that there is time left to ask another node.
    private readonly TimeSpan firstTimeout = timeout / 3 < MaxFirstTimeout ? timeout / 3 : MaxFirstTimeout;

    public ClientRuntime Runtime => connections.Runtime;

    public TimeProvider Clock => clock;

    public SeenRevision Seen => connections.Seen;

    public AccessMonitor Access => connections.Access;

    /// <summary>The cluster's id, as of the last search for members; null if it is unknown.</summary>
    public string? KnownClusterId => members?.ClusterId;

    /// <summary>Cancelled when the client is disposed of.</summary>
    public CancellationToken Ended => connections.Ended;

    /// <summary>
    /// Whether to ask each node only once, allowing each node the whole timeout. Interactive commands use this, so that the user learns at
    /// once if an address is wrong.
    /// </summary>
    public bool AsksOnce { get; init; }

    /// <summary>
    /// With <see cref="AsksOnce"/>: whether a request goes to another node only if the current node cannot serve, the other node is ready,
    /// and the request cannot be executed twice.
    /// </summary>
    public bool MovesOnlyToReadyNodes { get; init; }

    public ReadinessProbes Probes { get; private init; } = new(nodes, connections, clock, members);

    /// <summary>
    /// A requester that does its work on the calling thread, for callers that cannot await. Its methods return tasks that are already
    /// complete.
    /// </summary>
    public Requester OnCallingThread =>
        IsOnCallingThread
            ? this
            : new(nodes, connections.Blocking, idempotencyKeys, timeout, clock, members)
            {
                AsksOnce = AsksOnce,
                Background = this,
                Probes = Probes,
                Log = Log,
                Leaders = Leaders,
            };

    /// <summary>Whether this requester does its work on the calling thread.</summary>
    public bool IsOnCallingThread => background is not null;

    /// <summary>Finds the leaders of spaces and parts; null if only the given nodes may be used.</summary>
    public LeaderDiscovery? Leaders { get; init; }

    /// <summary>Logs lost sessions.</summary>
    public SessionLog Log { get; init; } = new(NullLogger.Instance);

    /// <summary>
    /// The requester for work that continues after a call has returned, such as the renewal of a session. It never does its work on the
    /// calling thread.
    /// </summary>
    public Requester Background
    {
        get => background ?? this;
        private init => background = value;
    }

    /// <summary>Returns a requester that uses only these nodes.</summary>
    public Requester ForNodes(IReadOnlyList<Uri> some) =>
        background?.ForNodes(some).OnCallingThread
        ?? new(new NodeRing(some), connections, idempotencyKeys, timeout, clock) { AsksOnce = AsksOnce, Log = Log };

    /// <summary>Returns a requester that asks the same nodes, but has a different timeout.</summary>
    public Requester ForNodes(TimeSpan time) =>
        background?.ForNodes(time).OnCallingThread
        ?? new(nodes, connections, idempotencyKeys, time, clock, members)
        {
            AsksOnce = AsksOnce,
            MovesOnlyToReadyNodes = MovesOnlyToReadyNodes,
            Probes = Probes,
            Log = Log,
            Leaders = Leaders,
        };

    /// <summary>Switches to another node for the following requests.</summary>
    public void FailOver() => nodes.FailOver(nodes.Current);

    /// <summary>Sends a request and returns the whole answer.</summary>
    /// <param name="request">The request.</param>
    /// <param name="cancellation">Cancels the request.</param>
    /// <param name="expected">
    /// An HTTP error status, such as 404, that is returned to the caller instead of being thrown; 0 for none.
    /// </param>
    /// <exception cref="KevaException">The request was refused, or not answered in time.</exception>
    public ValueTask<NodeAnswer> AskAsync(NodeRequest request, CancellationToken cancellation, int expected = 0) =>
        SendAsync(request, expected, static (_, response, cancellation) => NodeConnections.ReadAsync(response, cancellation), cancellation);

    /// <summary>
    /// Sends a request whose answer is streamed. This method never does its work on the calling thread. The caller must read the answer and
    /// dispose of it.
    /// </summary>
    /// <exception cref="KevaException">The request was refused, or not answered in time.</exception>
    public async ValueTask<HttpResponseMessage> OpenAsync(NodeRequest request, CancellationToken cancellation) =>
        (await OpenStreamAsync(request, cancellation).ConfigureAwait(false)).Response;

    /// <summary>Does the same as <see cref="OpenAsync"/>, and also returns the node that has answered.</summary>
    /// <exception cref="KevaException">The request was refused, or not answered in time.</exception>
    public ValueTask<(Uri Node, HttpResponseMessage Response)> OpenStreamAsync(NodeRequest request, CancellationToken cancellation) =>
        Background.SendAsync(
            request, expected: 0, static (node, response, _) => new ValueTask<(Uri, HttpResponseMessage)>((node, response)), cancellation);

    /// <summary>Returns a node that can serve requests. The current node is tried first.</summary>
    /// <exception cref="KevaException">No node can serve requests.</exception>
    public async ValueTask<Uri> FindNodeAsync(CancellationToken cancellation)
    {
        // This is not an operation of the application, so it does not appear in telemetry.
        return await RetryAsync(ReadinessProbes.Request, expected: 0, ReadNodeAsync, cancellation).ConfigureAwait(false);
    }

    /// <summary>Asks for the cluster's state. Any token for keys may do that, and the request does not appear in telemetry.</summary>
    /// <exception cref="KevaException">The request was refused, or not answered in time.</exception>
    public async Task<ClusterModel> ReadClusterAsync(CancellationToken cancellation)
    {
        var answer = await RetryAsync(
                MemberDiscovery.Request, expected: 0, static (_, response, end) => NodeConnections.ReadAsync(response, end), cancellation)
            .ConfigureAwait(false);
        return KevaJson.Read(answer.Body.Span, ApiJson.Default.ClusterModel);
    }

    /// <summary>Returns the time of a node's clock, rounded down to seconds; null if the answer has no header <c>Date</c>.</summary>
    /// <exception cref="KevaException">No node can serve requests.</exception>
    public ValueTask<DateTimeOffset?> ReadNodeTimeAsync(CancellationToken cancellation) => RetryAsync(
        ReadinessProbes.Request,
        expected: 0,
        static async (_, response, end) =>
        {
            await NodeConnections.ReadAsync(response, end).ConfigureAwait(false);
            return response.Headers.Date;
        },
        cancellation);

    /// <inheritdoc cref="ClusterIdPoll.NextAsync"/>
    public Task<string?> PollClusterIdAsync() => connections.ClusterIdPoll.NextAsync(this);

    private static async ValueTask<Uri> ReadNodeAsync(Uri node, HttpResponseMessage response, CancellationToken cancellation)
    {
        _ = await NodeConnections.ReadAsync(response, cancellation).ConfigureAwait(false);
        return node;
    }

    private ValueTask<T> SendAsync<T>(
        NodeRequest request,
        int expected,
        Func<Uri, HttpResponseMessage, CancellationToken, ValueTask<T>> read,
        CancellationToken cancellation) =>
        ClientTelemetry.IsEnabled ? MeasureAsync(request, expected, read, cancellation) : RetryAsync(request, expected, read, cancellation);

    private async ValueTask<T> MeasureAsync<T>(
        NodeRequest request,
        int expected,
        Func<Uri, HttpResponseMessage, CancellationToken, ValueTask<T>> read,
        CancellationToken cancellation)
    {
        var began = clock.GetTimestamp();
        var span = ClientTelemetry.Start(request);
        string? error = null;
        try
        {
            return await RetryAsync(request, expected, read, cancellation).ConfigureAwait(false);
        }
        catch (Exception exception)
        {
            error = exception is KevaException { Code: var code } ? code : exception.GetType().FullName;
            throw;
        }
        finally
        {
            ClientTelemetry.End(request, span, GroupOf(request)?.Leader?.Address ?? nodes.Current, clock.GetElapsedTime(began), error);
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<T> RetryAsync<T>(
        NodeRequest request,
        int expected,
        Func<Uri, HttpResponseMessage, CancellationToken, ValueTask<T>> read,
        CancellationToken cancellation)
    {
        var group = GroupOf(request);
        var numbering = group is { IsMain: false } ? group.IdempotencyKeys(Runtime) : idempotencyKeys;
        request = request.NeedsIdempotencyKey ? request with { Idempotency = numbering.Next() } : request;
        var whole = request.Body;
        var end = timeout + request.Wait;
        var began = request.Began ?? clock.GetTimestamp();
        KevaException? reason = null;
        for (var attempt = 0; ; attempt++)
        {
            // Only the first attempt goes to the leader. Retries go to the client's own nodes, which forward them.
            var leader = attempt == 0 ? group?.Leader : null;
            var direct = leader?.Address;
            var node = direct ?? nodes.Current;
            var timeLimit = AsksOnce ? end : TimeoutFor(request, attempt, end - clock.GetElapsedTime(began));
            var (answer, error) = await AttemptAsync(node, request, group, timeLimit, expected, read, cancellation).ConfigureAwait(false);
            if (error is null)
            {
                if (attempt == 0 && request.Idempotency is { } number)
                {
                    numbering.MarkAnswered(number);
                }

                RecordAnswer(node, isLeader: direct is not null, attempt);
                return answer!;
            }

            if (error.Code == IdempotencyKeyReused)
            {
                // This retry left out cancelled writes, but the cluster has already applied an earlier attempt that contained them. Send
                // the original body again: the cluster then returns the stored result of that attempt and writes nothing.
                request = reason is not null && request.WithoutCancelled is not null
                    ? request with { Body = whole, WithoutCancelled = null }
                    : throw reason ?? error;
                continue;
            }

            request = error.Code == "busy" && request.Idempotency is { } refused
                ? request with { Idempotency = numbering.WithAnswered(refused) }
                : request;
            error.MayHaveTakenEffect = NodeFailure.MayHaveTakenEffect(request, error);
            reason = NodeFailure.MoreInformative(reason, error, request.NeedsIdempotencyKey);
            if (error.Code == StoreFull && reason == error)
            {
                // Every node would give the same answer, and capacity seldom becomes free within the timeout.
                throw reason;
            }

            RecordFailure(node, direct is null ? null : leader, error, timeLimit);
            var isLast = AsksOnce ? attempt + 1 >= nodes.Count : clock.GetElapsedTime(began) >= end;
            if (isLast
                || (MovesOnlyToReadyNodes && !await TryMoveAsync(node, request, error, began, cancellation).ConfigureAwait(false)))
            {
                throw reason;
            }

            // Ask all nodes once without a pause. If none of them answers, wait before asking again, but not beyond the timeout.
            if (attempt + 1 >= nodes.Count)
            {
                await DelayAsync(BackoffAfter(attempt, end - clock.GetElapsedTime(began)), cancellation).ConfigureAwait(false);
            }

            request = request.ForRetry() ?? throw reason;
        }
    }

    private async Task<bool> TryMoveAsync(Uri node, NodeRequest request, KevaException error, long began, CancellationToken cancellation)
    {
        if (!NodeFailure.IsSafeElsewhere(request, error))
        {
            return false;
        }

        while (nodes.Current == node && !await Probes.TryLeaveAsync(node).ConfigureAwait(false))
        {
            // A deposed leader may refuse before the majority has ended its election. But a wrong address must fail at once.
            if (error.Status == 0 || clock.GetElapsedTime(began) >= MaxFirstTimeout)
            {
                return false;
            }

            await DelayAsync(ReadinessProbes.Interval, cancellation).ConfigureAwait(false);
        }

        return true;
    }

    private KeyGroup? GroupOf(NodeRequest request) => request.Group ?? (request.Key is { } key ? Leaders?.GroupOf(key) : null);

    private TimeSpan TimeoutFor(NodeRequest request, int attempt, TimeSpan left)
    {
        var timeLimit = firstTimeout * (1 << Math.Min(attempt, MaxDoublings));
        timeLimit = request.Wait + (timeLimit < MaxTimeout ? timeLimit : MaxTimeout);
        if (left < TimeSpan.Zero)
        {
            return TimeSpan.Zero;
        }

        return left < timeLimit ? left : timeLimit;
    }

    private void RecordAnswer(Uri node, bool isLeader, int attempt)
    {
        // The log mentions only the client's current node. Otherwise it would get a line whenever another leader answers.
        if (!isLeader)
        {
            nodes.Log.OnAnswer(node);
            members?.OnAnswer(node, wasFirst: attempt == 0);
        }
    }

    private void RecordFailure(Uri node, LeaderNode? leader, KevaException error, TimeSpan timeLimit)
    {
        if (leader is not null)
        {
            // A leader that is only busy keeps its address, because every other node would forward the requests to that leader.
            leader.Address = error.Status == TooManyRequests ? leader.Address : null;
            var current = nodes.Current;
            if (current != node)
            {
                return;
            }

            node = current;
        }

        if (timeLimit >= MinTimeoutForFailover || error.InnerException is not OperationCanceledException)
        {
            nodes.Log.OnFailure(node, error);
        }

        if (!MovesOnlyToReadyNodes)
        {
            nodes.FailOver(node);
        }
    }

    /// <summary>Lets the search for leaders see whether its layout is outdated.</summary>
    private void CheckLayout(Uri node, NodeRequest request, KeyGroup? group, HttpResponseMessage response, bool isRefused)
    {
        if (!isRefused && request.Key is not null)
        {
            Leaders?.OnAnswer(node, group, response);
        }
        else if (request.IsBatchOfWrites && response.StatusCode == HttpStatusCode.BadRequest)
        {
            Leaders?.Start(node);
        }
    }

    private TimeSpan BackoffAfter(int attempt, TimeSpan left)
    {
        var backoff = MinBackoff * (1 << Math.Min(attempt + 1 - nodes.Count, MaxDoublings));
        return new TimeSpan(Math.Min(backoff.Ticks, Math.Clamp(left.Ticks, MinBackoff.Ticks, MaxBackoff.Ticks)));
    }

    private Task DelayAsync(TimeSpan backoff, CancellationToken cancellation)
    {
        if (!IsOnCallingThread)
        {
            return Task.Delay(backoff, clock, cancellation);
        }

        Runtime.Sleep(backoff, cancellation);
        return cancellation.IsCancellationRequested ? Task.FromCanceled(cancellation) : Task.CompletedTask;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<(T? Answer, KevaException? Trouble)> AttemptAsync<T>(
        Uri node,
        NodeRequest request,
        KeyGroup? group,
        TimeSpan timeLimit,
        int expected,
        Func<Uri, HttpResponseMessage, CancellationToken, ValueTask<T>> read,
        CancellationToken cancellation)
    {
        var began = clock.GetTimestamp();
        var timer = timers.Rent(timeLimit);
        var link = cancellation.UnsafeRegister(Cancel, timer);

        // When the client is disposed of, only long-polling requests need to be cancelled. Other requests end soon anyway.
        var end = request.Wait > TimeSpan.Zero ? connections.Ended.UnsafeRegister(Cancel, timer) : default;
        try
        {
            using var monitor = nodes.Count > 1 && timeLimit > ReadinessProbes.Interval
                ? new AttemptMonitor(Probes, node, request.IsRepeatable ? timer : null, clock)
                : null;
            var response = await connections.SendAsync(node, request, timeLimit, timer.Token).ConfigureAwait(false);
            var status = (int)response.StatusCode;
            var isRefused = status >= 400 && status != expected;
            CheckLayout(node, request, group, response, isRefused);
            if (!isRefused)
            {
                if (!request.Path.StartsWith("/health/", StringComparison.Ordinal))
                {
                    Access.OnAccepted();
                }

                return (await read(node, response, timer.Token).ConfigureAwait(false), null);
            }

            var answer = await Refusal.ReadAsync(response, timer.Token).ConfigureAwait(false);
            var refusal = Access.OnRefusal(answer, request.NeededRight).ToException();
            return refusal.IsTransient || (refusal.Code == IdempotencyKeyReused && request.BatchSize > 0)
                ? (default, refusal)
                : throw refusal;
        }
        catch (Exception exception)
            when (exception is HttpRequestException or IOException
                || (exception is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            var waited = clock.GetElapsedTime(began);
            return (default, NodeFailure.ToException(node, exception, waited < timeLimit ? waited : timeLimit));
        }
        catch (OperationCanceledException exception)
        {
            // The caller has cancelled the request, and the exception must contain the caller's cancellation token.
            throw new OperationCanceledException(exception.Message, exception, cancellation);
        }
        finally
        {
            await link.DisposeAsync().ConfigureAwait(false);
            await end.DisposeAsync().ConfigureAwait(false);
            timers.Return(timer);
        }
    }
}
