using System.Globalization;
using System.Text.Json;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Http.Answers;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Server;
using Keva.Node.Watching;
using Keva.Store;
using Microsoft.AspNetCore.Http;

namespace Keva.Node.Http.Routes.Keys;

/// <summary>
/// <c>GET /v1/storage/watch</c>: reports changes of keys as they happen, until the client disconnects. One revision can produce several
/// events. The last of them has the revision as its event id. If a client reconnects to any node with this id, it misses no change and gets
/// none twice. <see cref="WatchEventIds"/> has the further ids of an <c>EventSource</c>.
/// </summary>
internal sealed class WatchEndpoint(KevaHttpOptions options, CutOffWatches cutOff, TimeProvider clock)
{
    public const string Path = EventStreamPaths.Watch;

    // Escaping can make the events of a batch six times as long.
    private const int MaxSharedBatchBytes = 64 * 1024;

    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(2);

    private static readonly KevaFailure KeepsNoPrevious = new(
        KevaError.BadRequest, "This node keeps no previous values. Start all nodes with store.previous-values = on.");

    private static readonly KevaFailure LacksPrevious = new(
        KevaError.Compacted,
        "This node does not know the previous values of some of these changes; "
        + "list the keys again, and watch from the revision of that list.");

    private static readonly KevaFailure OutdatedId = new(
        KevaError.Compacted,
        "This id is from before the cluster's upgrade; list the keys again, and watch from the revision of that list.");

    public HttpRoute Route => new(Path, RouteAccess.Keys, ("GET", HandleAsync));

    private static string NameOf(KeyChangeKind kind) => kind switch
    {
        KeyChangeKind.Set => "set",
        KeyChangeKind.Deleted => "delete",
        KeyChangeKind.Ended => "expire",
        _ => throw new ArgumentOutOfRangeException(nameof(kind), kind, "a change without a name"),
    };

    private async ValueTask<KevaFailure?> HandleAsync(HttpExchange exchange)
    {
        if (Read(exchange, out var prefix, out var since, out var wantsCursor, out var withPrevious) is { } failure)
        {
            return failure;
        }

        if (exchange.IsHead)
        {
            await exchange.SendStatusAsync(StatusCodes.Status200OK);
            return null;
        }

        using var watch = await exchange.Store.WatchAsync(prefix, since?.Revision, exchange.Aborted);
        if (watch.Error is { } error)
        {
            return error;
        }

        if (withPrevious && watch.Missed.Changes.Any(change => !change.KnowsPrevious))
        {
            return LacksPrevious;
        }

        var ids = new WatchEventIds(since ?? new ResumePoint(watch.Missed.Revision, Count: 0), exchange.IsEventSource);
        if (wantsCursor)
        {
            exchange.ResponseHeaders[KevaHeaders.Cursor] = ids.Sent.ToString(CultureInfo.InvariantCulture);
        }

        var beats = exchange.RequestHeaders[KevaHeaders.Heartbeat] == "true";
        if (beats)
        {
            exchange.ResponseHeaders[KevaHeaders.Heartbeat] = "true";
        }

        // A client that does not read would keep the changes in memory that the node is trying to send.
        await using var closing = watch.TooSlow.UnsafeRegister(static slow => ((HttpExchange)slow!).Abort(), exchange);
        await FollowAsync(new ServerSentEvents(exchange), watch, ids, withPrevious, beats, exchange.Aborted);
        return null;
    }

