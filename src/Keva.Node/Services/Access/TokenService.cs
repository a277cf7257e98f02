using System.Text;
using Keva.Api;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Security;
using Keva.Store;
using Keva.Store.Commands;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Services.Access;

/// <summary>
/// Creates and revokes tokens, and sets what requests without a token may do. Only administrators and the creator of the first token may
/// call this class.
/// </summary>
/// <remarks>The rights of requests without a token are in the record that exists once the cluster requires tokens.</remarks>
/// <param name="store">The store, without any check of rights.</param>
/// <param name="state">Knows whether an operator may create another token with the right <c>admin</c>.</param>
internal sealed class TokenService(IKeyStore store, TokenRegistry registry, IAccessState state, TimeProvider clock, ILogger logger)
{
    public const int MaxNameBytes = 128;

    public static readonly KevaFailure AnotherIsAdmin = new(
        KevaError.Forbidden,
        "The cluster has a token with the right 'admin' already: create all other tokens with it. "
        + $"If that token is lost, put an empty file '{AccessFiles.BootstrapAgainFile}' into the node's working directory and try again.")
    {
        Right = "admin",
    };

    /// <summary>The maximum number of tokens. Each node holds all of them in memory.</summary>
    private const int MaxCount = 10_000;

    private static readonly KevaFailure NoTokenYet = new(
        KevaError.Forbidden, "Requests without a token have all rights until the cluster has a token: create the first token.")
    {
        Right = "admin",
    };

    /// <param name="timeToLive">Null if the token never expires.</param>
    /// <param name="creator">Null for somebody who has shown the bootstrap secret.</param>
    /// <param name="shown">The secret with which the request was admitted.</param>
    public async Task<(string? Secret, KevaFailure? Failure)> CreateAsync(
        TokenRequest wanted, TimeSpan? timeToLive, AccessToken? creator, string? shown)
    {
        var isOperator = registry.IsOperatorSecret(shown);
        if ((ValidateRequest(wanted) ?? ValidateCreator(creator, wanted) ?? ValidateSecret(wanted.Token, isOperator)) is { } refusal)
        {
            return (null, refusal);
        }

        // Use one list for this check and for the transaction's condition, so that each permission yields only one token.
        var tokens = registry.Current;
        if (isOperator && !tokens.AwaitFirstToken)
        {
            return (null, new KevaFailure(KevaError.PreconditionFailed, "Somebody created the first token at the same moment."));
        }

        var replacesLostAdmin = creator is null && tokens.HasAdmin;
        if (replacesLostAdmin && !state.TryTakeBootstrapRequest())
        {
            return (null, AnotherIsAdmin);
        }

        var secret = wanted.Token ?? TokenSecret.Create();
        var token = new AccessToken(
            wanted.Name, TokenSecret.HashOf(secret), new AccessRights(wanted.Allow), clock.GetUtcNow(), creator?.Name, ExpiresAt: null);
        var key = SystemKeys.Token(Encoding.UTF8.GetBytes(token.Name));
        var step = TransactionStep.Set(key, token.Write()) with { TimeToLive = (long)(timeToLive?.TotalMilliseconds ?? 0) };
        var creation = new Transaction([Condition.RevisionIs(key, 0)], [step], []);
        if (creator is null)
        {
            // If two clients create the first token at the same time, this condition lets only one client succeed.
            var isFirst = Condition.RevisionIs(SystemKeys.Tokens, tokens.MarkRevision);
            creation = new Transaction([.. creation.If, isFirst], [step, AnonymousStepFor(wanted.Anonymous)], []);
        }

        var outcome = await store.TransactAsync(creation);
        if (outcome.Error is not null || !outcome.Transaction!.Succeeded)
        {
            if (replacesLostAdmin)
            {
                // Even if the outcome is unknown, nobody learns the secret.
                state.RestoreBootstrapRequest();
            }

            return (null, outcome.Error ?? new KevaFailure(
                KevaError.PreconditionFailed,
                $"There is a token '{token.Name}' already, or somebody created the first token at the same moment. "
                + "Revoke the old token, or choose another name."));
        }

        await registry.RefreshAsync();
        var founder = isOperator ? "somebody with the operator's secret" : "somebody who can read this node's data";
        AccessLog.Created(logger, token.Name, string.Join(", ", token.Rights.Texts), token.CreatedBy ?? founder);
        return (secret, null);
    }

    /// <summary>Reads the tokens again, because a read converts their expiry times to this node's clock, which may have been set.</summary>
    public async Task<Tokens> ListAsync()
    {
        await registry.RefreshAsync();
        return registry.Current;
    }

