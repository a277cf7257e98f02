using Microsoft.Extensions.Primitives;

namespace Keva.Node.Http.Requests;

/// <summary>
/// Compares entity tags. The tag of a key is the revision of its last change, in quotes. The tag of a dashboard file consists of
/// hexadecimal digits in quotes.
/// </summary>
internal static class EntityTags
{
    /// <summary>
    /// Returns whether <c>If-None-Match</c> is <c>*</c> or lists <paramref name="tag"/>, by the weak comparison of RFC 9110 §13.1.2. The
    /// header need not be parsed: Keva's tags consist of digits in quotes, so a match in the header's text is always a whole tag.
    /// </summary>
    public static bool Matches(StringValues ifNoneMatch, StringValues tag)
    {
        if (ifNoneMatch.Count == 0)
        {
            return false;
        }

        var list = ifNoneMatch.ToString();
        return list.AsSpan().Trim() is "*" || list.Contains(tag.ToString(), StringComparison.Ordinal);
    }
}