    private async Task FollowAsync(
        ServerSentEvents stream, KeyWatch watch, WatchEventIds ids, bool withPrevious, bool beats, CancellationToken aborted)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(aborted);
        cutOff.Add(end);
        try
        {
            await SendMissedAsync(stream, watch, ids, withPrevious);
            while (await TrySendAsync(stream, watch, ids, withPrevious) is { } hasSent
                && (hasSent || await WaitAsync(stream, watch, beats, end.Token)))
            {
                // Sending is a method of its own, so that no changes stay in memory during the wait.
            }
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested && !aborted.IsCancellationRequested)
        {
            // The stream ends in order, and the client resumes from its last id.
        }
        finally
        {
            cutOff.Remove(end);
        }
    }

    private ValueTask<bool> WaitAsync(ServerSentEvents stream, KeyWatch watch, bool beats, CancellationToken end) =>
        beats ? WaitWithHeartbeatsAsync(stream, watch, end) : watch.Changes.WaitToReadAsync(end);

    private async ValueTask<bool> WaitWithHeartbeatsAsync(ServerSentEvents stream, KeyWatch watch, CancellationToken end)
    {
        var waiting = watch.Changes.WaitToReadAsync(end).AsTask();
        while (!waiting.IsCompleted)
        {
            await ((Task)waiting.WaitAsync(HeartbeatInterval, clock, CancellationToken.None))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            await (waiting.IsCompleted ? ValueTask.CompletedTask : stream.SendCommentAsync("alive"));
        }

        return await waiting;
    }

    private static ValueTask SendMissedAsync(ServerSentEvents stream, KeyWatch watch, WatchEventIds ids, bool withPrevious)
    {
        var missed = watch.Missed;
        watch.ClearMissed();
        return SendAsync(stream, ids, missed, withPrevious, wereMissed: true);
    }

    /// <summary>Returns whether there was something to send; null if the watch must end, because a previous value is unknown.</summary>
    private static async ValueTask<bool?> TrySendAsync(ServerSentEvents stream, KeyWatch watch, WatchEventIds ids, bool withPrevious)
    {
        if (!watch.Changes.TryRead(out var batch))
        {
            return false;
        }

        if (withPrevious && batch.Changes.Any(change => change.Revision > ids.Sent && !change.KnowsPrevious))
        {
            return null;
        }

        var format = withPrevious ? EventFormat.ServerSentWithPrevious : EventFormat.ServerSent;
        if (CanShare(batch.Changes, ids.Sent) && ids.AreUsual(batch)
            && watch.Queue?.EncodeOnce(batch, format, (stream, ids, withPrevious), Encode) is { } shared)
        {
            ids.AdvanceTo(batch.Revision);
            await stream.SendEncodedAsync(shared);
            return true;
        }

        await SendAsync(stream, ids, batch, withPrevious, wereMissed: false);
        return true;
    }

    private static async ValueTask SendAsync(
        ServerSentEvents stream, WatchEventIds ids, KeyChanges batch, bool withPrevious, bool wereMissed)
    {
        for (var i = 0; i < batch.Changes.Count; i++)
        {
            Add(stream, ids, batch, i, withPrevious);
            if (stream.IsFull)
            {
                await stream.FlushAsync();
            }
        }

        // The last missed change may be so old that the nodes will soon drop it from their history. So give the client a newer id.
        var needsId = batch.Changes.Count == 0 || (wereMissed && ids.Sent < batch.Revision);
        ids.AdvanceTo(batch.Revision);
        await (needsId ? stream.SendIdAsync(ids.Current) : stream.FlushAsync());
    }

    /// <summary>Whether the changes are short, and give this client the same events and ids as any other.</summary>
    private static bool CanShare(IReadOnlyList<KeyChange> changes, long sent)
    {
        if (changes.Count == 0 || changes[0].Revision <= sent)
        {
            return false;
        }

        var bytes = 0L;
        for (var i = 0; i < changes.Count; i++)
        {
            var change = changes[i];
            bytes += change.Bytes;
            if (bytes > MaxSharedBatchBytes || IsLong(change.Record) || IsLong(change.Previous))
            {
                return false;
            }
        }

        return true;

        static bool IsLong(KeyValueRecord record) => !record.IsNone && record.ContentSize > JsonBody.MaxEncodedStreamBytes;
    }

    private static byte[] Encode(KeyChanges batch, (ServerSentEvents Stream, WatchEventIds Ids, bool WithPrevious) client)
    {
        for (var i = 0; i < batch.Changes.Count; i++)
        {
            Add(client.Stream, client.Ids, batch, i, client.WithPrevious);
        }

        return client.Stream.TakeEncoded();
    }

    private static void Add(ServerSentEvents stream, WatchEventIds ids, KeyChanges batch, int index, bool withPrevious)
    {
        var isNew = ids.TryPass(batch, index, out var id);
        if (isNew)
        {
            var change = withPrevious ? batch.Changes[index] : batch.Changes[index] with { Previous = default };
            stream.Add(id, NameOf(change.Kind), json => Write(json, stream.Unsent, change));
        }
    }

    private static void Write(Utf8JsonWriter json, JsonBody body, KeyChange change)
    {
        body.WriteKey("key"u8, change.Record.Key);
        json.WriteNumber("revision"u8, change.Revision);
        if (change.Kind == KeyChangeKind.Set)
        {
            body.WriteStoredValue(change.Record.Value);
        }

        if (change.Previous is { IsNone: false } previous)
        {
            json.WriteStartObject("previous"u8);
            json.WriteNumber("revision"u8, previous.ModRevision);
            body.WriteStoredValue(previous.Value);
            json.WriteEndObject();
        }
    }

    // When a browser reconnects, it sends the last revision that it knows in a header. The header takes precedence over the URL, because
    // the browser repeats the URL of its first request.
    private KevaFailure? Read(HttpExchange exchange, out byte[] prefix, out ResumePoint? since, out bool wantsCursor, out bool withPrevious)
    {
        since = null;
        string? position = null;
        string? groups = null;
        byte[]? begin = null;
        bool? previous = null;
        var query = exchange.Target.Query;
        KevaFailure? failure = null;
        while (failure is null && ReadParameters.TryTake(ref query, out var name, out var value))
        {
            switch (name)
            {
                case "prefix" when begin is not null:
                case "since" when position is not null:
                case "groups" when groups is not null:
                    failure = ReadParameters.GivenTwice(name);
                    break;
                case "prefix":
                    _ = KeyDecoder.TryDecodePart(value, "prefix", options.MaxKeyBytes, out begin, out failure);
                    break;
                case "since":
                    position = Uri.UnescapeDataString(value);
                    break;
                case "groups":
                    groups = value.ToString();
                    break;
                case "previous":
                    failure = ListParameters.SetSwitch("previous", value, ref previous);
                    break;
                default:
                    failure = new KevaFailure(
                        KevaError.BadRequest,
                        $"There is no query parameter '{ReadParameters.Truncate(name)}'; "
                        + "a watch takes 'prefix', 'since', 'groups' and 'previous'.");
                    break;
            }
        }

        prefix = begin ?? [];
        withPrevious = previous ?? false;
        failure ??= withPrevious && !options.KeepsPreviousValues ? KeepsNoPrevious : null;
        position = (string?)exchange.RequestHeaders["Last-Event-ID"] ?? position;
        failure ??= position is null ? null : ReadPosition(position, out since);
        groups ??= exchange.RequestHeaders[KevaHeaders.Groups];
        wantsCursor = groups is not null;
        return failure ?? (groups is null or "all" ? null : new KevaFailure(KevaError.BadRequest, "'groups' can only be 'all'."));
    }

    private static KevaFailure? ReadPosition(string text, out ResumePoint? position)
    {
        position = ResumePoint.Parse(text);
        if (position is not null)
        {
            return null;
        }

        return ResumePoint.HasRevisionPerGroup(text)
            ? OutdatedId
            : new KevaFailure(KevaError.BadRequest, "'since' must be a revision, or an event's id; the watch reports all later changes.");
    }
}
