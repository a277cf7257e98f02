using System.Collections.Immutable;
using System.Globalization;
using Keva.Node.Base;
using Keva.Node.Base.Text;
using Keva.Node.Configuration.Hocon;

namespace Keva.Node.Configuration.Layers;

/// <param name="problem">The rule that the items break, such as "must be …"; null if they are valid.</param>
internal delegate T ItemsReader<out T>(IReadOnlyList<string> items, out string? problem);

/// <summary>
/// Reads one group of settings, such as <c>raft</c>, and checks their types. For an invalid value, a method reports the problem and returns
/// a valid substitute. So reading continues, and the user sees all problems at once.
/// </summary>
internal sealed class SettingsSection(SettingsBinder binder, string name)
{
    private const int MaxKeyBytes = 32;

    /// <param name="key">The name of the setting in this group.</param>
    /// <param name="min">The lowest valid value, written as in a configuration file.</param>
    /// <param name="max">The highest valid value.</param>
    public TimeSpan Duration(string key, string min, string max)
    {
        var minimum = Constant(min);
        var value = Take(key);
        if (value.NotSimple is not null || !DurationFormat.TryParse(value.Text, out var duration, out var hasUnit))
        {
            return Refuse(value, $"must be a time such as {min} (units: us, ms, s, m, h)", minimum);
        }

        // HOCON would take a bare number for milliseconds, and most people for seconds.
        if (!hasUnit && !IsZero(value.Text))
        {
            return Refuse(value, $"needs a unit, as in '{value.Text}s' or '{value.Text}ms'", minimum);
        }

        return duration < minimum || duration > Constant(max) ? RefuseRange(value, min, max, minimum) : duration;

        static bool IsZero(string number) => !number.ContainsAnyInRange('1', '9');

        static TimeSpan Constant(string text) => DurationFormat.TryParse(text, out var parsed, out _)
            ? parsed
            : throw new FormatException(text);
    }

    public long ByteSize(string key, string min, string max)
    {
        var minimum = Constant(min);
        var value = Take(key);
        if (value.NotSimple is not null || !ByteSizeFormat.TryParse(value.Text, out var bytes, out _))
        {
            return Refuse(value, "must be a size such as 64KiB (units: B, KiB, MiB, GiB, kB, MB, GB)", minimum);
        }

        return bytes < minimum || bytes > Constant(max) ? RefuseRange(value, min, max, minimum) : bytes;

        static long Constant(string text) => ByteSizeFormat.TryParse(text, out var parsed, out _)
            ? parsed
            : throw new FormatException(text);
    }

    /// <summary>Reads a size, or the word "auto". Returns null for that word.</summary>
    public long? ByteSizeOrAuto(string key, string min, string max) => Take(key) switch
    {
        { NotSimple: null, Text: "auto" } => null,
        var value when value.NotSimple is not null || !ByteSizeFormat.TryParse(value.Text, out _, out _) =>
            Refuse<long?>(value, "must be auto, or a size such as 2GiB (units: B, KiB, MiB, GiB, kB, MB, GB)", null),
        _ => ByteSize(key, min, max),
    };

    /// <summary>Reads prefixes of keys: an array of texts, or one text with commas between them. An empty text means none.</summary>
    public ImmutableArray<string> Prefixes(string key)
    {
        var value = binder.TakeText($"{name}.{key}");
        var prefixes = ItemsOf(value);

        // A shell or an environment variable passes an array on as text. Its brackets and quotes would match no key.
        if (prefixes is null || value is { NotSimple: null, Text: ['[' or '"' or '\'', ..] })
        {
            return Refuse<ImmutableArray<string>>(value, "must be prefixes with commas between them, such as cache/,tmp/", []);
        }

        return prefixes.Contains("", StringComparer.Ordinal)
            ? Refuse<ImmutableArray<string>>(value, "must not contain an empty prefix, which would match all keys", [])
            : [.. prefixes];
    }

    /// <summary>Reads an array of texts, or one text with commas between the items. An empty text means no items.</summary>
    public T Items<T>(string key, ItemsReader<T> read)
    {
        var value = binder.TakeText($"{name}.{key}");
        var result = read(ItemsOf(value) ?? [""], out var problem);
        return problem is null ? result : Refuse(value, problem, result);
    }

    public long Count(string key, long min, long max)
    {
        var value = Take(key);
        if (value.NotSimple is not null
            || !NumberParser.TryParse<long>(value.Text, NumberStyles.AllowLeadingSign, out var count))
        {
            return Refuse(value, "must be a whole number", min);
        }

        return count < min || count > max
            ? RefuseRange(value, min.ToString(CultureInfo.InvariantCulture), max.ToString(CultureInfo.InvariantCulture), min)
            : count;
    }