    public async Task<KevaFailure?> RevokeAsync(string name, AccessToken revoker)
    {
        if (registry.Current.ByHash.Values.Where(token => token.Rights.IsAdmin).ToArray() is [var last] && last.Name == name)
        {
            return new KevaFailure(
                KevaError.PreconditionFailed, $"'{name}' is the last token with the right 'admin'; create another one first.");
        }

        var outcome = await store.TransactAsync(Transaction.Of(TransactionStep.Delete(SystemKeys.Token(Encoding.UTF8.GetBytes(name)))));
        if (outcome.Error is not null || outcome.Transaction!.Steps[0].IsNone)
        {
            return outcome.Error ?? new KevaFailure(KevaError.NotFound, "There is no such token.");
        }

        await registry.RefreshAsync();
        AccessLog.Revoked(logger, name, revoker.Name);
        return null;
    }

    /// <param name="setter">Null for somebody who has shown the bootstrap secret.</param>
    public async Task<KevaFailure?> SetAnonymousRightsAsync(string[] rights, AccessToken? setter)
    {
        if (setter is null)
        {
            return NoTokenYet;
        }

        if ((ValidateAnonymous(rights) ?? (await store.TransactAsync(Transaction.Of(AnonymousStepFor(rights, setter.Name)))).Error)
            is { } failure)
        {
            return failure;
        }

        await registry.RefreshAsync();
        AccessLog.AnonymousRightsSet(logger, rights is [] ? "none" : string.Join(", ", rights), setter.Name);
        return null;
    }

    /// <summary>Why requests without a token cannot have these rights; null if they can.</summary>
    private static KevaFailure? ValidateAnonymous(string[] rights)
    {
        if (rights.Length > AccessRights.MaxCount)
        {
            return Invalid($"Requests without a token have at most {AccessRights.MaxCount} rights.");
        }

        var problem = rights.Select(right => AccessRights.ValidateAnonymous(right ?? "")).OfType<string>().FirstOrDefault();
        return problem is null ? null : Invalid($"'anonymous' cannot be read: {problem}.");
    }

    private static KevaFailure Invalid(string message) => new(KevaError.BadRequest, message);

    // The operator's secret works once. So its owner saves a token first, and then a lost answer locks nobody out.
    private KevaFailure? ValidateSecret(string? chosen, bool isOperator) =>
        chosen is null || (isOperator && TokenSecret.IsWellFormed(chosen) && !registry.IsOperatorSecret(chosen))
            ? null
            : Invalid("'token' is allowed only with the operator's secret. It is 'keva_' and 32 new random bytes in base64url.");

    private KevaFailure? ValidateRequest(TokenRequest wanted)
    {
        if (wanted.Allow.Count is 0 or > AccessRights.MaxCount)
        {
            return Invalid($"A token has from 1 to {AccessRights.MaxCount} rights in 'allow'.");
        }

        if (wanted.Allow.Select(AccessRights.Validate).FirstOrDefault(problem => problem is not null) is { } problem)
        {
            return Invalid($"'allow' cannot be read: {problem}.");
        }

        if (Encoding.UTF8.GetByteCount(wanted.Name) > MaxNameBytes || wanted.Name.Any(char.IsControl))
        {
            return Invalid($"A token's name is a line of text with 1 to {MaxNameBytes} bytes.");
        }

        return registry.Current.ByHash.Count >= MaxCount
            ? new KevaFailure(KevaError.Busy, $"There are {MaxCount} tokens already; revoke those that nobody needs.")
            : null;
    }

    private static KevaFailure? ValidateCreator(AccessToken? creator, TokenRequest wanted)
    {
        if (creator is not null)
        {
            return wanted.Anonymous is null ? null : Invalid(
                "'anonymous' is allowed only with the first token. "
                + "To change the rights of requests without a token later, use PATCH /v1/tokens.");
        }

        if (!wanted.Allow.Contains("admin", StringComparer.Ordinal))
        {
            return Invalid("The first token needs the right 'admin': without it, nobody could create another token.");
        }

        return wanted.Anonymous is { } rights ? ValidateAnonymous(rights) : null;
    }

    /// <param name="rights">The new rights; empty for none, null to keep the current ones.</param>
    /// <param name="setter">The name of the token that sets the rights; null if the rights are set with the first token.</param>
    private TransactionStep AnonymousStepFor(string[]? rights, string? setter = null)
    {
        var token = rights is null
            ? registry.Current.Anonymous
            : AccessToken.Anonymous(new AccessRights(rights), clock.GetUtcNow(), setter);
        return TransactionStep.Set(SystemKeys.Tokens, token is null or { Rights.Texts: [] } ? default : token.Write());
    }
}
