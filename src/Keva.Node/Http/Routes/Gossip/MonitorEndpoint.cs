using Keva.Api;
using Keva.Node.Gateway;
using Keva.Node.Gossip;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Server;
using Keva.Serf;
using Microsoft.AspNetCore.Http;

namespace Keva.Node.Http.Routes.Gossip;

/// <summary><c>GET /v1/monitor</c>: reports all events of the gossip from now on, until the client disconnects.</summary>
internal sealed class MonitorEndpoint(IGossipService gossip)
{
    public async ValueTask<KevaFailure?> HandleAsync(HttpExchange exchange)
    {
        if (ReadParameters.RefuseAny(exchange.Target.Query) is { } failure)
        {
            return failure;
        }

        if (exchange.IsHead)
        {
            await exchange.SendStatusAsync(StatusCodes.Status200OK);
            return null;
        }

        using var watch = await gossip.StartWatchingAsync(exchange.Aborted);
        var lines = new JsonLines<MonitorLine>(exchange, ApiJson.Default.MonitorLine);

        // This first line of the response tells the client that the subscription is active, so all later events will be reported.
        await lines.WriteAsync(new MonitorLine("watching"));
        await foreach (var update in watch.News.ReadAllAsync(exchange.Aborted))
        {
            await lines.WriteAsync(ToLine(update));
        }

        return null;
    }

    private static MonitorLine ToLine(GossipNews update) => update switch
    {
        MemberNews changed => new MonitorLine(NameOf(changed.Kind), GossipModels.ToModel(changed.Member)),
        UserEventNews received => WithPayload(
            new MonitorLine("user", Ltime: received.LamportTime, Name: received.Name, Coalesce: received.Coalesce), received.Payload),
        QueryNews query => WithPayload(
            new MonitorLine("query", Ltime: query.Id.LamportTime, Id: query.Id.Id, Name: query.Name, From: query.From), query.Payload),
        NewsLost lost => new MonitorLine("lost", Count: lost.Count),
    };

    private static MonitorLine WithPayload(MonitorLine line, ReadOnlyMemory<byte> payload)
    {
        var (text, bytes) = GossipModels.PayloadOf(payload);
        return line with { Payload = text, Payload64 = bytes };
    }

    /// <summary>The name that Serf uses for this event.</summary>
    private static string NameOf(MemberEventKind kind) => kind switch
    {
        MemberEventKind.Joined => "member-join",
        MemberEventKind.Left => "member-leave",
        MemberEventKind.Failed => "member-failed",
        MemberEventKind.Updated => "member-update",
        MemberEventKind.Reaped => "member-reap",
        _ => throw new ArgumentOutOfRangeException(nameof(kind), kind, "an event without a name"),
    };
}