    /// <summary>Reads the number of a version, or the word "latest".</summary>
    public long VersionOrLatest(string key, long min, long latest) => Take(key) switch
    {
        { NotSimple: null, Text: "latest" } => latest,
        var value when value.NotSimple is not null || !NumberParser.TryParse<long>(value.Text, NumberStyles.AllowLeadingSign, out _) =>
            Refuse(value, "must be latest, or a whole number", latest),
        var value when NumberParser.TryParse<long>(value.Text, NumberStyles.AllowLeadingSign, out var version) && version < min =>
            Refuse(value, $"must be at least {min}, so remove this setting", latest),
        _ => Count(key, min, latest),
    };

    public double Fraction(string key, double min, double max)
    {
        const NumberStyles Style = NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint;
        var value = Take(key);
        if (value.NotSimple is not null || !NumberParser.TryParse<double>(value.Text, Style, out var fraction))
        {
            return Refuse(value, "must be a number such as 0.1", min);
        }

        return !(fraction >= min && fraction <= max)
            ? RefuseRange(value, min.ToString(CultureInfo.InvariantCulture), max.ToString(CultureInfo.InvariantCulture), min)
            : fraction;
    }

    /// <summary>
    /// Reads a boolean: true, yes, on, false, no or off (HOCON, "Automatic type conversions"). Ignores case, because some programs write
    /// "True" into environment variables.
    /// </summary>
    public bool Switch(string key)
    {
        var value = Take(key);
        return (value.NotSimple is null ? value.Text.ToLowerInvariant() : "") switch
        {
            "true" or "yes" or "on" => true,
            "false" or "no" or "off" => false,
            _ => Refuse(value, "must be on or off", false),
        };
    }

    /// <summary>Reads a setting whose value is one of a few words.</summary>
    public T Choice<T>(string key, params ReadOnlySpan<(string Word, T Value)> choices)
    {
        var value = Take(key);
        var words = new List<string>();
        foreach (var (word, meant) in choices)
        {
            if (value.NotSimple is null && value.Text == word)
            {
                return meant;
            }

            words.Add(word);
        }

        return Refuse(value, $"must be {string.Join(" or ", words)}", choices[0].Value);
    }

    /// <summary>Reads an HTTP address. Returns null if the setting is empty.</summary>
    public Uri? HttpAddress(string key)
    {
        var value = binder.TakeText($"{name}.{key}");
        if (value is { NotSimple: null, Text: "" })
        {
            return null;
        }

        return value.NotSimple is null
            && Uri.TryCreate(value.Text, UriKind.Absolute, out var address)
            && (address.Scheme == Uri.UriSchemeHttp || address.Scheme == Uri.UriSchemeHttps)
            && address is { Host.Length: > 0, UserInfo: "", Query: "", Fragment: "" }
            ? address
            : Refuse<Uri?>(value, "must be an address such as http://127.0.0.1:4318, without user, query or fragment, or empty", null);
    }

    /// <summary>Reads a name that follows the rule of <see cref="NodeName"/>.</summary>
    public string Name(string key)
    {
        var value = Take(key);
        return value.NotSimple is null && NodeName.Validate(value.Text) is null
            ? value.Text
            : Refuse(value, $"must be {NodeName.Rule}", "");
    }

    /// <summary>Like <see cref="Name"/>, but the value may also be empty.</summary>
    public string OptionalName(string key)
    {
        var value = binder.TakeText($"{name}.{key}");
        return value.NotSimple is null && (value.Text.Length == 0 || NodeName.Validate(value.Text) is null)
            ? value.Text
            : Refuse(value, $"must be empty, or {NodeName.Rule}", "");
    }

    /// <summary>Reads an array of names, or names with commas between them.</summary>
    public ImmutableArray<string> Names(string key, int max = int.MaxValue)
    {
        var value = binder.TakeText($"{name}.{key}");
        if (ItemsOf(value) is not { } names || names.Any(one => NodeName.Validate(one) is not null))
        {
            return Refuse<ImmutableArray<string>>(value, "must be names with commas between them, such as east,west", []);
        }

        ImmutableArray<string> all = [.. names];
        return all.Length <= max
            ? all
            : Refuse<ImmutableArray<string>>(value, FormattableString.Invariant($"may have at most {max} names"), []);
    }

