using System.Diagnostics.CodeAnalysis;
using Keva.Node.Base.Text;
using Keva.Node.Gateway;

namespace Keva.Node.Http.Requests;

/// <summary>The parameters in the query of a URL, percent-decoded. <see cref="PlusParameter"/> has replaced each <c>+</c>.</summary>
internal sealed class UrlParameters
{
    private const int MaxCount = 32;
    private const int MaxQuotedLength = 64;
    private readonly List<(string Name, string Value)> given = [];

    private UrlParameters()
    {
    }

    /// <summary>Reads the query. Refuses parameters that are not in <paramref name="known"/>.</summary>
    public static bool TryParse(
        ReadOnlySpan<char> query,
        IReadOnlyList<string> known,
        [NotNullWhen(true)] out UrlParameters? parameters,
        [NotNullWhen(false)] out KevaFailure? failure)
    {
        var parsed = new UrlParameters();
        foreach (var range in query.Split('&'))
        {
            var parameter = query[range];
            if (parameter.IsEmpty)
            {
                continue;
            }

            var equals = parameter.IndexOf('=');
            var name = Uri.UnescapeDataString(equals < 0 ? parameter : parameter[..equals]);
            var value = equals < 0 ? "" : Uri.UnescapeDataString(parameter[(equals + 1)..]);
            if (!known.Contains(name, StringComparer.Ordinal) || parsed.given.Count == MaxCount)
            {
                parameters = null;
                failure = parsed.given.Count == MaxCount
                    ? new KevaFailure(KevaError.BadRequest, $"There are more than {MaxCount} query parameters.")
                    : new KevaFailure(
                        KevaError.BadRequest,
                        $"There is no query parameter '{Truncate(name)}'; "
                        + $"this request takes {string.Join(", ", known.Select(taken => $"'{taken}'"))}.");
                return false;
            }

            parsed.given.Add((name, value));
        }

        parameters = parsed;
        failure = null;
        return true;
    }

    public IEnumerable<string> All(string name) => given.Where(parameter => parameter.Name == name).Select(parameter => parameter.Value);

    /// <summary>The value of the last parameter with this name; null if there is none.</summary>
    public string? Last(string name) => All(name).LastOrDefault();

    private static string Truncate(string text) =>
        text.Length <= MaxQuotedLength ? text : string.Concat(TextTruncation.Truncate(text, MaxQuotedLength), "…");
}
