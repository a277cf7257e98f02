using Keva.Node.Base.Security;
using Keva.Node.Gateway;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Service.Access;

/// <summary>What a node knows about tokens, and about requests without a token. All fronts admit their clients by it.</summary>
internal sealed class AccessControl : IAsyncDisposable
{
    private readonly DateTimeOffset startedAt = TimeProvider.System.GetUtcNow();

    /// <param name="directory">The node's working directory.</param>
    /// <param name="isClosed">Whether the node requires a token even before the first token exists.</param>
    /// <param name="store">The store, without any check of rights.</param>
    /// <param name="logger">Receives the log lines that say which token used which right.</param>
    public AccessControl(string directory, bool isClosed, IKeyValueStore store, ILogger logger)
    {
        Logger = logger;
        Memory = new AccessFiles(directory, logger);
        Book = new TokenBook(store, Memory, TimeProvider.System, isClosed);
        Service = new TokenService(store, Book, Memory, TimeProvider.System, logger);
    }

    public TokenBook Book { get; }

    public TokenService Service { get; }

    public IAccessMemory Memory { get; }

    public ILogger Logger { get; }

    /// <summary>The tokens as this node knows them now.</summary>
    public Tokens Tokens => Book.Current;

    /// <summary>Counts the requests without a token.</summary>
    public AnonymousClients Anonymous { get; } = new(TimeProvider.System);

    /// <summary>What requests without a token may do, and which clients send such requests.</summary>
    public AnonymousSigns Signs
    {
        get
        {
            if (Tokens is not { AreAsked: true, Anonymous: { } anonymous })
            {
                return new AnonymousSigns(Anonymous.Requests, [], default, []);
            }

            var since = anonymous.CreatedAt > startedAt ? anonymous.CreatedAt : startedAt;
            return new AnonymousSigns(Anonymous.Requests, anonymous.Rights.Texts, since, Anonymous.Current);
        }
    }

    public ValueTask DisposeAsync() => Book.DisposeAsync();
}
