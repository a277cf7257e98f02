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
/// DELETE deletes the space and its keys, and POST moves one of its replicas.
/// </summary>
internal sealed class SpacesEndpoint(SpaceDirectory directory, SpaceOperations operations)
{
    private const string Path = "/v1/spaces";
    private const int MostBodyBytes = 4096;

    /// <summary>How long a request for the list of spaces waits for the members of a space.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    private static readonly SpaceStatus NobodyAnswers =
        SpaceStatus.Unknown(new KevaFailure(KevaError.NotReady, "No member of the space answers."));

    private static readonly KevaFailure TooLong = new(KevaError.BadRequest, $"The body has at most {MostBodyBytes} bytes.");

    private static readonly KevaFailure NotUnderstood = new(
        KevaError.BadRequest, """The body is {"move":{"from":"host1","to":"host4"}}, with the names of two members.""");

    private HttpRoute? one;

    public IEnumerable<HttpRoute> Routes =>
    [
        new(Path, RouteAccess.Clients, ("GET", ListAsync)),
        one ??= new HttpRoute(
            Path + "/{prefix}", RouteAccess.Operators, ("PUT", CreateAsync), ("POST", MoveAsync), ("DELETE", DeleteAsync)),
    ];

    private async ValueTask ListAsync(HttpExchange exchange)
    {
        if (ReadParameters.RefuseAny(exchange.Target.Query) is { } refusal)
        {
            await exchange.SendErrorAsync(refusal);
            return;
        }

        var spaces = directory.Table.All;
        var states = await Task.WhenAll(spaces.Select(StatusOfAsync));
        var json = exchange.StartJson();
        json.WriteStartObject();
        json.WriteStartArray("spaces"u8);
        for (var i = 0; i < states.Length; i++)
        {
            Write(json, spaces[i], states[i]);
        }

        json.WriteEndArray();
        json.WriteEndObject();
        await exchange.SendJsonAsync();
    }

    private async ValueTask CreateAsync(HttpExchange exchange)
    {
        BodyReader.LeaveUnread(exchange);
        await AnswerAsync(exchange, operations.CreateAsync);
    }

    private async ValueTask MoveAsync(HttpExchange exchange)
    {
        if (JsonMediaType.Check(exchange.RequestHeaders) is { } wrongType)
        {
            BodyReader.LeaveUnread(exchange);
            await exchange.SendErrorAsync(wrongType);
            return;
        }

        var body = await BodyReader.ReadAsync(exchange, MostBodyBytes, TooLong);
        await AnswerAsync(exchange, async prefix => body.Failure ?? (Read(body.Bytes) is { From: { } from, To: { } to }
            ? await operations.MoveAsync(prefix, from, to)
            : NotUnderstood));
    }

    private async ValueTask DeleteAsync(HttpExchange exchange)
    {
        BodyReader.LeaveUnread(exchange);
        var isForced = exchange.Target.Query is "force=true";
        await AnswerAsync(exchange, isForced ? operations.DeleteLostAsync : operations.DeleteAsync, takesParameters: isForced);
    }

    private async Task AnswerAsync(HttpExchange exchange, Func<byte[], Task<KevaFailure?>> operate, bool takesParameters = false)
    {
        var refusal = takesParameters ? null : ReadParameters.RefuseAny(exchange.Target.Query);
        byte[]? prefix = null;
        if (refusal is null
            && KeyDecoder.TryDecode(one!.NameIn(exchange.Target.Path), SpaceOperations.MostPrefixBytes, out prefix, out refusal))
        {
            refusal = exchange.Token is { } token && !token.Rights.MayWriteAllBelow(prefix)
                ? AccessGuard.LacksRight(token, $"write:{Encoding.UTF8.GetString(prefix)}*")
                : await operate(prefix);
        }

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

    private static RequestedMove? Read(byte[]? body)
    {
        try
        {
            return body is null ? null : JsonSerializer.Deserialize(body, SpacesJson.Default.SpaceRequest)?.Move;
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
            case { Replica: { } replica, Views: var views }:
                return SpaceStatus.Of(views.Current, replica.Statistics);
            case { Gateway: var remote }:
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

    private static void Write(Utf8JsonWriter json, Space space, SpaceStatus status)
    {
        json.WriteStartObject();
        json.WriteString("prefix"u8, space.Prefix.Span);
        if (status.Error is null)
        {
            json.WriteString("leader"u8, status.Leader);
            json.WriteNumber("keys"u8, status.Keys);
            json.WriteNumber("bytes"u8, status.Bytes);
        }

        WriteNames(json, "members"u8, SpaceMembers.Known(space).Members.Select(member => member.Name));
        if (!space.IsSettled)
        {
            WriteNames(json, "moving_to"u8, SpaceMembers.Wanted(space).Members.Select(member => member.Name));
        }

        if (space.IsEnding)
        {
            json.WriteBoolean("ending"u8, value: true);
        }

        HealthJson.Write(json, status.Health);
        json.WriteEndObject();
    }

    private static void WriteNames(Utf8JsonWriter json, ReadOnlySpan<byte> property, IEnumerable<string> names)
    {
        json.WriteStartArray(property);
        foreach (var name in names.Order(StringComparer.Ordinal))
        {
            json.WriteStringValue(name);
        }

        json.WriteEndArray();
    }
}

/// <summary>The body of a POST request to a space.</summary>
internal sealed record SpaceRequest(RequestedMove? Move);

/// <summary>The names of the member that loses its replica, and of the one that gets it.</summary>
internal sealed record RequestedMove(string? From, string? To);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow)]
[JsonSerializable(typeof(SpaceRequest))]
internal sealed partial class SpacesJson : JsonSerializerContext;
