using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Keva.Node.Gateway;
using Keva.Node.Gateway.Http;
using Keva.Node.Service.Versions;
using Keva.Store.Versions;

namespace Keva.Node.Fronts.Http.Routes.Keys;

/// <summary>Parses the query of a request for versions. This parser is as strict as <see cref="ReadParameters"/>.</summary>
internal sealed class HistoryParameters
{
    private static readonly string[] OfHistory = ["key", "prefix", "revision", "deleted", "values", "limit", "after", "consistency"];
    private static readonly string[] OfRevert = ["key", "to"];

    private readonly int maxKeyBytes;
    private readonly HashSet<string> given = new(StringComparer.Ordinal);

    private HistoryParameters(int maxKeyBytes) => this.maxKeyBytes = maxKeyBytes;

    public HistoryQuery Query { get; private set; } = new(default, IsPrefix: false);

    public bool WithValues { get; private set; } = true;

    /// <summary>The value of <c>after</c> for the page that follows this version.</summary>
    public static string CursorAfter(KeyVersion version) =>
        string.Create(CultureInfo.InvariantCulture, $"{version.Revision}-{Convert.ToHexStringLower(version.Key.Span)}");

    public static bool TryParse(
        ReadOnlySpan<char> query,
        int maxKeyBytes,
        bool isRevert,
        [NotNullWhen(true)] out HistoryParameters? parameters,
        [NotNullWhen(false)] out KevaFailure? failure)
    {
        var read = new HistoryParameters(maxKeyBytes);
        var known = isRevert ? OfRevert : OfHistory;
        read.Query = read.Query with { Revision = isRevert ? HistoryQuery.Previous : 0 };
        failure = null;
        while (failure is null && ReadParameters.TryTake(ref query, out var name, out var value))
        {
            failure = known.Contains(name.ToString(), StringComparer.Ordinal)
                ? read.Set(name.ToString(), value)
                : Invalid(
                    $"There is no query parameter '{ReadParameters.Truncate(name)}'; this request takes '{string.Join("', '", known)}'.");
        }

        failure ??= read.ValidateCombination(isRevert);
        parameters = failure is null ? read : null;
        return failure is null;
    }

    private static KevaFailure Invalid(string sentence) => new(KevaError.BadRequest, sentence);

    private static long? ParseNumber(ReadOnlySpan<char> text, long max) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number >= 1 && number <= max
            ? number
            : null;

    private static KeyVersion? ParseCursor(ReadOnlySpan<char> text)
    {
        var dash = text.IndexOf('-');
        var key = new byte[(text.Length - dash - 1) / 2];
        return dash > 0 && ParseNumber(text[..dash], long.MaxValue) is { } revision
            && Convert.FromHexString(text[(dash + 1)..], key, out _, out _) == OperationStatus.Done
                ? new KeyVersion(key, revision, default)
                : null;
    }

    private KevaFailure? ValidateCombination(bool isRevert) => (given.Contains("key"), given.Contains("prefix")) switch
    {
        (false, false) when isRevert => Invalid("Name the key, as in ?key=settings/price."),
        (true, true) or (false, false) => Invalid("Give either 'key' or 'prefix', as in ?key=settings/price."),
        (true, _) when given.Contains("deleted") => Invalid("'deleted' needs 'prefix'."),
        (_, true) when given.Contains("revision") => Invalid("'revision' needs 'key'."),
        _ => null,
    };

    private KevaFailure? Set(string name, ReadOnlySpan<char> value)
    {
        if (!given.Add(name))
        {
            return ReadParameters.GivenTwice(name);
        }

        KevaFailure? failure;
        bool? isOn = null;
        ReadConsistency? consistency = null;
        switch (name)
        {
            case "key":
                _ = KeyDecoder.TryDecode(value, maxKeyBytes, takesAnyBytes: true, out var key, out failure);
                Query = Query with { Key = key };
                return failure;
            case "prefix":
                _ = KeyDecoder.TryDecodePart(value, name, maxKeyBytes, out var prefix, out failure);
                Query = Query with { Key = prefix, IsPrefix = true };
                return failure;
            case "revision" or "to":
                Query = Query with { Revision = value is "previous" ? HistoryQuery.Previous : ParseNumber(value, long.MaxValue) ?? 0 };
                return Query.Revision != 0 ? null : Invalid($"'{name}' is the revision of a version, or 'previous'.");
            case "limit":
                Query = Query with { Limit = (int)(ParseNumber(value, KeyRange.MaxLimit) ?? 0) };
                return Query.Limit > 0 ? null : Invalid($"'limit' is a number from 1 to {KeyRange.MaxLimit}.");
            case "after":
                Query = Query with { After = ParseCursor(value) };
                return Query.After is not null ? null : Invalid("'after' is the 'next' of the previous page.");
            case "consistency":
                failure = ReadParameters.SetConsistency(value, ref consistency);
                Query = Query with { Consistency = consistency ?? ReadConsistency.Linearizable };
                return failure;
            case "deleted":
                failure = ListParameters.SetSwitch(name, value, ref isOn);
                Query = Query with { OnlyDeleted = isOn == true };
                return failure;
            default:
                failure = ListParameters.SetSwitch(name, value, ref isOn);
                WithValues = isOn == true;
                return failure;
        }
    }
}
