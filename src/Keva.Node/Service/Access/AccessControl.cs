using Keva.Node.Base.Security;
using Keva.Node.Fronts.Http.Routes.Cluster;
using Keva.Node.Fronts.Http.Server;
using Keva.Node.Gateway;
using Keva.Node.Gateway.Http;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Service.Access;

/// <summary>Checks the tokens of requests, serves the routes that manage tokens, and counts requests without a token.</summary>
internal sealed class AccessControl : IAsyncDisposable
{
    private readonly TokenBook book;
    private readonly AnonymousClients clients = new(TimeProvider.System);
    private readonly DateTimeOffset startedAt = TimeProvider.System.GetUtcNow();

    /// <param name="directory">The node's working directory.</param>
    /// <param name="isClosed">Whether the node requires a token even before the first token exists.</param>
    /// <param name="timeout">How long a request waits for the node to learn which tokens the cluster has.</param>
    /// <param name="store">The store, without any check of rights.</param>
    /// <param name="logger">Receives the log lines that say which token used which right.</param>
    public AccessControl(string directory, bool isClosed, TimeSpan timeout, IKeyValueStore store, ILogger logger)
    {
        var files = new AccessFiles(directory, logger);
        book = new TokenBook(store, files, TimeProvider.System, isClosed);
        Guard = new AccessGuard(store, book, files, clients, timeout, logger);
        var anonymous = new AnonymousRights(store, book, TimeProvider.System, logger);
        Routes = [.. new TokensEndpoint(store, book, anonymous, files, TimeProvider.System, logger).Routes];
    }

    public AccessGuard Guard { get; }

    /// <summary>The tokens as this node knows them now.</summary>
    public Tokens Tokens => book.Current;

    /// <summary>Counts the requests without a token.</summary>
    public AnonymousClients Anonymous => clients;

    public IReadOnlyList<HttpRoute> Routes { get; }

    /// <summary>What requests without a token may do, and which clients send such requests.</summary>
    public AnonymousSigns Signs
    {
        get
        {
            if (book.Current is not { AreAsked: true, Anonymous: { } anonymous })
            {
                return new AnonymousSigns(clients.Requests, [], default, []);
            }

            var since = anonymous.CreatedAt > startedAt ? anonymous.CreatedAt : startedAt;
            return new AnonymousSigns(clients.Requests, anonymous.Rights.Texts, since, clients.Current);
        }
    }

    public ValueTask DisposeAsync() => book.DisposeAsync();
}
