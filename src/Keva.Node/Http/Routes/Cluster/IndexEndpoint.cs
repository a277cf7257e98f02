using System.Text.Json;
using Keva.Node.Contracts;
using Keva.Node.Http.Answers;
using Keva.Node.Http.Dashboard;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Routes.Keys;
using Keva.Node.Http.Server;

namespace Keva.Node.Http.Routes.Cluster;

/// <summary>
/// <c>GET /</c>: returns the dashboard to a browser. Other clients get a list of all paths, and examples of common requests.
/// </summary>
/// <param name="writeRoutes">Writes the list of paths as a JSON property.</param>
internal sealed class IndexEndpoint(IKeyStore service, DashboardPage page, Action<Utf8JsonWriter> writeRoutes)
{
    public ValueTask HandleAsync(HttpExchange exchange)
    {
        if (ReadParameters.RefuseAny(exchange.Target.Query) is { } failure)
        {
            return exchange.SendErrorAsync(failure);
        }

        exchange.ResponseHeaders.Vary = "Accept";
        if (DashboardPage.AcceptsHtml(exchange.RequestHeaders))
        {
            return page.HandleAsync(exchange);
        }

        var view = service.View;
        var json = exchange.StartJson();
        json.WriteStartObject();
        json.WriteString("name"u8, "keva"u8);
        json.WriteString("cluster"u8, view.ClusterName);
        json.WriteString("node"u8, view.SelfName);
        json.WriteStartObject("interfaces"u8);
        json.WriteString("key"u8, "GET, PUT, POST, PATCH, DELETE /v1/storage/key/{key}"u8);
        json.WriteString("keys"u8, "GET /v1/storage/keys?prefix=&after=&limit=&values=&delimiter=; DELETE /v1/storage/keys?prefix="u8);
        json.WriteString("watch"u8, "GET /v1/storage/watch?prefix=&since="u8);
        json.WriteString("transaction"u8, """POST /v1/storage/txn {"if":[…],"then":[…],"else":[…]}"""u8);
        json.WriteString("sessions"u8, """POST /v1/sessions {"ttl":"15s"}; PUT, DELETE /v1/sessions/{id}"""u8);
        json.WriteString("locks"u8, """POST /v1/locks/{name} {"session":"…","wait":"10s"}; DELETE /v1/locks/{name}?session="""u8);
        json.WriteString("command"u8, $$"""POST / {"cmd":"{{string.Join('|', CommandSpec.Names)}}","key":"…","val":"…"}""");
        json.WriteString("cluster"u8, "GET /v1/cluster, /v1/cluster/events; POST /v1/cluster/join, /leave, /remove, /down, /transfer"u8);
        json.WriteString(
            "gossip"u8, "GET /v1/members, /v1/monitor, /v1/rtt, /v1/info; POST /v1/event, /v1/query, /v1/keys, /v1/members/force-leave"u8);
        json.WriteString("dashboard"u8, "GET / with Accept: text/html; GET /v1/dashboard, /v1/dashboard/keys?prefix=&after=&limit="u8);
        json.WriteString("health"u8, "GET /health/live, GET /health/ready, GET /v1/warnings, GET /metrics"u8);
        json.WriteString("description"u8, "GET /openapi.json"u8);
        json.WriteEndObject();
        writeRoutes(json);
        json.WriteEndObject();
        return exchange.SendJsonAsync();
    }
}