    /// <summary>Whether the value comes from the user, and not from reference.conf.</summary>
    public bool IsGiven(string key) => Take(key).Origin.Kind != OriginKind.Reference;

    /// <summary>Reads any text. The caller checks it.</summary>
    public string Text(string key)
    {
        var value = binder.TakeText($"{name}.{key}");
        return value.NotSimple is null ? value.Text : Refuse(value, "must be text", "");
    }

    /// <summary>Like <see cref="Text"/>, for a secret. The value never appears in error messages or in <c>keva config show</c>.</summary>
    public string SecretText(string key)
    {
        var value = binder.TakeSecret($"{name}.{key}");
        if (value.NotSimple is null)
        {
            return value.Text;
        }

        binder.Report(value, $"{value.WrittenAs} must be text");
        return "";
    }

    /// <summary>
    /// Reads an AES key in base64; empty if there is none. The key is a secret, so it never appears in error messages or in
    /// <c>keva config show</c>.
    /// </summary>
    public ReadOnlyMemory<byte> EncryptionKey(string key)
    {
        var value = binder.TakeSecret($"{name}.{key}");
        var bytes = new byte[MaxKeyBytes];
        if (value.NotSimple is null
            && Convert.TryFromBase64String(Base64Text.ClearUnusedBits(value.Text), bytes, out var length)
            && length is 0 or 16 or 24 or 32)
        {
            return bytes.AsMemory(0, length);
        }

        binder.Report(value, $"{value.WrittenAs} must be 16, 24 or 32 bytes in base 64, or empty");
        return ReadOnlyMemory<byte>.Empty;
    }

    /// <summary>Reads a SHA-256 in base64; empty if there is none. The value stays hidden: it may be the secret, by mistake.</summary>
    public string Sha256(string key)
    {
        var value = binder.TakeSecret($"{name}.{key}");
        var bytes = new byte[32];
        if (value.NotSimple is null && Convert.TryFromBase64String(value.Text, bytes, out var length) && length is 0 or 32)
        {
            return Convert.ToBase64String(bytes, 0, length);
        }

        binder.Report(value, $"{value.WrittenAs} must be a SHA-256 in base 64, or empty");
        return "";
    }

    /// <summary>Reads items such as <c>admin=HASH</c>. The value stays hidden, like that of <see cref="Sha256"/>.</summary>
    public ImmutableArray<(string Name, string Hash)> NamedHashes(string key, string required, params string[] optional)
    {
        var value = binder.TakeSecret($"{name}.{key}");
        var items = ItemsOf(value) ?? [""];
        var hashes = items.Select(item => item.Split('=', count: 2, StringSplitOptions.TrimEntries))
            .Where(pair => pair is [var one, var hash] && optional.Append(required).Contains(one, StringComparer.Ordinal)
                && Convert.TryFromBase64String(hash, new byte[32], out var length) && length == 32)
            .Select(pair => (Name: pair[0], Hash: Convert.ToBase64String(Convert.FromBase64String(pair[1]))))
            .DistinctBy(pair => pair.Name, StringComparer.Ordinal)
            .DistinctBy(pair => pair.Hash, StringComparer.Ordinal)
            .ToImmutableArray();
        if (hashes.Length == items.Count && (hashes.IsEmpty || hashes.Any(pair => pair.Name == required)))
        {
            return hashes;
        }

        binder.Report(
            value,
            $"{value.WrittenAs} must be empty, or have {required}=HASH, and perhaps the same for {string.Join(", ", optional)}, with "
            + "commas between them. Each HASH is a different SHA-256 in base 64");
        return [];
    }

    private SettingValue Take(string key) => binder.Take($"{name}.{key}");

    private static IReadOnlyList<string>? ItemsOf(SettingValue value) => value switch
    {
        { NotSimple: not null } => value.Items,
        { Text.Length: 0 } => [],
        _ => value.Text.Split(',', StringSplitOptions.TrimEntries),
    };

    private T RefuseRange<T>(SettingValue value, string min, string max, T fallback) =>
        Refuse(value, $"must be from {min} to {max}", fallback);

    private T Refuse<T>(SettingValue value, string rule, T fallback)
    {
        // In keva.toml, single quotes delimit a string. In HOCON, they become part of the value.
        var advice = value is { Origin.Kind: OriginKind.Hocon, Text: ['\'', .., '\''] } ? "; write double quotes, or none" : "";
        binder.Report(value, $"{value.WrittenAs} {rule}; it is {value.NotSimple ?? $"'{value.Text}'"}{advice}");
        return fallback;
    }
}
