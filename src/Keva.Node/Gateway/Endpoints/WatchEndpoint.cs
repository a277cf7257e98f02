using System.Globalization;
using Keva.Node.Access;
using Keva.Node.Watching;
using Keva.Store;
using Microsoft.AspNetCore.Http;

namespace Keva.Node.Gateway.Http;

/// <summary>
/// <c>GET /v1/storage/watch</c>: reports changes of keys as they happen, until the client disconnects. One revision can produce several
/// events. The last of them has the revision as its event id. If a client reconnects to any node with this id, it misses no change and gets
/// none twice.
/// </summary>
internal sealed class WatchEndpoint(KevaHttpOptions options)
{
    public const string Path = "/v1/storage/watch";

    public HttpRoute Route => new(Path, RouteAccess.Keys, ("GET", HandleAsync));

    private static string NameOf(KeyChangeKind kind) => kind switch
    {
        KeyChangeKind.Set => "set",
        KeyChangeKind.Deleted => "delete",
        KeyChangeKind.Ended => "expire",
        _ => throw new ArgumentOutOfRangeException(nameof(kind), kind, "a change without a name"),
    };

    private async ValueTask HandleAsync(HttpExchange exchange)
    {
        if (Read(exchange, out var prefix, out var since) is { } failure)
        {
            await exchange.SendErrorAsync(failure);
            return;
        }

        if (exchange.IsHead)
        {
            await exchange.SendStatusAsync(StatusCodes.Status200OK);
            return;
        }

        using var watch = await exchange.Store.WatchAsync(prefix, since, exchange.Aborted);
        if (watch.Error is { } error)
        {
            await exchange.SendErrorAsync(error);
            return;
        }

        // A client that does not read would keep the changes in memory that the node is trying to send.
        await using var closing = watch.TooSlow.UnsafeRegister(static slow => ((HttpExchange)slow!).Abort(), exchange);

        // The first event gives the client a revision. The client will get every change after that revision.
        var stream = new ServerSentEvents(exchange);
        var sent = Math.Max(since ?? 0, watch.Missed.Revision);
        await SendAsync(stream, watch.Missed, since ?? 0);
        var endsWithOldChange = watch.Missed.Changes is [.., { Revision: var last }] && last < sent;
        watch.ForgetMissed();
        if (endsWithOldChange)
        {
            // The last change may be so old that the nodes will soon drop it from their history. So give the client a newer revision with
            // which it can reconnect.
            await stream.SendIdAsync(sent);
        }

        while (await watch.Changes.WaitToReadAsync(exchange.Aborted))
        {
            while (watch.Changes.TryRead(out var next))
            {
                // This node may lag behind the node that served the client's previous watch. Skip the changes that the client has already
                // received from that node.
                await SendAsync(stream, next, sent);
                sent = Math.Max(sent, next.Revision);
            }
        }
    }

    private static async ValueTask SendAsync(ServerSentEvents stream, KeyChanges next, long known)
    {
        if (next.Changes.Count == 0)
        {
            await stream.SendIdAsync(Math.Max(next.Revision, known));
        }

        for (var i = 0; i < next.Changes.Count; i++)
        {
            var change = next.Changes[i];
            if (change.Revision > known)
            {
                var isLast = change.Revision <= next.Revision
                    && (i + 1 == next.Changes.Count || next.Changes[i + 1].Revision > change.Revision);
                stream.Add(isLast ? change.Revision : null, NameOf(change.Kind), json =>
                {
                    stream.Unsent.WriteKey("key"u8, change.Record.Key);
                    json.WriteNumber("revision"u8, change.Revision);
                    if (change.Kind == KeyChangeKind.Set)
                    {
                        stream.Unsent.WriteStoredValue(change.Record.Value);
                    }
                });
            }

            if (stream.IsFull)
            {
                await stream.FlushAsync();
            }
        }

        await stream.FlushAsync();
    }

    // When a browser reconnects, it sends the last revision that it knows in a header. The header takes precedence over the URL, because
    // the browser repeats the URL of its first request.
    private KevaFailure? Read(HttpExchange exchange, out byte[] prefix, out long? since)
    {
        since = null;
        byte[]? begin = null;
        var query = exchange.Target.Query;
        KevaFailure? failure = null;
        while (failure is null && ReadParameters.TryTake(ref query, out var name, out var value))
        {
            switch (name)
            {
                case "prefix" when begin is not null:
                case "since" when since is not null:
                    failure = ReadParameters.GivenTwice(name);
                    break;
                case "prefix":
                    _ = KeyDecoder.TryDecodePart(value, "prefix", options.MaxKeyBytes, out begin, out failure);
                    break;
                case "since":
                    failure = ReadRevision(value, out since);
                    break;
                default:
                    failure = new KevaFailure(
                        KevaError.BadRequest,
                        $"There is no query parameter '{ReadParameters.Shorten(name)}'; a watch takes 'prefix' and 'since'.");
                    break;
            }
        }

        prefix = begin ?? [];
        var last = exchange.RequestHeaders["Last-Event-ID"];
        return failure ?? (last.Count > 0 ? ReadRevision(last.ToString(), out since) : null);
    }

    private static KevaFailure? ReadRevision(ReadOnlySpan<char> text, out long? revision)
    {
        var isNumber = long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number);
        revision = isNumber ? number : null;
        return isNumber
            ? null
            : new KevaFailure(KevaError.BadRequest, "'since' must be a revision; the watch reports all changes after this revision.");
    }
}
