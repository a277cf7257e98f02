using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Keva.Node.Gateway;
using Keva.Node.Http.Requests;

namespace Keva.Node.Http.Routes.Keys;

/// <summary>Parses the query parameters that say which keys to list. This parser is as strict as <see cref="ReadParameters"/>.</summary>
internal sealed class ListParameters
{
    private readonly int maxKeyBytes;
    private byte[]? prefix;
    private byte[]? after;
    private byte[]? delimiter;
    private int? limit;
    private long? revision;
    private bool? values;
    private bool? count;
    private bool? skipsUnavailable;
    private ReadConsistency? consistency;

    private ListParameters(int maxKeyBytes)
    {
        this.maxKeyBytes = maxKeyBytes;
    }

    public static bool TryParse(
        ReadOnlySpan<char> query,
        int maxKeyBytes,
        [NotNullWhen(true)] out KeyRange? range,
        out ReadConsistency consistency,
        [NotNullWhen(false)] out KevaFailure? failure)
    {
        var given = new ListParameters(maxKeyBytes);
        failure = null;
        while (failure is null && ReadParameters.TryTake(ref query, out var name, out var value))
        {
            failure = given.Set(name, value);
        }

        consistency = given.consistency ?? ReadConsistency.Linearizable;
        range = failure is not null ? null : new KeyRange
        {
            Prefix = given.prefix,
            After = given.after,
            Delimiter = given.delimiter,
            Limit = given.limit ?? KeyRange.MaxLimit,
            WithValues = given.values ?? false,
            WithCount = given.count ?? false,
            Revision = given.revision ?? 0,
            SkipsUnavailable = given.skipsUnavailable ?? false,
        };
        return failure is null;
    }

    private KevaFailure? Set(ReadOnlySpan<char> name, ReadOnlySpan<char> value) => name switch
    {
        "prefix" => SetText("prefix", value, ref prefix),
        "after" => SetText("after", value, ref after),
        "delimiter" when value.IsEmpty =>
            new KevaFailure(KevaError.BadRequest, "The delimiter is empty; it is text such as '/', or not given at all."),
        "delimiter" => SetText("delimiter", value, ref delimiter),
        "limit" => SetLimit(value),
        "values" => SetSwitch("values", value, ref values),
        "count" => SetSwitch("count", value, ref count),
        "revision" => SetRevision(value),
        "skip-unavailable" => SetSwitch("skip-unavailable", value, ref skipsUnavailable),
        "consistency" => ReadParameters.SetConsistency(value, ref consistency),
        _ => new KevaFailure(
            KevaError.BadRequest,
            $"There is no query parameter '{ReadParameters.Truncate(name)}'; "
            + "a listing takes 'prefix', 'after', 'limit', 'values', 'delimiter', 'count', 'revision', 'consistency' "
            + "and 'skip-unavailable'."),
    };

    private KevaFailure? SetText(string name, ReadOnlySpan<char> value, ref byte[]? text)
    {
        if (text is not null)
        {
            return ReadParameters.GivenTwice(name);
        }

        // A page may end with a key that is not UTF-8.
        _ = KeyDecoder.TryDecodePart(value, name, maxKeyBytes, out text, out var failure, takesAnyBytes: name == "after");
        return failure;
    }

    private KevaFailure? SetLimit(ReadOnlySpan<char> value)
    {
        if (this.limit is not null)
        {
            return ReadParameters.GivenTwice("limit");
        }

        var isNumber = int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var limit);
        this.limit = limit;
        return isNumber && limit is >= 1 and <= KeyRange.MaxLimit
            ? null
            : new KevaFailure(
                KevaError.BadRequest, $"'{ReadParameters.Truncate(value)}' is not a limit; it is a number from 1 to {KeyRange.MaxLimit}.");
    }

    private KevaFailure? SetRevision(ReadOnlySpan<char> value)
    {
        if (revision is not null)
        {
            return ReadParameters.GivenTwice("revision");
        }

        revision = long.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;
        return revision > 0
            ? null
            : new KevaFailure(
                KevaError.BadRequest, $"'{ReadParameters.Truncate(value)}' is not a revision; use the revision of the first page.");
    }

    public static KevaFailure? SetSwitch(string name, ReadOnlySpan<char> value, ref bool? isOn)
    {
        if (isOn is not null)
        {
            return ReadParameters.GivenTwice(name);
        }

        isOn = value is "true";
        return value is "true" or "false"
            ? null
            : new KevaFailure(
                KevaError.BadRequest, $"The query parameter '{name}' is true or false, not '{ReadParameters.Truncate(value)}'.");
    }
}
