namespace Keva.Node.Http.Requests;

/// <summary>
/// The request target as the client sent it (RFC 9112 §3.2), split into path and query. It is not decoded, because <c>%2F</c> and <c>/</c>
/// would then be the same. It is not normalized, because a key may contain <c>.</c> or <c>..</c> as a path segment.
/// </summary>
internal readonly struct RequestTarget
{
    private readonly string raw;
    private readonly int pathStart;
    private readonly int pathEnd;

    private RequestTarget(string raw, int pathStart, int pathEnd)
    {
        this.raw = raw;
        this.pathStart = pathStart;
        this.pathEnd = pathEnd;
    }

    /// <summary>The path, still percent-encoded. If an absolute target has no path, this is <c>/</c>.</summary>
    public ReadOnlySpan<char> Path => pathStart == pathEnd ? "/" : raw.AsSpan(pathStart, pathEnd - pathStart);

    /// <summary>The text after the question mark, still percent-encoded; empty if there is none.</summary>
    public ReadOnlySpan<char> Query => pathEnd == raw.Length ? default : raw.AsSpan(pathEnd + 1);

    /// <summary>The path and the query, to build the URL of the same resource on another node.</summary>
    public string PathAndQuery => string.Concat(Path, raw.AsSpan(pathEnd));

    /// <summary>
    /// Reads a target in origin form or absolute form. The other two forms, <c>*</c> and <c>host:port</c>, become paths that no route
    /// serves.
    /// </summary>
    public static RequestTarget Parse(string raw)
    {
        var start = 0;
        if (!raw.StartsWith('/'))
        {
            var scheme = raw.IndexOf("://", StringComparison.Ordinal);
            if (scheme >= 0)
            {
                var authority = scheme + "://".Length;
                var authorityLength = raw.AsSpan(authority).IndexOfAny('/', '?');
                start = authorityLength < 0 ? raw.Length : authority + authorityLength;
            }
        }

        var pathLength = raw.AsSpan(start).IndexOf('?');
        return new RequestTarget(raw, start, pathLength < 0 ? raw.Length : start + pathLength);
    }
}
