using System.Diagnostics.CodeAnalysis;
using Keva.Node.Base.Text;
using Keva.Node.Gateway;

namespace Keva.Node.Http.Requests;

/// <summary>Reads the query of a URL. If a parameter is unknown, the error names it: a misspelt parameter must not be ignored.</summary>
internal static class ReadParameters
{
    private const int MaxQuotedLength = 64;

    /// <summary>Reads <c>consistency=linearizable|lease|stale</c>. If it is missing, <paramref name="consistency"/> is null.</summary>
    public static bool TryParse(
        ReadOnlySpan<char> query,
        out ReadConsistency? consistency,
        [NotNullWhen(false)] out KevaFailure? failure)
    {
        consistency = null;
        failure = null;
        while (failure is null && TryTake(ref query, out var name, out var value))
        {
            failure = name is "consistency"
                ? SetConsistency(value, ref consistency)
                : new KevaFailure(KevaError.BadRequest, $"There is no query parameter '{Truncate(name)}'; a read takes 'consistency'.");
        }

        return failure is null;
    }

    /// <summary>Reads <c>consistency</c> and also <c>wait</c>, such as <c>wait=30s</c>, which says how long to wait for a change.</summary>
    internal static bool TryParse(
        ReadOnlySpan<char> query,
        out ReadConsistency? consistency,
        out TimeSpan? wait,
        [NotNullWhen(false)] out KevaFailure? failure)
    {
        consistency = null;
        wait = null;
        failure = null;
        while (failure is null && TryTake(ref query, out var name, out var value))
        {
            failure = name switch
            {
                "consistency" => SetConsistency(value, ref consistency),
                "wait" when wait is not null => GivenTwice("wait"),
                "wait" => DurationParser.ReadEscaped("wait", value, DurationParser.MaxWait, out wait),
                _ => new KevaFailure(
                    KevaError.BadRequest, $"There is no query parameter '{Truncate(name)}'; a read takes 'consistency' and 'wait'."),
            };
        }

        return failure is null;
    }

    /// <summary>For requests that take no parameters: returns an error that names the first parameter; null if there is none.</summary>
    public static KevaFailure? RefuseAny(ReadOnlySpan<char> query)
    {
        var name = query.TrimStart('&');
        if (name.IsEmpty)
        {
            return null;
        }

        var end = name.IndexOfAny('=', '&');
        return new KevaFailure(
            KevaError.BadRequest,
            $"This request takes no query parameter '{Truncate(end < 0 ? name : name[..end])}'.");
    }

    /// <summary>
    /// Removes the first parameter from the query, and returns its name and value without percent-decoding them. Returns false if there is
    /// none.
    /// </summary>
    internal static bool TryTake(ref ReadOnlySpan<char> query, out ReadOnlySpan<char> name, out ReadOnlySpan<char> value)
    {
        query = query.TrimStart('&');
        var end = query.IndexOf('&');
        var parameter = end < 0 ? query : query[..end];
        query = query[parameter.Length..];
        var equals = parameter.IndexOf('=');
        name = equals < 0 ? parameter : parameter[..equals];
        value = equals < 0 ? default : parameter[(equals + 1)..];
        return !parameter.IsEmpty;
    }

    internal static KevaFailure? SetConsistency(ReadOnlySpan<char> value, ref ReadConsistency? consistency)
    {
        if (consistency is not null)
        {
            return GivenTwice("consistency");
        }

        consistency = value switch
        {
            "linearizable" => ReadConsistency.Linearizable,
            "lease" => ReadConsistency.Lease,
            "stale" => ReadConsistency.Stale,
            _ => null,
        };
        return consistency is not null
            ? null
            : new KevaFailure(
                KevaError.BadRequest,
                $"'{Truncate(value)}' is not a consistency; it is one of linearizable, lease and stale.");
    }

    internal static KevaFailure GivenTwice(ReadOnlySpan<char> name) =>
        new(KevaError.BadRequest, $"The query parameter '{name}' is given twice.");

    /// <summary>Truncates a string from a request, so that an error message can quote it.</summary>
    internal static string Truncate(ReadOnlySpan<char> text) =>
        text.Length <= MaxQuotedLength ? text.ToString() : string.Concat(TextTruncation.Truncate(text, MaxQuotedLength), "…");
}
