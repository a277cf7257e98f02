using System.Text.Json;
using System.Text.Json.Serialization;
using Keva.Node.Gateway;
using Keva.Node.Gateway.Http;
using Keva.Node.Remoting;
using Keva.Store;
using Keva.Store.Commands;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Access;

/// <summary>
/// Sets what requests without a token may do in a cluster that has tokens. These rights are stored in a marker record, which exists once
/// the cluster requires tokens. Older releases ignore the rights in the record: if the record exists, they refuse all requests without a
/// token.
/// </summary>
/// <param name="store">The store, without any check of rights. No check is needed, because only administrators may use the route.</param>
/// <param name="book">The tokens.</param>
/// <param name="clock">Gives the time at which the rights are set.</param>
/// <param name="logger">Logs who sets the rights.</param>
internal sealed class AnonymousRights(IKeyValueStore store, TokenBook book, TimeProvider clock, ILogger logger)
{
    private const int MostBodyBytes = 128 * 1024;

    private static readonly KevaFailure TooLong = new(KevaError.BadRequest, $"The body has at most {MostBodyBytes} bytes.");

    private static readonly KevaFailure NotUnderstood = new(
        KevaError.BadRequest,
        """The body is like {"anonymous":["read:app/*","metrics"]}: the rights of requests without a token, or [] for none.""");

    private static readonly KevaFailure NoTokenYet = new(
        KevaError.Forbidden, "Requests without a token have all rights until the cluster has a token: create the first token.")
    {
        Right = "admin",
    };

    /// <summary>Handles <c>PATCH /v1/tokens</c>.</summary>
    public async ValueTask SetAsync(HttpExchange exchange)
    {
        if (JsonMediaType.Check(exchange.RequestHeaders) is { } wrongType)
        {
            BodyReader.LeaveUnread(exchange);
            await exchange.SendErrorAsync(wrongType);
            return;
        }

        var body = await BodyReader.ReadAsync(exchange, MostBodyBytes, TooLong);
        var rights = Read(body.Bytes);
        var failure = ReadParameters.RefuseAny(exchange.Target.Query) ?? body.Failure;
        failure ??= rights is null ? NotUnderstood : exchange.Token is null ? NoTokenYet : WhyNot(rights);
        if (failure is not null)
        {
            await exchange.SendErrorAsync(failure);
            return;
        }

        var outcome = await store.TransactAsync(Transaction.Of(StepFor(rights, exchange.Token!.Name)));
        if (outcome.Error is { } error)
        {
            await exchange.SendErrorAsync(error, store.View.LeaderMember);
            return;
        }

        await book.RefreshAsync();
        AccessLog.AnonymousRightsSet(logger, rights is [] ? "none" : string.Join(", ", rights!), exchange.Token.Name);
        await exchange.SendStatusAsync(StatusCodes.Status204NoContent);
    }

    /// <summary>Why requests without a token cannot have these rights; null if they can.</summary>
    public KevaFailure? WhyNot(string[] rights)
    {
        if (rights.Length > AccessRights.Most)
        {
            return new KevaFailure(KevaError.BadRequest, $"Requests without a token have at most {AccessRights.Most} rights.");
        }

        if (rights.Select(right => AccessRights.WhyNotAnonymous(right ?? "")).FirstOrDefault(problem => problem is not null) is { } problem)
        {
            return new KevaFailure(KevaError.BadRequest, $"'anonymous' cannot be read: {problem}.");
        }

        var unable = rights is [] ? [] : MembersWithoutThem();
        return unable is [] ? null : new KevaFailure(
            KevaError.UpgradeNeeded,
            $"Nodes of older releases refuse all requests without a token: {string.Join(", ", unable)} must run the present release, and "
            + "answer. Nothing was done.");
    }

    // The members whose release may not support rights for requests without a token. Such members might refuse those requests, while other
    // nodes serve them.
    private string[] MembersWithoutThem() =>
    [
        .. store.View.Members
            .Where(member => member.Status != MemberStatus.Joining && member.Abilities?.HasFlag(NodeAbilities.AnonymousRights) != true)
            .Select(member => member.Name),
    ];

    /// <summary>The transaction step that writes the rights, either when the first token is created or later.</summary>
    /// <param name="rights">The new rights; empty for none, null to keep the present ones.</param>
    /// <param name="setter">The name of the token that sets the rights; null if the rights are set when the first token is created.</param>
    public TransactionStep StepFor(string[]? rights, string? setter = null)
    {
        var token = rights is null ? book.Current.Anonymous : AccessToken.Anonymous(new AccessRights(rights), clock.GetUtcNow(), setter);
        return TransactionStep.Set(SystemKeys.Tokens, token is null or { Rights.Texts: [] } ? default : token.Write());
    }

    private static string[]? Read(byte[]? body)
    {
        try
        {
            return body is null ? null : JsonSerializer.Deserialize(body, AnonymousRightsJson.Default.AnonymousRightsRequest)?.Anonymous;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}

/// <summary>The body of a request that sets what requests without a token may do.</summary>
internal sealed record AnonymousRightsRequest(string[]? Anonymous);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    AllowDuplicateProperties = false)]
[JsonSerializable(typeof(AnonymousRightsRequest))]
internal sealed partial class AnonymousRightsJson : JsonSerializerContext;
