using Keva.Node.Base.Security;
using Keva.Node.Fronts.Http.Requests;
using Keva.Node.Gateway;
using Keva.Node.Gateway.Http;
using Keva.Node.Remoting;
using Keva.Store;
using Keva.Store.Commands;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Service.Access;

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
    private static readonly JsonForm Form = new(128 * 1024)
    {
        Usage = """The body is like {"anonymous":["read:app/*","metrics"]}: the rights of requests without a token, or [] for none.""",
    };

    private static readonly KevaFailure NoTokenYet = new(
        KevaError.Forbidden, "Requests without a token have all rights until the cluster has a token: create the first token.")
    {
        Right = "admin",
    };

    /// <summary>Handles <c>PATCH /v1/tokens</c>.</summary>
    public async ValueTask<KevaFailure?> SetAsync(HttpExchange exchange)
    {
        var request = await JsonRequest.ReadAsync(exchange, Form);
        var rights = request.Texts("anonymous");
        request.Require(rights is not null, "The property 'anonymous' is missing.");
        var failure = request.Failure ?? (exchange.Token is null ? NoTokenYet : WhyNot(rights!));
        if (failure is not null)
        {
            return failure;
        }

        var outcome = await store.TransactAsync(Transaction.Of(StepFor(rights, exchange.Token!.Name)));
        if (outcome.Error is { } error)
        {
            return error;
        }

        await book.RefreshAsync();
        AccessLog.AnonymousRightsSet(logger, rights is [] ? "none" : string.Join(", ", rights!), exchange.Token.Name);
        await exchange.SendStatusAsync(StatusCodes.Status204NoContent);
        return null;
    }

    /// <summary>Why requests without a token cannot have these rights; null if they can.</summary>
    public KevaFailure? WhyNot(string[] rights)
    {
        if (rights.Length > AccessRights.MaxCount)
        {
            return new KevaFailure(KevaError.BadRequest, $"Requests without a token have at most {AccessRights.MaxCount} rights.");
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
}
