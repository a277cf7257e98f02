using Keva.Node.Base.Network;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Http.Answers;
using Keva.Node.Security.Tls;

namespace Keva.Node.Http.Server;

/// <summary>
/// The HTTP addresses of the members, as origins (RFC 6454). The dashboards of the cluster's nodes come from these origins. If the member
/// that served a dashboard fails, the dashboard connects to another member.
/// </summary>
internal sealed class MemberOrigins(IKeyStore service)
{
    private const string HttpPrefix = "http://";
    private const string HttpsPrefix = "https://";

    private CachedOrigins? cached;

    /// <summary>
    /// Returns the origins that a content security policy can list. A policy cannot list IPv6 addresses (CSP Level 3 §2.3.1).
    /// </summary>
    /// <param name="isSecured">Whether the page that connects to these origins was loaded over HTTPS.</param>
    public IReadOnlyList<string> CspOrigins(bool isSecured) => isSecured ? Current().HttpsOrigins : Current().HttpOrigins;

    /// <summary>
    /// Returns whether the origin has the address of a member and a scheme that this member accepts. All names of the loopback interface
    /// count as equal.
    /// </summary>
    public bool Contains(string origin)
    {
        var isSecured = origin.StartsWith(HttpsPrefix, StringComparison.Ordinal);
        if (!isSecured && !origin.StartsWith(HttpPrefix, StringComparison.Ordinal))
        {
            return false;
        }

        // Browsers leave out the default port.
        var authority = origin[(isSecured ? HttpsPrefix : HttpPrefix).Length..];
        var defaultPort = isSecured ? ":443" : ":80";
        return (HostAndPort.TryParse(authority, out var address, out _)
            || HostAndPort.TryParse(authority + defaultPort, out address, out _))
            && Current().SocketNames.Contains((isSecured, address.SocketName));
    }

    private CachedOrigins Current()
    {
        var view = service.View;
        var current = Volatile.Read(ref cached);
        if (current is null || !ReferenceEquals(current.View, view))
        {
            current = Read(view);
            Volatile.Write(ref cached, current);
        }

        return current;
    }

    private static CachedOrigins Read(ClusterView view)
    {
        // If a member does not answer, assume that it accepts the same schemes as this node.
        var own = view.Members.FirstOrDefault(member => member.Id == view.Self)?.Tls ?? TlsMode.Off;
        var seen = new HashSet<string>(StringComparer.Ordinal);
        var socketNames = new HashSet<(bool IsSecured, string Name)>();
        var httpOrigins = new List<string>();
        var httpsOrigins = new List<string>();
        foreach (var member in view.Members)
        {
            // Skip joining nodes: the cluster has not accepted them yet, so their addresses cannot be trusted.
            if (member.Status == MemberStatus.Joining
                || !HostAndPort.TryParse(member.HttpAddress, out var address, out _)
                || !seen.Add(address.SocketName))
            {
                continue;
            }

            var tls = member.Tls ?? own;
            if (tls.AcceptsPlaintext())
            {
                socketNames.Add((false, address.SocketName));
            }

            if (tls.AcceptsTls())
            {
                socketNames.Add((true, address.SocketName));
            }

            if (!address.Host.Contains(':', StringComparison.Ordinal))
            {
                httpOrigins.Add(MemberUrl.SchemeOf(tls, isSecured: false) + address);
                httpsOrigins.Add(MemberUrl.SchemeOf(tls, isSecured: true) + address);
            }
        }

        return new CachedOrigins(view, socketNames, httpOrigins, httpsOrigins);
    }

    private sealed record CachedOrigins(
        ClusterView View,
        HashSet<(bool IsSecured, string Name)> SocketNames,
        IReadOnlyList<string> HttpOrigins,
        IReadOnlyList<string> HttpsOrigins);
}
