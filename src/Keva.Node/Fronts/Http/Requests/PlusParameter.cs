using System.Text;
using Keva.Node.Gateway;
using Keva.Node.Gateway.Http;

namespace Keva.Node.Fronts.Http.Requests;

/// <summary>
/// In a query, a <c>+</c> is a plus sign, but most URL libraries send it for a space. With <c>plus=space</c>, a client asks for that
/// meaning. The router rewrites such a query, so no route sees the parameter.
/// </summary>
internal static class PlusParameter
{
    private const string Name = "plus";

    private static readonly KevaFailure OtherValue = new(
        KevaError.BadRequest, "The query parameter 'plus' can only be 'space'. Without it, a + in the query is a plus sign.");

    /// <summary>If the query has <c>plus=space</c>, removes that parameter, and replaces each <c>+</c> by <c>%20</c>.</summary>
    public static KevaFailure? Apply(RequestTarget sent, out RequestTarget rewritten)
    {
        rewritten = sent;
        var query = sent.Query;
        if (!query.Contains(Name, StringComparison.Ordinal))
        {
            return null;
        }

        var others = new StringBuilder();
        var isGiven = false;
        foreach (var range in query.Split('&'))
        {
            var parameter = query[range];
            if (parameter is $"{Name}=space")
            {
                if (isGiven)
                {
                    return ReadParameters.GivenTwice(Name);
                }

                isGiven = true;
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

        if (isGiven)
        {
            rewritten = RequestTarget.Parse(string.Concat(sent.Path, others.Replace("+", "%20").ToString()));
        }

        return null;
    }
}
