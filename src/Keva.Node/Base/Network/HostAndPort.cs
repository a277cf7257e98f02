using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Keva.Node.Base.Text;

namespace Keva.Node.Base.Network;

/// <summary>An address of the form <c>host:port</c>; the host is a name, an IPv4 address, or an IPv6 address without brackets.</summary>
internal sealed record HostAndPort(string Host, int Port)
{
    private const int MaxHostName = 253;

    /// <summary>Whether the host is <c>localhost</c> or a loopback address. No name is resolved.</summary>
    internal bool IsLoopback =>
        TryParseAddress(Host, out var ip) ? IPAddress.IsLoopback(ip) : Host.Equals("localhost", StringComparison.OrdinalIgnoreCase);

    /// <summary>Reads <c>host:port</c>, with an IPv6 address in brackets.</summary>
    /// <param name="text">The text to read.</param>
    /// <param name="address">The address, if the text is valid.</param>
    /// <param name="problem">If the text is not valid, what is wrong with it. Worded to follow a colon in an error message.</param>
    public static bool TryParse(
        string text,
        [NotNullWhen(true)] out HostAndPort? address,
        [NotNullWhen(false)] out string? problem)
    {
        address = null;
        var colon = text.LastIndexOf(':');
        var host = colon < 0 ? "" : text[..colon];
        var isBracketed = host.StartsWith('[') && host.EndsWith(']');
        if (colon < 0 || (!isBracketed && text.IndexOf(':', StringComparison.Ordinal) != colon))
        {
            problem = $"'{text}' is not of the form host:port (an IPv6 address needs brackets: [::1]:3700)";
            return false;
        }

        host = isBracketed ? host[1..^1] : host;
        problem = ProblemWithHost(host);
        if (problem is not null || !TryParsePort(text[(colon + 1)..], out var port, out problem))
        {
            return false;
        }

        address = new HostAndPort(host, port);
        problem = null;
        return true;
    }

    /// <summary>Why other nodes cannot use <paramref name="host"/> as an address; null if they can.</summary>
    public static string? ProblemWithHost(string host)
    {
        if (host.Length == 0)
        {
            return "the host is empty";
        }

        if (TryParseAddress(host, out var ip))
        {
            return ip.Equals(IPAddress.Any) || ip.Equals(IPAddress.IPv6Any)
                ? $"'{host}' stands for every address of this machine; give one that the other nodes can reach"
                : null;
        }

        if (host.Contains(':', StringComparison.Ordinal))
        {
            return $"'{host}' is not a host: a port does not belong here, and an IPv6 address stands without brackets";
        }

        // Some resolvers treat a name that consists only of digits as an IP address. Most likely the user wrote a port here.
        var labels = host.Split('.');
        var isName = host.Length <= MaxHostName
            && labels.All(label => label.Length is > 0 and <= 63 && label.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_'))
            && !labels[^1].All(char.IsAsciiDigit);
        return isName ? null : $"'{host}' is neither a host name nor an IP address";
    }

    /// <summary>Reads a port from 1 to 65535.</summary>
    public static bool TryParsePort(string text, out int port, [NotNullWhen(false)] out string? problem)
    {
        var isPort = NumberParser.TryParse(text, NumberStyles.None, out port) && port is >= 1 and <= 65535;
        problem = isPort ? null : $"'{text}' is not a port: it must be a number from 1 to 65535";
        return isPort;
    }

    /// <summary>
    /// A string for comparing addresses: two addresses that lead to the same socket have the same string. It ignores the case of host
    /// names, and treats all names of the loopback interface as the same host.
    /// </summary>
    internal string SocketName => string.Create(CultureInfo.InvariantCulture, $"{Canonical(Host)} {Port}");

    /// <summary><c>host:port</c>, with brackets around an IPv6 address.</summary>
    public override string ToString() => Host.Contains(':', StringComparison.Ordinal)
        ? string.Create(CultureInfo.InvariantCulture, $"[{Host}]:{Port}")
        : string.Create(CultureInfo.InvariantCulture, $"{Host}:{Port}");

    private static string Canonical(string host)
    {
        if (string.Equals(host, "localhost", StringComparison.OrdinalIgnoreCase))
        {
            return IPAddress.Loopback.ToString();
        }

        if (!TryParseAddress(host, out var ip))
        {
            return host.ToLowerInvariant();
        }

        ip = ip.IsIPv4MappedToIPv6 ? ip.MapToIPv4() : ip;
        return ip.AddressFamily == AddressFamily.InterNetworkV6 && IPAddress.IsLoopback(ip)
            ? IPAddress.Loopback.ToString()
            : ip.ToString();
    }

    /// <summary>
    /// Accepts only IPv4 addresses of four numbers and IPv6 addresses without brackets, and only if they consist of ASCII letters, digits
    /// and the characters <c>: . % - _</c>. .NET's parser would also accept <c>1</c> for 0.0.0.1, IPv6 addresses with brackets and a port,
    /// and any characters after the percent sign of a zone.
    /// </summary>
    private static bool TryParseAddress(string host, [NotNullWhen(true)] out IPAddress? ip) =>
        IPAddress.TryParse(host, out ip)
        && host.All(c => char.IsAsciiLetterOrDigit(c) || c is ':' or '.' or '%' or '-' or '_')
        && (ip.AddressFamily != AddressFamily.InterNetwork || string.Equals(ip.ToString(), host, StringComparison.Ordinal));
}
