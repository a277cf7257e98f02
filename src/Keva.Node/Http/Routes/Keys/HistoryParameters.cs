using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Keva.Node.Gateway;
using Keva.Node.Http.Requests;
using Keva.Node.Services.Versions;
using Keva.Store.Versions;

namespace Keva.Node.Http.Routes.Keys;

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
        read.Query = read.Query with { Revision = isRevert ? HistoryQuery.Previous : 0 };
        failure = read.SetAll(query, isRevert ? OfRevert : OfHistory) ?? read.ValidateCombination(isRevert);
        parameters = failure is null ? read : null;
        return failure is null;
    }

    private static KevaFailure Invalid(string sentence) => new(KevaError.BadRequest, sentence);

    private static long? ParseNumber(ReadOnlySpan<char> text, long max)
    {
        if (!long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number))
        {
            return null;
        }

        return number >= 1 && number <= max ? number : null;
    }

    /// <summary>Returns 0 if the text names no revision.</summary>
    private static long ParseRevision(ReadOnlySpan<char> text)
    {
        if (text is "previous")
        {
            return HistoryQuery.Previous;
        }

        return ParseNumber(text, long.MaxValue) ?? 0;
    }

    private static KeyVersion? ParseCursor(ReadOnlySpan<char> text)
    {
        var dash = text.IndexOf('-');
        if (dash <= 0)
        {
            return null;
        }

        if (ParseNumber(text[..dash], long.MaxValue) is not { } revision)
        {
            return null;
        }

        var hex = text[(dash + 1)..];
        var key = new byte[hex.Length / 2];
        var status = Convert.FromHexString(hex, key, out _, out _);
        return status == OperationStatus.Done ? new KeyVersion(key, revision, default) : null;
    }

    private KevaFailure? ValidateCombination(bool isRevert)
    {
        var hasKey = given.Contains("key");
        var hasPrefix = given.Contains("prefix");
        if (isRevert && !hasKey && !hasPrefix)
        {
            return Invalid("Name the key, as in ?key=settings/price.");
        }

        if (hasKey == hasPrefix)
        {
            return Invalid("Give either 'key' or 'prefix', as in ?key=settings/price.");
        }

        if (hasKey && given.Contains("deleted"))
        {
            return Invalid("'deleted' needs 'prefix'.");
        }

        if (hasPrefix && given.Contains("revision"))
        {
            return Invalid("'revision' needs 'key'.");
        }

        return null;
    }

    /// <summary>Stops at the first parameter that is unknown or invalid.</summary>
    private KevaFailure? SetAll(ReadOnlySpan<char> query, string[] known)
    {
        while (ReadParameters.TryTake(ref query, out var name, out var value))
        {
            if (!known.Contains(name.ToString(), StringComparer.Ordinal))
            {
                return Invalid(
                    $"There is no query parameter '{ReadParameters.Truncate(name)}'; this request takes '{string.Join("', '", known)}'.");
            }

            var failure = Set(name.ToString(), value);
            if (failure is not null)
            {
                return failure;
            }
        }

        return null;
    }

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
                Query = Query with { Revision = ParseRevision(value) };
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
