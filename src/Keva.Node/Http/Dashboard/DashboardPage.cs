using System.Net;
using System.Text;
using Keva.Node.Http.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace Keva.Node.Http.Dashboard;

/// <summary>
/// The page of the dashboard, and its files. The page may load only these files, run only these scripts, and connect only to members of the
/// cluster. So even if the page's scripts contain a bug, a malicious value in the store can do no harm when the page shows it.
/// </summary>
internal sealed class DashboardPage
{
    private const string PageName = "index.html";

    /// <summary>The placeholder in the page for the origins to which the page may connect.</summary>
    private const string MembersPlaceholder = "{{members}}";

    private static readonly StringValues Html = "text/html; charset=utf-8";

    private readonly MemberOrigins members;
    private readonly string text;

    public DashboardPage(MemberOrigins members)
    {
        this.members = members;
        var files = DashboardFile.LoadAll();
        text = Encoding.UTF8.GetString(files.Single(file => file.Name == PageName).Content.Span);
        Files = [.. files
            .Where(file => file.Name != PageName)
            .Select(file => new HttpRoute("/dashboard/" + file.Name, RouteAccess.Anyone, ("GET", file.HandleAsync)))];
    }

    /// <summary>All files except the page itself, which is at <c>/</c>.</summary>
    public IReadOnlyList<HttpRoute> Files { get; }

    /// <summary>
    /// Whether the request comes from a browser that wants a page to display. Other clients ask for JSON, or accept any content type.
    /// </summary>
    public static bool AcceptsHtml(IHeaderDictionary headers)
    {
        foreach (var accept in headers.Accept)
        {
            if (accept is not null && accept.Contains("text/html", StringComparison.OrdinalIgnoreCase))
            {
                return true;
            }
        }

        return false;
    }

    public ValueTask HandleAsync(HttpExchange exchange)
    {
        var origins = string.Join(' ', members.CspOrigins(exchange.IsSecured));
        var page = Encoding.UTF8.GetBytes(text.Replace(MembersPlaceholder, WebUtility.HtmlEncode(origins), StringComparison.Ordinal));
        var headers = exchange.ResponseHeaders;
        headers.ContentSecurityPolicy = PolicyFor(origins);
        headers["Cross-Origin-Opener-Policy"] = "same-origin";

        // The page contains the members' origins, so the page's entity tag changes whenever the origins change. A browser therefore never
        // uses a cached page together with a newer content security policy.
        return DashboardFile.SendAsync(exchange, Html, DashboardFile.TagOf(page), page);
    }

    /// <summary>
    /// Origins have the form <c>https://host:port</c> or <c>http://host:port</c>, and <see cref="MemberOrigins"/> has validated their
    /// hosts. So no origin can contain a character that would end the <c>connect-src</c> directive early.
    /// </summary>
    private static string PolicyFor(string origins) =>
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "
        + $"connect-src {$"'self' {origins}".TrimEnd()}; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";
}
