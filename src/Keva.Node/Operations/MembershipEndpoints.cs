using System.Text.Json;
using Keva.Node.Access;
using Keva.Node.Gateway;
using Keva.Node.Gateway.Http;

namespace Keva.Node.Operations;

/// <summary>
/// Serves <c>POST /v1/cluster/leave|remove|down|transfer</c>, which change the members or the leader. The body is a JSON object or empty.
/// Unknown fields are refused.
/// </summary>
internal sealed class MembershipEndpoints(IClusterOperations cluster)
{
    private const int MaxBodyBytes = 4_096;

    private static readonly KevaFailure TooLarge = new(KevaError.BadRequest, "The body is too long for this request.");

    public IEnumerable<HttpRoute> Routes =>
    [
        RouteOf("/v1/cluster/leave", ["force"], async request => new RemovalEnded(await cluster.LeaveAsync(request.Force))),
        RouteOf("/v1/cluster/remove", ["member", "force"], request => RemoveAsync(request, onlyIfFailed: false)),
        RouteOf("/v1/cluster/down", ["member", "force", "abandon_spaces"], request => RemoveAsync(request, onlyIfFailed: true)),
        RouteOf("/v1/cluster/transfer", ["member"], async request => new RemovalEnded(await cluster.TransferAsync(request.Member))),
    ];

    private static HttpRoute RouteOf(string path, string[] fields, Func<Request, Task<RemovalEnded>> execute) =>
        new(path, RouteAccess.Operators, ("POST", exchange => HandleAsync(exchange, fields, execute)));

    private static async ValueTask HandleAsync(HttpExchange exchange, string[] fields, Func<Request, Task<RemovalEnded>> execute)
    {
        if (ReadParameters.RefuseAny(exchange.Target.Query) is { } refusal)
        {
            BodyReader.LeaveUnread(exchange);
            await exchange.SendErrorAsync(refusal);
            return;
        }

        var body = await BodyReader.ReadAsync(exchange, MaxBodyBytes, TooLarge);
        var failure = body.Failure;
        IReadOnlyList<string> spacesAtStake = [];
        if (failure is null && TryParse(body.Bytes, fields, out var request, out failure))
        {
            var ended = await execute(request);
            (failure, spacesAtStake) = (ended.Failure, ended.SpacesAtStake);
        }

        if (failure is not null)
        {
            await exchange.SendErrorAsync(failure);
            return;
        }

        var json = exchange.StartJson();
        json.WriteStartObject();
        json.WriteBoolean("done"u8, value: true);
        if (spacesAtStake.Count > 0)
        {
            HealthJson.WriteTexts(json, "spaces_at_stake"u8, spacesAtStake);
        }

        json.WriteEndObject();
        await exchange.SendJsonAsync();
    }

    private static bool TryParse(ReadOnlyMemory<byte> body, string[] fields, out Request request, out KevaFailure? failure)
    {
        request = new Request(Member: null, Force: false);
        failure = null;
        if (body.IsEmpty)
        {
            return true;
        }

        try
        {
            using var document = JsonDocument.Parse(body);
            foreach (var property in document.RootElement.EnumerateObject())
            {
                if (!fields.Contains(property.Name, StringComparer.Ordinal))
                {
                    var unknown = WholeCharacters.First(property.Name, 64);
                    failure = new KevaFailure(
                        KevaError.BadRequest, $"There is no field '{unknown}'; this request takes {string.Join(", ", fields)}.");
                    return false;
                }

                request = property.Name switch
                {
                    "force" => request with { Force = property.Value.GetBoolean() },
                    "abandon_spaces" => request with { AbandonsSpaces = property.Value.GetBoolean() },
                    _ => request with { Member = property.Value.GetString() },
                };
            }

            return true;
        }
        catch (Exception exception) when (exception is JsonException or InvalidOperationException)
        {
            failure = new KevaFailure(KevaError.BadRequest, "The body must be a JSON object such as {\"member\":\"host2\"}, or nothing.");
            return false;
        }
    }

    private Task<RemovalEnded> RemoveAsync(Request request, bool onlyIfFailed) => request.Member is { } member
        ? cluster.RemoveAsync(new RemoveMember(member, onlyIfFailed, request.Force) { AbandonsSpaces = request.AbandonsSpaces })
        : Task.FromResult(new RemovalEnded(new KevaFailure(KevaError.BadRequest, "The request names no 'member'.")));

    private readonly record struct Request(string? Member, bool Force, bool AbandonsSpaces = false);
}
