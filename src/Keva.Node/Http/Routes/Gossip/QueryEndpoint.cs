using Keva.Api;
using Keva.Node.Gateway;
using Keva.Node.Gossip;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Server;
using Keva.Serf;
using Keva.Serf.Queries;

namespace Keva.Node.Http.Routes.Gossip;

/// <summary><c>POST /v1/query</c>: sends a query to all nodes, or to some, and passes on each answer as it arrives.</summary>
internal sealed class QueryEndpoint(IGossipService gossip)
{
    private const int MaxMilliseconds = 60 * 60 * 1_000;

    public async ValueTask<KevaFailure?> HandleAsync(HttpExchange exchange)
    {
        var request = await JsonRequest.ReadAsync(exchange, GossipBody.BodyRules);
        var name = request.RequiredText("name");
        var payload = request.Bytes("payload", "payload64");
        var parameters = ParametersOf(request);
        var failure = request.Failure ?? Validate(parameters);
        if (failure is not null)
        {
            return failure;
        }

        var lines = new JsonLines<QueryLine>(exchange, ApiJson.Default.QueryLine);
        await foreach (var progress in gossip.QueryAsync(name, payload, parameters, exchange.Aborted))
        {
            await lines.WriteAsync(ToLine(progress));
        }

        return null;
    }

    private static QueryParameters ParametersOf(JsonRequest request) => new()
    {
        Nodes = request.Texts("nodes") ?? [],
        Tags = request.Map("tags"),
        Timeout = request.Number("timeout_ms", 1, MaxMilliseconds) is { } milliseconds ? TimeSpan.FromMilliseconds(milliseconds) : null,
        RelayFactor = (byte)(request.Number("relay", 0, byte.MaxValue) ?? 0),
        WantsAcknowledgements = !request.Flag("no_ack"),
    };

    /// <summary>
    /// Refuses invalid regular expressions before the query is sent. The receiving nodes would report no error: the query would simply
    /// match none of them.
    /// </summary>
    private static KevaFailure? Validate(QueryParameters parameters) =>
        parameters.Tags.Values.All(expression => BoundedExpression.TryCompile(expression, matchesWhole: false, out _))
            ? null
            : new KevaFailure(KevaError.BadRequest, "A regular expression of 'tags' is malformed, too long, or looks back or ahead.");

    private static QueryLine ToLine(QueryProgress progress) => progress switch
    {
        QueryAcknowledgement acknowledgement => new QueryLine("ack", acknowledgement.From),
        QueryAnswer answer => ToLine(answer),
        QueryEnded ended => new QueryLine("done", Acks: ended.Acknowledgements, Responses: ended.Answers),
    };

    private static QueryLine ToLine(QueryAnswer answer)
    {
        var (text, bytes) = GossipModels.PayloadOf(answer.Payload);
        return new QueryLine("response", answer.From, text, bytes);
    }
}
