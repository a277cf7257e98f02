using System.Globalization;
using Keva.Api;
using Keva.Node.Base.Text;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Group.Events;
using Keva.Node.Http.Answers;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Server;
using Microsoft.AspNetCore.Http;

namespace Keva.Node.Http.Routes.Cluster;

/// <summary>
/// <c>GET /v1/cluster/events</c>: streams cluster events until the client disconnects. The stream begins with the next new event, or after
/// the event that the client names. Works without a leader, too.
/// </summary>
/// <param name="events">Supplies the events.</param>
/// <param name="keepAlive">
/// After this time without an event, the node sends a comment line in the event stream, so that both sides notice a broken connection.
/// </param>
internal sealed class ClusterEventsEndpoint(IClusterEvents events, TimeSpan? keepAlive = null)
{
    public const string Path = EventStreamPaths.ClusterEvents;

    private static readonly TimeSpan DefaultKeepAlive = TimeSpan.FromSeconds(10);
    private static readonly string[] Parameters = ["since"];

    public HttpRoute Route => new(Path, RouteAccess.Observers, ("GET", HandleAsync));

    /// <summary>Returns the name that the HTTP API uses for this kind of event.</summary>
    public static string NameOf(ClusterEventKind kind) => kind switch
    {
        ClusterEventKind.MembersKnown => "members_known",
        ClusterEventKind.LeaderElected => "leader_elected",
        ClusterEventKind.LeaderLost => "leader_lost",
        ClusterEventKind.TermChanged => "term_changed",
        ClusterEventKind.MemberJoining => "member_joining",
        ClusterEventKind.MemberJoined => "member_joined",
        ClusterEventKind.MemberPromoted => "member_promoted",
        ClusterEventKind.MemberDemoted => "member_demoted",
        ClusterEventKind.MemberSuspected => "member_suspected",
        ClusterEventKind.MemberFailed => "member_failed",
        ClusterEventKind.MemberRecovered => "member_recovered",
        ClusterEventKind.MemberMoved => "member_moved",
        ClusterEventKind.MemberReplaced => "member_replaced",
        ClusterEventKind.MemberRemoved => "member_removed",
        ClusterEventKind.MemberLeft => "member_left",
        ClusterEventKind.NodeReady => "node_ready",
        ClusterEventKind.NodeNotReady => "node_not_ready",
        ClusterEventKind.NodeStopping => "node_stopping",
        ClusterEventKind.SpaceReplaced => "space_replaced",
        _ => throw new ArgumentOutOfRangeException(nameof(kind), kind, "an event without a name"),
    };

    public static ClusterEventModel ToModel(ClusterEvent item) =>
        new(item.Id, item.Time, NameOf(item.Change.Kind), item.Change.Member, item.Change.Term.Value, item.Change.Sentence);

    private async ValueTask<KevaFailure?> HandleAsync(HttpExchange exchange)
    {
        if (!TryReadSince(exchange, out var since, out var failure))
        {
            return failure;
        }

        if (exchange.IsHead)
        {
            await exchange.SendStatusAsync(StatusCodes.Status200OK);
            return null;
        }

        using var watch = await events.WatchAsync(since, exchange.Aborted);
        if (watch is null)
        {
            return new KevaFailure(
                KevaError.Busy, $"{ClusterEventLog.MostWatchers} clients watch this node already; watch another node.");
        }

        var stream = new ServerSentEvents(exchange);
        if (exchange.IsEventSource)
        {
            // An EventSource without an id would miss the events between two connections.
            await stream.SendIdAsync((since ?? watch.Missed.LatestId).ToString(CultureInfo.InvariantCulture));
        }

        // This comment line in the stream tells the client that it will get every event from now on.
        await stream.SendCommentAsync("watching");
        if (watch.Missed.AreSomeLost)
        {
            var lost = new LostEventsModel("some events are missing here: the node no longer keeps them");
            await stream.SendAsync(id: null, "lost", lost, ApiJson.Default.LostEventsModel);
        }

        foreach (var item in watch.Missed.Events)
        {
            await SendAsync(stream, item);
        }

        await FollowAsync(exchange, watch, stream);
        return null;
    }

    private async Task FollowAsync(HttpExchange exchange, ClusterEventWatch watch, ServerSentEvents stream)
    {
        var aborted = exchange.Aborted;
        while (true)
        {
            using var silence = CancellationTokenSource.CreateLinkedTokenSource(aborted);
            silence.CancelAfter(keepAlive ?? DefaultKeepAlive);
            try
            {
                if (!await watch.Events.WaitToReadAsync(silence.Token))
                {
                    return;
                }
            }
            catch (OperationCanceledException) when (!aborted.IsCancellationRequested)
            {
                await stream.SendCommentAsync("nothing new");
            }

            while (watch.Events.TryRead(out var item))
            {
                await SendAsync(stream, item);
            }
        }
    }

    private static ValueTask SendAsync(ServerSentEvents stream, ClusterEvent item) =>
        stream.SendAsync(item.Id, NameOf(item.Change.Kind), ToModel(item), ApiJson.Default.ClusterEventModel);

    /// <summary>
    /// Reads the id of the last event that the client knows. When a browser reconnects, it sends this id in a header. The header takes
    /// precedence over the URL, because the browser repeats the URL of its first request.
    /// </summary>
    private static bool TryReadSince(HttpExchange exchange, out long? since, out KevaFailure? failure)
    {
        since = null;
        if (!UrlParameters.TryParse(exchange.Target.Query, Parameters, out var parameters, out failure))
        {
            return false;
        }

        var header = exchange.RequestHeaders["Last-Event-ID"];
        if ((header.Count > 0 ? header.ToString() : parameters.Last("since")) is not { } text)
        {
            return true;
        }

        if (NumberParser.TryParse(text, NumberStyles.None, out long id))
        {
            since = id;
            return true;
        }

        failure = new KevaFailure(KevaError.BadRequest, "'since' must be the id of an event, or 0 for all events that the node keeps.");
        return false;
    }
}
