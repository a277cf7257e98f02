using System.Net;
using System.Text;
using Keva.Node.Gateway;
using Keva.Node.Gateway.Http;
using Keva.Node.Platform.Security;
using Keva.Node.Service.Versions;
using Keva.Store;

namespace Keva.Node.Fronts.Http.Requests;

/// <summary>
/// Refuses a query with a bare <c>+</c> if the client may have meant a space: see <see cref="PlusParameter"/>. That is so if the text with
/// spaces matches something that the client may read. Each check returns null if the request may go on, and reads nothing unless the
/// parameter has a <c>+</c>.
/// </summary>
internal static class AmbiguousPlus
{
    private const string Prefix = "prefix";
    private const string After = "after";
    private const string Key = "key";

    /// <summary>Returns the parameter's value with a space for each bare <c>+</c>; null if the value has no <c>+</c>.</summary>
    public static byte[]? WithSpaces(ReadOnlySpan<char> query, string parameter)
    {
        if (!query.Contains('+'))
        {
            return null;
        }

        // Some routes decode names, and take the last of several values.
        var last = "";
        while (ReadParameters.TryTake(ref query, out var name, out var value))
        {
            if (Uri.UnescapeDataString(name) == parameter)
            {
                last = value.ToString();
            }
        }

        if (!last.Contains('+', StringComparison.Ordinal))
        {
            return null;
        }

        var encoded = Encoding.UTF8.GetBytes(last);
        var decoded = WebUtility.UrlDecodeToBytes(encoded, 0, encoded.Length);
        return SystemKeys.Contains(decoded) ? null : decoded;
    }

    public static async ValueTask<KevaFailure?> CheckPrefixAsync(
        HttpExchange exchange, ReadConsistency consistency = ReadConsistency.Linearizable) =>
        WithSpaces(exchange.Target.Query, Prefix) is { } prefix
            ? Judge(exchange, Prefix, await FindBelowAsync(exchange, new KeyRange { Prefix = prefix }, consistency))
            : null;

    /// <summary>For a request whose <c>prefix</c> names a rule. A rule may exist without any key.</summary>
    public static async ValueTask<KevaFailure?> CheckRuleAsync(HttpExchange exchange, IEnumerable<string> prefixesOfRules)
    {
        if (WithSpaces(exchange.Target.Query, Prefix) is not { } prefix)
        {
            return null;
        }

        var text = Encoding.UTF8.GetString(prefix);
        return prefixesOfRules.Contains(text, StringComparer.Ordinal) ? Refusal(Prefix) : await CheckPrefixAsync(exchange);
    }

    public static async ValueTask<KevaFailure?> CheckListAsync(HttpExchange exchange, KeyRange range, ReadConsistency consistency)
    {
        var search = new KeyRange { Revision = range.Revision, SkipsUnavailable = range.SkipsUnavailable };
        if (WithSpaces(exchange.Target.Query, Prefix) is { } prefix)
        {
            var below = await FindBelowAsync(exchange, search with { Prefix = prefix }, consistency);
            if (below.IsFound)
            {
                return Refusal(Prefix);
            }
        }

        if (WithSpaces(exchange.Target.Query, After) is not { } after)
        {
            return null;
        }

        // With a delimiter, a page may end with a folder.
        var isFolder = !range.Delimiter.IsEmpty && after.AsSpan().EndsWith(range.Delimiter.Span);
        var finding = isFolder
            ? await FindBelowAsync(exchange, search with { Prefix = after }, consistency)
            : await FindKeyAsync(exchange, search with { Prefix = after }, consistency);
        return Judge(exchange, After, finding);
    }

    /// <summary>A deleted key counts, too, as long as it has versions.</summary>
    public static async ValueTask<KevaFailure?> CheckHistoryAsync(HttpExchange exchange, HistoryQuery query)
    {
        var parameter = query.IsPrefix ? Prefix : Key;
        if (WithSpaces(exchange.Target.Query, parameter) is not { } text)
        {
            return null;
        }

        var search = new KeyRange { Prefix = text };
        var finding = query.IsPrefix
            ? await FindBelowAsync(exchange, search, query.Consistency)
            : await FindKeyAsync(exchange, search, query.Consistency);
        if (finding is { IsFound: false, Error: null })
        {
            finding = await FindVersionAsync(exchange, new HistoryQuery(text, query.IsPrefix) { Consistency = query.Consistency });
        }

        return Judge(exchange, parameter, finding);
    }

