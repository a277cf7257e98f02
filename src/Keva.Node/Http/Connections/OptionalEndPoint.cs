using System.Net;
using Microsoft.AspNetCore.Connections;

namespace Keva.Node.Http.Connections;

/// <summary>An address that the server does without if it cannot be bound, for example because another program has it.</summary>
internal sealed class OptionalEndPoint(IPAddress address, int port) : IPEndPoint(address, port)
{
    /// <summary>The URL that Kestrel lists for this address although the server does not listen there; null if the server does.</summary>
    public string? UnboundUrl { get; private set; }

    /// <summary>Returns a listener that accepts nothing, because Kestrel needs one for each address.</summary>
    public IConnectionListener GiveUp()
    {
        UnboundUrl = $"{Uri.UriSchemeHttp}://{this}";
        return new NoListener(this);
    }

    private sealed class NoListener(EndPoint endPoint) : IConnectionListener
    {
        public EndPoint EndPoint => endPoint;

        public ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default) => default;

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => default;

        public ValueTask DisposeAsync() => default;
    }
}
