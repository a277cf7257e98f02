using Keva.Node.Contracts;
using Keva.Node.Security;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Services.Access;

/// <summary>What a node knows about tokens, and about requests without a token. All fronts admit their clients by it.</summary>
internal sealed class AccessControl : IAsyncDisposable
{
    public const string LogCategory = "Keva.Access";

    private readonly DateTimeOffset startedAt;

    /// <param name="state">What the node remembers across a restart.</param>
    /// <param name="settings">Say whether the node requires a token even before the first token exists.</param>
    /// <param name="store">The store, without any check of rights.</param>
    /// <param name="logger">Receives the log lines that say which token used which right.</param>
    public AccessControl(IAccessState state, SecuritySettings settings, IKeyStore store, TimeProvider clock, ILogger logger)
    {
        Logger = logger;
        State = state;
        startedAt = clock.GetUtcNow();
        Anonymous = new AnonymousClients(clock);
        Registry = new TokenRegistry(store, State, clock, isClosed: settings.RequiresTokens)
        {
            BootstrapHash = settings.BootstrapHash,
        };
        Service = new TokenService(store, Registry, State, clock, logger);
    }

    public TokenRegistry Registry { get; }

    public TokenService Service { get; }

    public IAccessState State { get; }

    public ILogger Logger { get; }

    /// <summary>The tokens as this node knows them now.</summary>
    public Tokens Tokens => Registry.Current;

    /// <summary>Counts the requests without a token.</summary>
    public AnonymousClients Anonymous { get; }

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
