using System.Net;
using Keva.Node.Gateway;
using Microsoft.AspNetCore.Http;

namespace Keva.Node.Http.Server;

/// <summary>
/// Refuses writes that a browser sends for a page of another site. Browsers send some of these requests without a CORS preflight. A page
/// may post a form, or text without a content type, to any address that the browser can reach, even to a node on localhost. The headers
/// show which site the page is from: <c>Sec-Fetch-Site</c> (which newer browsers send to trustworthy addresses) or <c>Origin</c>. Clients
/// other than browsers send neither header. Requests that <see cref="MemberCors"/> allows are not checked here.
/// </summary>
internal static class CrossOriginGuard
{
    private static readonly KevaFailure Refused = new(
        KevaError.CrossOrigin,
        "A page of another site may not change data here. "
        + "To use a node's own page, open it by the address that the cluster knows, or by an IP address.");

    /// <summary>Returns an error if the request must be refused; otherwise null. Call this for every method except GET and HEAD.</summary>
    /// <param name="headers">The headers of the request.</param>
    /// <param name="isMember">Returns whether an origin is the address of a member.</param>
    public static KevaFailure? Check(IHeaderDictionary headers, Func<string, bool> isMember)
    {
        var origin = headers.Origin;
        if (origin.Count == 0)
        {
            return null;
        }

        var site = headers["Sec-Fetch-Site"];
        if (site.Count > 0)
        {
            return site == "same-origin" || site == "none" ? null : Refused;
        }

        var text = origin.ToString();
        var authority = text.IndexOf("://", StringComparison.Ordinal);
        var host = headers.Host.ToString();
        return authority >= 0
            && text.AsSpan(authority + 3).Equals(host, StringComparison.OrdinalIgnoreCase)
            && (IsAddress(host) || isMember(text))
            ? null
            : Refused;
    }

    // An attacker who owns a host name can make that name point to this node. A request from the attacker's page then has matching Origin
    // and Host headers ("DNS rebinding"). This attack does not work with an IP address or localhost, so for these hosts matching headers
    // can be trusted.
    private static bool IsAddress(string authority)
    {
        var host = new HostString(authority).Host;
        return string.Equals(host, "localhost", StringComparison.OrdinalIgnoreCase) || IPAddress.TryParse(host.Trim('[', ']'), out _);
    }
}
