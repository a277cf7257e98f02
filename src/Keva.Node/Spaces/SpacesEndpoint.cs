using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Akka.Actor;
using Keva.Node.Access;
using Keva.Node.Gateway;
using Keva.Node.Gateway.Http;
using Keva.Store;
using Microsoft.AspNetCore.Http;

namespace Keva.Node.Spaces;

/// <summary>
/// Serves <c>/v1/spaces</c>. GET lists the spaces. On a path such as <c>/v1/spaces/cache/</c>, PUT creates the space with that prefix,
/// DELETE deletes the space and its keys, and POST moves one of its replicas, cancels a move, or rebuilds the space.
/// </summary>
internal sealed class SpacesEndpoint(
    SpaceDirectory directory, ClusterViewHolder views, SpaceOperations operations, SpaceRecovery recovery, WatchSurvey watches)
{
    private const string Path = "/v1/spaces";
    private const int MostBodyBytes = 4096;

    /// <summary>How long a request for the list of spaces waits for the members of a space.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    private static readonly SpaceStatus NobodyAnswers =
        SpaceStatus.Unknown(new KevaFailure(KevaError.NotReady, "No member of the space answers."));

    private static readonly KevaFailure TooLong = new(KevaError.BadRequest, $"The body has at most {MostBodyBytes} bytes.");

    private static readonly KevaFailure NotUnderstood = new(
        KevaError.BadRequest,
        """The body is {"move":{"from":"host1","to":"host4"}} with the names of two members, {"cancel_move":true}, """
        + """or {"rebuild":{"nodes_are_stopped":false}}.""");

    private HttpRoute? one;

    public IEnumerable<HttpRoute> Routes =>
    [
        new(Path, RouteAccess.Clients, ("GET", ListAsync)),
        one ??= new HttpRoute(
            Path + "/{prefix}", RouteAccess.Operators, ("PUT", CreateAsync), ("POST", ChangeAsync), ("DELETE", DeleteAsync)),
    ];

    private async ValueTask ListAsync(HttpExchange exchange)
    {
        if (ReadParameters.RefuseAny(exchange.Target.Query) is { } refusal)
        {
            await exchange.SendErrorAsync(refusal);
            return;
        }

        var all = directory.Table.All;
        var spaces = all.Where(space => MaySee(exchange.Token, space)).ToArray();
        var states = await Task.WhenAll(spaces.Select(StatusOfAsync));
        var json = exchange.StartJson();
        json.WriteStartObject();
        json.WriteStartArray("spaces"u8);
        for (var i = 0; i < states.Length; i++)
        {
            Write(json, spaces[i], states[i], showsSize: MaySeeSize(exchange.Token, spaces[i]));
        }

        json.WriteEndArray();
        if (spaces.Length < all.Length)
        {
            json.WriteNumber("hidden"u8, all.Length - spaces.Length);
        }

        json.WriteEndObject();
        await exchange.SendJsonAsync();
    }

    // The name and the size of a space say something about its keys.
    private static bool MaySee(AccessToken? token, Space space) => MaySeeSize(token, space) || token!.Rights.MayReadAnyBelow(space.Prefix);

    private static bool MaySeeSize(AccessToken? token, Space space) =>
        token is null || token.Rights.MayOperate || token.Rights.MayReadAllBelow(space.Prefix.Span);

    private async ValueTask CreateAsync(HttpExchange exchange)
    {
        BodyReader.LeaveUnread(exchange);
        var isForced = exchange.Target.Query is "force=true";
        await AnswerAsync(exchange, prefix => operations.CreateAsync(prefix, isForced ? null : watches), takesParameters: isForced);
    }

    private async ValueTask ChangeAsync(HttpExchange exchange)
    {
        if (JsonMediaType.Check(exchange.RequestHeaders) is { } wrongType)
        {
            BodyReader.LeaveUnread(exchange);
            await exchange.SendErrorAsync(wrongType);
            return;
        }

        var body = await BodyReader.ReadAsync(exchange, MostBodyBytes, TooLong);
        var request = Read(body.Bytes);
        if (request is { Move: null, CancelMove: null, Rebuild: { } rebuild })
        {
            await RebuildAsync(exchange, rebuild);
            return;
        }

        await AnswerAsync(exchange, async prefix => body.Failure ?? request switch
        {
            { Move: { From: { } from, To: { } to }, CancelMove: null, Rebuild: null } => await operations.MoveAsync(prefix, from, to),
            { Move: null, CancelMove: true, Rebuild: null } => await operations.CancelMoveAsync(prefix),
            _ => NotUnderstood,
        });
    }

    private async Task RebuildAsync(HttpExchange exchange, RequestedRebuild request)
    {
        var refusal = FindPrefix(exchange, takesParameters: false, out var prefix);
        var (lost, failure) = refusal is not null
            ? (null, refusal)
            : await recovery.RebuildAsync(prefix!, isDryRun: !request.NodesAreStopped);
        if (failure is not null)
        {
            await exchange.SendErrorAsync(failure);
            return;
        }

        SpaceJson.Write(exchange.StartJson(), lost!, isRebuilt: request.NodesAreStopped);
        await exchange.SendJsonAsync();
    }

    private async ValueTask DeleteAsync(HttpExchange exchange)
    {
        BodyReader.LeaveUnread(exchange);
        var isForced = exchange.Target.Query is "force=true";
        await AnswerAsync(exchange, isForced ? operations.DeleteLostAsync : operations.DeleteAsync, takesParameters: isForced);
    }

    private KevaFailure? FindPrefix(HttpExchange exchange, bool takesParameters, out byte[]? prefix)
    {
        var refusal = takesParameters ? null : ReadParameters.RefuseAny(exchange.Target.Query);
        prefix = null;
        return refusal is null
            && KeyDecoder.TryDecode(one!.NameIn(exchange.Target.Path), SpaceOperations.MostPrefixBytes, out prefix, out refusal)
            && exchange.Token is { } token && !token.Rights.MayWriteAllBelow(prefix)
                ? AccessGuard.LacksRight(token, $"write:{Encoding.UTF8.GetString(prefix)}*")
                : refusal;
    }

    private async Task AnswerAsync(HttpExchange exchange, Func<byte[], Task<KevaFailure?>> operate, bool takesParameters = false)
    {
        var refusal = FindPrefix(exchange, takesParameters, out var prefix) ?? await operate(prefix!);
        if (refusal is not null)
        {
            await exchange.SendErrorAsync(refusal);
        }
        else if (directory.Table.All.FirstOrDefault(space => space.Prefix.Span.SequenceEqual(prefix)) is { } space)
        {
            var status = await StatusOfAsync(space);
            Write(exchange.StartJson(), space, status);
            await exchange.SendJsonAsync();
        }
        else
        {
            await exchange.SendStatusAsync(StatusCodes.Status204NoContent);
        }
    }

    private static SpaceRequest? Read(byte[]? body)
    {
        try
        {
            return body is null ? null : JsonSerializer.Deserialize(body, SpacesJson.Default.SpaceRequest);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Only members of the space know its status. If no member answers in time, the returned status contains an error.</summary>
    private async Task<SpaceStatus> StatusOfAsync(Space space)
    {
        switch (directory.Find(space))
        {
            case { OwnStatus: { } own }:
                return own;
            case { Others: var remote }:
                try
                {
                    return await remote.Ask<SpaceStatus>(AskSpaceStatus.Instance, Patience);
                }
                catch (AskTimeoutException)
                {
                    return NobodyAnswers;
                }

            default:
                return NobodyAnswers;
        }
    }

    private void Write(Utf8JsonWriter json, Space space, SpaceStatus status, bool showsSize = true)
    {
        var health = SpaceJudge.Judge(space, directory.Table.SeedOf(space), status, views.Current);
        SpaceJson.Write(json, space, showsSize ? health : health with { Keys = null, Bytes = null }, status.Error is null);
    }
}

/// <summary>The body of a POST request to a space.</summary>
internal sealed record SpaceRequest(RequestedMove? Move, bool? CancelMove, RequestedRebuild? Rebuild);

/// <param name="NodesAreStopped">Whether the operator confirms that the removed nodes are stopped. If not, nothing changes.</param>
internal sealed record RequestedRebuild(bool NodesAreStopped);

/// <summary>The names of the member that loses its replica, and of the one that gets it.</summary>
internal sealed record RequestedMove(string? From, string? To);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow)]
[JsonSerializable(typeof(SpaceRequest))]
internal sealed partial class SpacesJson : JsonSerializerContext;
