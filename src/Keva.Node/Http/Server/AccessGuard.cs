using Keva.Api;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Http.Requests;
using Keva.Node.Security;
using Keva.Node.Services;
using Keva.Node.Services.Access;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Http.Server;

/// <summary>
/// Admits or refuses each request based on its token and the route's <see cref="RouteAccess"/>. An admitted request gets the
/// <see cref="NodeServices"/> for its token.
/// </summary>
/// <param name="services">The services, without any check of rights.</param>
/// <param name="registry">The tokens.</param>
/// <param name="memory">Knows the bootstrap secret, and whether an operator may create another token with the right <c>admin</c>.</param>
/// <param name="clients">Counts the requests without a token.</param>
/// <param name="logger">Logs who changes the cluster.</param>
/// <param name="timeout">How long a request waits for the node to learn which tokens the cluster has.</param>
internal sealed class AccessGuard(
    NodeServices services, TokenRegistry registry, IAccessState memory, AnonymousClients clients, TimeSpan timeout, ILogger logger)
{
    /// <summary>
    /// While a request waits for the node to learn the cluster's tokens, the node checks this many times whether it should refuse the
    /// request. A refusal makes the client try another node. One check is not enough: until the node has loaded its data, it may not know
    /// that other nodes exist.
    /// </summary>
    private const int MaxPolls = 10;

    private static readonly KevaFailure NoToken = new(
        KevaError.Unauthenticated,
        "This cluster asks for a token: send 'Authorization: Bearer TOKEN', or the token as the password of Basic.");

    private static readonly KevaFailure NoTokenInHeader = new(
        KevaError.Unauthenticated,
        "The header 'Authorization' has no token: send 'Authorization: Bearer TOKEN', or the token as the password of Basic.");

    private static readonly KevaFailure WrongToken = new(
        KevaError.Unauthenticated, "There is no such token: it is misspelt, was revoked, or has expired.");

    private static readonly KevaFailure NoTokenYet = new(
        KevaError.Unauthenticated, "There is no such token: this cluster has none yet. It is new, or all its nodes have lost their data.");

    private static readonly KevaFailure TokensUnknown = new(
        KevaError.NotReady, "This node does not know yet which tokens the cluster has; nothing was done, try again.");

    private static readonly KevaFailure NoLeader = new(KevaError.NoLeader, "no leader was found in time; nothing was done");

    private static readonly KevaFailure NoFounder = new(
        KevaError.Unauthenticated,
        "To create the first token, "
        + "run 'keva token create NAME --allow admin --bootstrap --working-directory DIR' with the working directory of this node.");

    private static readonly AccessToken Nobody = new("nobody", "", new AccessRights([]), default, CreatedBy: null, ExpiresAt: null);

    private readonly NodeServices noRights = services.For(Nobody);

    /// <inheritdoc cref="ClusterViewHolder.IsBlank"/>
    public required Func<bool> IsBlank { get; init; }

    private KevaFailure NoData => new(KevaError.NotReady, $"This node has no data, so it knows no token: {services.View.NotReadyReason}")
    {
        Reason = ErrorReasons.NoData,
    };

    /// <summary>
    /// Whether the node knows enough to decide about the request at once. If not, the caller must first call <see cref="WaitAsync"/>.
    /// </summary>
    public bool CanDecide(HttpExchange exchange, RouteAccess access) =>
        registry.IsKnown
        || IsSupervisor(exchange, access)
        || (IsLocalRequest(exchange, access) && !DependsOnAnonymousRights(exchange, access));

    /// <summary>
    /// Waits until a node that has just started knows the cluster's tokens. Returns null if the request may proceed, and an error
    /// otherwise.
    /// </summary>
    public async ValueTask<KevaFailure?> WaitAsync(HttpExchange exchange, RouteAccess access)
    {
        if (services.View is { ClusterId: null } view)
        {
            return new KevaFailure(KevaError.Joining, view.NotReadyReason ?? "this node is not yet part of a cluster");
        }

        var needsCluster = access is (RouteAccess.Keys or RouteAccess.Backups) && !IsLocalRequest(exchange, access);
        for (var poll = 0; poll < MaxPolls; poll++)
        {
            if (needsCluster && services.View.StartingFailure is { } refusal)
            {
                return refusal;
            }

            if (await registry.WaitAsync(timeout / MaxPolls, exchange.Aborted))
            {
                return null;
            }
        }

        // Without a leader, the node still serves its own status, and still accepts requests to the gossip API.
        if (services.View.LeaderMember is not null)
        {
            return TokensUnknown;
        }

        return needsCluster ? NoLeader : null;
    }

    /// <summary>Returns null if the request may proceed. The exchange then holds the services with the rights of the request.</summary>
    public KevaFailure? Admit(HttpExchange exchange, RouteAccess access)
    {
        var tokens = registry.Current;
        if (access == RouteAccess.Anyone || IsSupervisor(exchange, access) || (!tokens.AreRequired && access != RouteAccess.Founders))
        {
            exchange.SetCaller(tokens.AreRequired ? null : tokens.Anonymous, tokens.AreRequired ? noRights : services);
            return null;
        }

        var header = exchange.RequestHeaders.Authorization;
        if (header.Count == 0 && tokens.AreRequired)
        {
            return AdmitAnonymous(exchange, access, tokens);
        }

        if (header.Count != 1 || !TokenSecret.TryRead(header.ToString(), out var secret))
        {
            return tokens.AreRequired ? NoTokenInHeader : NoFounder;
        }

        // A token may have been revoked while this node was stopped. This node forwards writes to the leader, which does not check the
        // request's token again. So refuse the request until the cluster has confirmed this node's list of tokens.
        if (!tokens.AreConfirmed && !IsLocalRequest(exchange, access))
        {
            return TokensUnknown;
        }

        // Most requests on a connection carry the same token as the request before.
        if (exchange.Token is { } known && !known.Revoked.IsCancellationRequested && exchange.Secret == secret)
        {
            return Authorize(exchange, known, access);
        }

        if (tokens.WithSecret(secret) is not { } token)
        {
            var isOperator = tokens.AwaitFirstToken && exchange.Method == "POST" && registry.IsOperatorSecret(secret);
            if (access != RouteAccess.Founders || !(isOperator || memory.IsBootstrapSecret(secret)))
            {
                // A client that is told that its token is wrong may discard the token. So report a wrong token only if the cluster has
                // confirmed this node's list of tokens.
                if (!tokens.AreConfirmed)
                {
                    return services.View.ClusterId is null || IsBlank() ? NoData : TokensUnknown;
                }

                var refusal = tokens.AwaitFirstToken ? NoTokenYet : WrongToken;
                return tokens.AreRequired ? refusal : NoFounder;
            }

            exchange.SetCaller(token: null, noRights, secret);

            return tokens.HasAdmin && !(exchange.Method == "POST" && memory.IsBootstrapRequested) ? TokenService.AnotherIsAdmin : null;
        }

        exchange.SetCaller(token, services.For(token), secret);
        return Authorize(exchange, token, access);
    }

    private bool IsSupervisor(HttpExchange exchange, RouteAccess access) => access == RouteAccess.Supervisors
        && TokenSecret.TryRead(exchange.RequestHeaders.Authorization.ToString(), out var secret) && memory.IsBootstrapSecret(secret);

    private KevaFailure? AdmitAnonymous(HttpExchange exchange, RouteAccess access, Tokens tokens)
    {
        // Anybody can send a request without a token, and the rights of such requests may have been reduced while this node was stopped. So
        // do not rely on the rights stored on this node's disk until the cluster has confirmed them.
        var mayBeLoading = !registry.IsLoaded && services.View.ClusterId is not null;
        if (!tokens.AreConfirmed && (mayBeLoading || tokens.Anonymous is not null))
        {
            return TokensUnknown;
        }

        if (tokens.Anonymous is not { } anonymous)
        {
            return NoToken;
        }

        clients.Record(exchange.ClientAddress);
        if (!ReferenceEquals(exchange.Token, anonymous))
        {
            exchange.SetCaller(anonymous, services.For(anonymous));
        }

        return Authorize(exchange, anonymous, access);
    }

    // After a restart, a node must first ask the cluster what requests without a token may do. A node that belongs to no cluster skips this
    // step, because it has nobody to ask.
    private bool DependsOnAnonymousRights(HttpExchange exchange, RouteAccess access) =>
        access != RouteAccess.Anyone
        && registry.Current.AreRequired
        && exchange.RequestHeaders.Authorization.Count == 0
        && services.View.ClusterId is not null;

    // Whether the node can serve the request without a leader. That is true for reads of the node's own data and status. While the node
    // belongs to no cluster, it is also true for requests that tell the node which cluster to join.
    private bool IsLocalRequest(HttpExchange exchange, RouteAccess access)
    {
        var isRead = exchange.Method is "GET" or "HEAD";
        return access switch
        {
            RouteAccess.Anyone or RouteAccess.Metrics => true,
            RouteAccess.Keys => isRead && AsksForStaleRead(exchange.Target.Query),
            RouteAccess.Backups => false,
            _ => isRead || services.View.ClusterId is null,
        };
    }

    private static bool AsksForStaleRead(ReadOnlySpan<char> query)
    {
        while (ReadParameters.TryTake(ref query, out var name, out var value))
        {
            if (name is "consistency")
            {
                return value is "stale";
            }
        }

        return false;
    }

    private KevaFailure? Authorize(HttpExchange exchange, AccessToken token, RouteAccess access)
    {
        var refusal = CheckRights(token, access);
        if (refusal is null && access is (RouteAccess.Operators or RouteAccess.Admins) && exchange.Method is not ("GET" or "HEAD"))
        {
            var caller = token.IsAnonymous ? $"somebody without a token at {exchange.ClientAddress}" : token.Name;
            AccessLog.Commanded(logger, exchange.Method, exchange.Route, caller);
        }

        return refusal;
    }

    private static KevaFailure? CheckRights(AccessToken token, RouteAccess access)
    {
        var rights = token.Rights;
        return access switch
        {
            RouteAccess.Clients or RouteAccess.Keys => MissingRight.ForClient(token),
            RouteAccess.Metrics => rights.MayReadMetrics ? null : MissingRight.Named(token, "metrics"),
            RouteAccess.Backups => rights.MayBackUp ? null : MissingRight.Named(token, "backup"),
            RouteAccess.Tokens => null,
            RouteAccess.Observers => rights.MayObserve ? null : MissingRight.Named(token, AccessRights.Observe),
            RouteAccess.Operators or RouteAccess.Supervisors => rights.MayOperate ? null : MissingRight.Named(token, "operate"),
            _ => rights.IsAdmin ? null : MissingRight.Named(token, "admin"),
        };
    }
}
