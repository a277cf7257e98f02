using Keva.Node.Contracts;
using Keva.Node.Security;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Services.Access;

/// <summary>What a node knows about tokens, and about requests without a token. All fronts admit their clients by it.</summary>
internal sealed class AccessControl : IAsyncDisposable
{
    private readonly DateTimeOffset startedAt = TimeProvider.System.GetUtcNow();

    /// <param name="directory">The node's working directory.</param>
    /// <param name="settings">Say whether the node requires a token even before the first token exists.</param>
    /// <param name="store">The store, without any check of rights.</param>
    /// <param name="logger">Receives the log lines that say which token used which right.</param>
    public AccessControl(string directory, SecuritySettings settings, IKeyStore store, ILogger logger)
    {
        Logger = logger;
        State = new AccessFiles(directory, logger);
        Registry = new TokenRegistry(store, State, TimeProvider.System, isClosed: settings.RequiresTokens)
        {
            BootstrapHash = settings.BootstrapHash,
        };
        Service = new TokenService(store, Registry, State, TimeProvider.System, logger);
    }

    public TokenRegistry Registry { get; }

    public TokenService Service { get; }

    public IAccessState State { get; }

    public ILogger Logger { get; }

    /// <summary>The tokens as this node knows them now.</summary>
    public Tokens Tokens => Registry.Current;

    /// <summary>Counts the requests without a token.</summary>
    public AnonymousClients Anonymous { get; } = new(TimeProvider.System);

    /// <summary>What requests without a token may do, and which clients send such requests.</summary>
    public AnonymousMeasurements Measurements
    {
        get
        {
            if (Tokens is not { AreRequired: true, Anonymous: { } anonymous })
            {
                return new AnonymousMeasurements(Anonymous.Requests, [], default, [])
                {
                    IsUnlimited = Tokens is { AreRequired: false, AreConfirmed: true },
                };
            }

            var since = anonymous.CreatedAt > startedAt ? anonymous.CreatedAt : startedAt;
            return new AnonymousMeasurements(Anonymous.Requests, anonymous.Rights.Texts, since, Anonymous.Current);
        }
    }

    public ValueTask DisposeAsync() => Registry.DisposeAsync();
}
