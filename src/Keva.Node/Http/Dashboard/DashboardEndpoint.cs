using System.Globalization;
using Keva.Node.Base.Text;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Http.Answers;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Server;
using Microsoft.AspNetCore.Http;

namespace Keva.Node.Http.Dashboard;

/// <summary>
/// Serves <c>GET /v1/dashboard</c>: the state of this node as server-sent events, until the client disconnects. The same stream also
/// carries the events of the cluster. Sharing the stream saves a connection. That matters because a browser opens at most six connections
/// to one node, across all its tabs.
/// </summary>
internal sealed class DashboardEndpoint(DashboardFeed feed, IClusterEvents events)
{
    private static readonly string[] Parameters = ["since"];

    private static readonly KevaFailure TooMany = new(
        KevaError.Busy, $"{DashboardFeed.MaxViewers} dashboards watch this node already; open the dashboard of another node.");

    public async ValueTask<KevaFailure?> HandleAsync(HttpExchange exchange)
    {
        if (!TryReadSince(exchange.Target.Query, out var since, out var failure))
        {
            return failure;
        }

        if (exchange.IsHead)
        {
            await exchange.SendStatusAsync(StatusCodes.Status200OK);
            return null;
        }

        using var samples = feed.TrySubscribe();
        using var eventWatch = samples is null ? null : await events.WatchAsync(since, exchange.Aborted);
        if (eventWatch is null)
        {
            return TooMany;
        }

        await SendAsync(exchange, samples!, eventWatch);
        return null;
    }

    private static async Task SendAsync(HttpExchange exchange, DashboardSubscription samples, ClusterEventWatch eventWatch)
    {
        var stream = new ServerSentEvents(exchange);
        var newEvents = new List<ClusterEvent>(eventWatch.Missed.Events);
        while (true)
        {
            var sample = await samples.NextAsync(exchange.Aborted);
            while (eventWatch.Events.TryRead(out var clusterEvent))
            {
                newEvents.Add(clusterEvent);
            }

            await stream.SendAsync(id: null, "picture", json => DashboardJson.Write(json, sample, newEvents));
            newEvents.Clear();
        }
    }

    private static bool TryReadSince(ReadOnlySpan<char> query, out long since, out KevaFailure? failure)
    {
        since = 0;
        if (!UrlParameters.TryParse(query, Parameters, out var parameters, out failure))
        {
            return false;
        }

        if (parameters.Last("since") is { } text && !NumberParser.TryParse(text, NumberStyles.None, out since))
        {
            failure = new KevaFailure(KevaError.BadRequest, "'since' must be the id of an event, or 0 for all events that the node keeps.");
        }

        return failure is null;
    }
}
