using System.Globalization;
using Keva.Node.Base.Text;

namespace Keva.Node.Base.Network;

/// <summary>Reads addresses of the form <c>host:port</c>, with an IPv6 address in brackets.</summary>
/// <remarks>
/// <see cref="HostAndPort"/> is for this node's settings and is stricter. This parser is for addresses that other nodes send,
/// and checks only what is needed to connect.
/// </remarks>
internal static class PeerAddress
{
    /// <summary>Splits an address into its host, without brackets, and its port from 1 to 65535.</summary>
    public static bool TryParse(string address, out string host, out int port)
    {
        host = "";
        port = 0;
        var colon = address.LastIndexOf(':');
        if (colon < 1
            || !NumberParser.TryParse(address.AsSpan(colon + 1), NumberStyles.None, out port)
            || port is < 1 or > ushort.MaxValue)
        {
            return false;
        }

        host = address[..colon];
        if (host[0] == '[' && host[^1] == ']')
        {
            host = host[1..^1];
            return host.Contains(':', StringComparison.Ordinal);
        }

        return !host.AsSpan().ContainsAny('[', ']', ':');
    }
}
