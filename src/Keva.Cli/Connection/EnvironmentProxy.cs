using System.Net;

namespace Keva.Cli.Connection;

/// <summary>
/// The proxy from the environment (<c>http_proxy</c>, <c>no_proxy</c>). It is never used for connections to this machine itself.
/// </summary>
internal sealed class EnvironmentProxy : IWebProxy
{
    public static EnvironmentProxy Instance { get; } = new();

    public ICredentials? Credentials
    {
        get => HttpClient.DefaultProxy.Credentials;
        set => throw new NotSupportedException("they are those of the environment");
    }

    public Uri? GetProxy(Uri destination) => IsBypassed(destination) ? null : HttpClient.DefaultProxy.GetProxy(destination);

    public bool IsBypassed(Uri host) => IsThisMachine(host) || HttpClient.DefaultProxy.IsBypassed(host);

    private static bool IsThisMachine(Uri url) =>
        url.IsLoopback
        || url.IdnHost.TrimEnd('.').EndsWith(".localhost", StringComparison.OrdinalIgnoreCase) // RFC 6761, section 6.3
        || (IPAddress.TryParse(url.IdnHost, out var address)
            && (IPAddress.IsLoopback(address) || address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any)));
}
