using System.Text;
using Keva.Node.Gateway;

namespace Keva.Node.Http.Requests;

/// <summary>
/// In a query, a <c>+</c> is a space. But a person who types <c>prefix=c++/</c> means plus signs, and a write must not guess. So a write
/// with a <c>+</c> in its query must confirm that meaning with <c>plus=space</c>. The router rewrites each query, so no route sees a
/// <c>+</c> or that parameter.
/// </summary>
internal static class PlusParameter
{
    private const string Name = "plus";

    private static readonly KevaFailure OtherValue = new(
        KevaError.BadRequest, "The query parameter 'plus' can only be 'space'. Write a plus sign as %2B.");

    private static readonly KevaFailure Ambiguous = new(
        KevaError.BadRequest,
        "A + in the query of a write is ambiguous. Write a space as %20, and a plus sign as %2B. "
        + "If your library sends a space as +, add plus=space to the query. Nothing was done.");

    /// <summary>Replaces each <c>+</c> in the query by <c>%20</c>, and removes <c>plus=space</c>.</summary>
    public static KevaFailure? Apply(string method, RequestTarget sent, out RequestTarget rewritten)
    {
        rewritten = sent;
        var query = sent.Query;
        var hasPlus = query.Contains('+');
        if (!hasPlus && !query.Contains(Name, StringComparison.Ordinal))
        {
            return null;
        }

        var others = new StringBuilder();
        var isConfirmed = false;
        foreach (var range in query.Split('&'))
        {
            var parameter = query[range];
            if (parameter is $"{Name}=space")
            {
                if (isConfirmed)
                {
                    return ReadParameters.GivenTwice(Name);
                }

                isConfirmed = true;
            }
            else if (parameter is Name || parameter.StartsWith($"{Name}=", StringComparison.Ordinal))
            {
                return OtherValue;
            }
            else if (!parameter.IsEmpty)
            {
                others.Append(others.Length == 0 ? '?' : '&').Append(parameter);
            }
        }

        if (hasPlus && !isConfirmed && method is not ("GET" or "HEAD"))
        {
            return Ambiguous;
        }

        rewritten = RequestTarget.Parse(string.Concat(sent.Path, others.Replace("+", "%20").ToString()));
        return null;
    }
}