    public static async ValueTask<KevaFailure?> CheckLocksAsync(HttpExchange exchange)
    {
        if (WithSpaces(exchange.Target.Query, Prefix) is { } prefix)
        {
            var (_, page) = await exchange.Services.LockDirectory.ListAsync(prefix, after: []);
            if (page is { Locks.Count: > 0 })
            {
                return Refusal(Prefix);
            }
        }

        if (WithSpaces(exchange.Target.Query, After) is not { } after)
        {
            return null;
        }

        var (_, found) = await exchange.Services.LockDirectory.FindAsync(after);
        return found is null ? null : Refusal(After);
    }

    private static KevaFailure Refusal(string parameter) => new(
        KevaError.BadRequest,
        $"The + in '{parameter}' is ambiguous, because the same text with a space has a match. Write a space as %20, and a plus sign as "
        + "%2B. If your library sends a space as +, add plus=space to the query. Nothing was done.");

    // The text with spaces may belong to another Raft group. If that group does not serve, a read goes on, but a write must not guess.
    private static KevaFailure? Judge(HttpExchange exchange, string parameter, Finding finding)
    {
        if (finding.IsFound)
        {
            return Refusal(parameter);
        }

        return exchange.Method is "GET" or "HEAD" ? null : finding.Error;
    }

    private static AccessRights RightsOf(HttpExchange exchange) => exchange.Token?.Rights ?? AccessRights.Unlimited;

    /// <summary>Searches only where the client may read, so that neither the answer nor its delay reveals another key.</summary>
    private static async Task<Finding> FindBelowAsync(HttpExchange exchange, KeyRange search, ReadConsistency consistency)
    {
        foreach (var pattern in RightsOf(exchange).PatternsToReadBelow(search.Prefix))
        {
            var narrowed = search with { Prefix = pattern.Literal };
            var finding = pattern.IsPrefix
                ? await FindFirstAsync(exchange, narrowed, consistency)
                : await FindKeyAsync(exchange, narrowed, consistency);
            if (finding.IsFound || finding.Error is not null)
            {
                return finding;
            }
        }

        return default;
    }

    private static async Task<Finding> FindFirstAsync(HttpExchange exchange, KeyRange search, ReadConsistency consistency)
    {
        var page = await exchange.Store.ListAsync(search with { Limit = 1 }, consistency);
        return new Finding(page.Keys.Count > 0, page.Error);
    }

    /// <param name="search">Its prefix is the whole key.</param>
    private static async Task<Finding> FindKeyAsync(HttpExchange exchange, KeyRange search, ReadConsistency consistency)
    {
        var key = search.Prefix;
        var rights = RightsOf(exchange);
        if (!rights.MayRead(key.Span))
        {
            return default;
        }

        // Only a list can read at an earlier revision.
        if (search.Revision != 0 && rights.MayReadAllBelow(key.Span))
        {
            var page = await exchange.Store.ListAsync(search with { Limit = 1 }, consistency);
            return new Finding(page.Keys is [var first] && first.Key.Span.SequenceEqual(key.Span), page.Error);
        }

        var read = await exchange.Store.GetAsync(key, consistency);
        return new Finding(read.Found, read.Error);
    }

    private static async Task<Finding> FindVersionAsync(HttpExchange exchange, HistoryQuery query)
    {
        var rights = RightsOf(exchange);
        var mayRead = query.IsPrefix ? rights.MayReadAllBelow(query.Key.Span) : rights.MayRead(query.Key.Span);
        if (!mayRead)
        {
            return default;
        }

        var page = await exchange.Services.History.ReadAsync(query with { Limit = 1 });
        return page.Error?.Error == KevaError.NotVersioned ? default : new Finding(page.Versions.Count > 0, page.Error);
    }

    private readonly record struct Finding(bool IsFound, KevaFailure? Error);
}
