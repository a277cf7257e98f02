using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Net.ServerSentEvents;
using System.Text.Json.Serialization.Metadata;
using Keva.Client.Json;
using Keva.Client.Requests;

namespace Keva.Client.Watching;

/// <summary>
/// Reads server-sent events from one node at a time. If the node fails, hangs or loses contact with the cluster, the stream ends. The
/// caller then opens another stream that continues at the same position.
/// </summary>
internal sealed class NodeEventStream<T>(Requester asker, JsonTypeInfo<T> type) : IAsyncDisposable
{
    /// <summary>A node sends something every ten seconds, even if there is no event.</summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(25);

    /// <summary>Heartbeats come every two seconds.</summary>
    private static readonly TimeSpan HeartbeatTimeout = TimeSpan.FromSeconds(5);

    /// <summary>A node that is cut off accepts a watch, but ends it after three seconds.</summary>
    private static readonly TimeSpan CutOffTime = TimeSpan.FromSeconds(5);

    private readonly Requester requester = asker.Background;
    private HttpResponseMessage? response;
    private SseParser<T>? parser;
    private IAsyncEnumerator<SseItem<T>>? events;
    private CancellationTokenSource? left;
    private IdleTimeoutStream? source;
    private long openedAt;

    [MemberNotNullWhen(true, nameof(events))]
    public bool IsOpen => events is not null;

    public SseItem<T> Current => events!.Current;

    /// <summary>
    /// The last event id that the node has sent. A node can also send an id without an event. This property keeps its value after the
    /// stream has ended.
    /// </summary>
    public string? LastId { get; private set; }

    /// <summary>Whether the stream is so old that its node cannot have been cut off from the beginning.</summary>
    public bool HasLasted => requester.Clock.GetElapsedTime(openedAt) >= CutOffTime;

    /// <param name="onCaughtUp">Called when the caller has got all events that have arrived.</param>
    public async ValueTask OpenAsync(NodeRequest request, CancellationToken cancellation, Action? onCaughtUp = null)
    {
        (var node, response) = await requester.OpenStreamAsync(request with { IsEndless = true }, cancellation).ConfigureAwait(false);
        var body = await response.Content.ReadAsStreamAsync(cancellation).ConfigureAwait(false);
        left = CancellationTokenSource.CreateLinkedTokenSource(requester.Ended);

        // The parser updates its last id as soon as it has read the line with the id. But the rest of the event may never arrive, so copy
        // the id only when the event is complete.
        var timeout = response.Headers.Contains(NodeMessage.HeartbeatHeader) ? HeartbeatTimeout : IdleTimeout;
        var stream = new IdleTimeoutStream(body, timeout, requester.Clock, OnEventBoundary, left.Token);
        (source, openedAt) = (stream, requester.Clock.GetTimestamp());
        parser = SseParser.Create(stream, (_, data) => KevaJson.Read(data, type));
        events = parser.EnumerateAsync(cancellation).GetAsyncEnumerator(cancellation);
        _ = MonitorAsync(node, stream, left);

        void OnEventBoundary()
        {
            LastId = parser!.LastEventId;
            onCaughtUp?.Invoke();
        }
    }

    /// <summary>Ends the stream if the node has sent nothing for this time. Any thread may call this method.</summary>
    public void EndIfIdle(TimeSpan time)
    {
        try
        {
            _ = source?.IdleTime >= time ? left?.CancelAsync() : null;
        }
        catch (ObjectDisposedException)
        {
            // The stream has just ended.
        }
    }

    /// <summary>Waits for the next event. If the stream has ended, closes the stream and returns false.</summary>
    public async ValueTask<bool> MoveNextAsync()
    {
        try
        {
            if (IsOpen && await events.MoveNextAsync().ConfigureAwait(false))
            {
                LastId = parser!.LastEventId;
                return true;
            }
        }
        catch (IOException)
        {
            // Treat this like the end of the stream.
        }

        await DisposeAsync().ConfigureAwait(false);
        return false;
    }

    public async ValueTask DisposeAsync()
    {
        if (left is not null)
        {
            await left.CancelAsync().ConfigureAwait(false);
            left.Dispose();
            left = null;
        }

        if (events is not null)
        {
            await events.DisposeAsync().ConfigureAwait(false);
            events = null;
        }

        response?.Dispose();
        response = null;
    }

    /// <summary>
    /// Ends a quiet stream if its node cannot serve requests and another node can. An open connection does not prove that the node can
    /// serve requests: a node that hangs keeps its connections open. A stream also follows the client back to a given address.
    /// </summary>
    private async Task MonitorAsync(NodeEndpoint node, IdleTimeoutStream stream, CancellationTokenSource end)
    {
        // The watch may outlive the operation that started it, so keep these checks out of that operation's trace.
        Activity.Current = null;
        var isOver = end.Token;
        var (nodes, clusterId) = (requester.Nodes, requester.KnownClusterId);
        while (true)
        {
            await Task.Delay(ReadinessProbes.Interval, requester.Clock, isOver).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (isOver.IsCancellationRequested)
            {
                return;
            }

            try
            {
                clusterId ??= requester.KnownClusterId;
                _ = nodes.RefreshNamesAsync(hasFailed: false, isBlocking: false);
                if (nodes.HasLeft(node, clusterId)
                    || (stream.IdleTime >= ReadinessProbes.Interval && await nodes.Probes.TryLeaveAsync(node).ConfigureAwait(false)))
                {
                    await end.CancelAsync().ConfigureAwait(false);
                }
            }
            catch (ObjectDisposedException)
            {
                return;
            }
        }
    }
}
