using System.Globalization;
using System.Text;
using System.Text.Json;
using Keva.Cli.Printing;
using Keva.Node.Base.Text;
using Keva.Node.Http.Requests;

namespace Keva.Cli.Commands.ImportExport;

/// <summary>
/// Parses the JSON object that describes one key. The object may be in the format of Keva, Consul or etcd. The property names show which
/// format it is. Keva writes <c>val</c> or <c>val64</c>. Consul writes <c>flags</c>, and a <c>value</c> in base64. etcd writes a
/// <c>mod_revision</c>, and both key and value in base64.
/// </summary>
internal ref struct ImportEntryParser
{
    private string? key;
    private string? key64;
    private string? text;
    private string? value;
    private string? bytes64;
    private string? timeToLive;
    private DateTimeOffset? deadline;
    private string? unknown;
    private string? notOfConsul;
    private string? notOfEtcd;
    private bool isConsul;
    private bool isEtcd;
    private bool isList;
    private bool hasFlags;
    private bool hasLease;
    private bool hasNamespace;

    /// <summary>Whether the object has a key or a value.</summary>
    public readonly bool HasStarted => (key ?? key64) is not null || text is not null || value is not null || bytes64 is not null;

    /// <summary>
    /// Reads a property of the object. The reader must be at the property's value, and the buffer must contain the whole value.
    /// </summary>
    /// <exception cref="ImportException">The value does not have the type that the name of the property requires.</exception>
    public void ReadProperty(string name, ref Utf8JsonReader reader)
    {
        // Consul's HTTP API uses the same property names as 'consul kv export', but capitalizes them.
        var known = name.ToLowerInvariant();
        notOfConsul ??=
            known is "key" or "value" or "flags" or "session" or "namespace" or "partition" or "lockindex" or "createindex" or "modifyindex"
                ? null
                : name;
        notOfEtcd ??= known is "key" or "value" or "lease" or "create_revision" or "mod_revision" or "version" ? null : name;
        switch (known)
        {
            case "key":
                key = TextOf(name, ref reader);
                break;
            case "key64":
                key64 = TextOf(name, ref reader);
                break;
            case "val":
                text = TextOf(name, ref reader);
                break;
            case "val64" or "value64":
                bytes64 = TextOf(name, ref reader);
                break;
            case "value":
                value = reader.TokenType == JsonTokenType.Null ? "" : TextOf(name, ref reader);
                break;
            case "ttl":
                timeToLive = reader.TokenType == JsonTokenType.Number && reader.TryGetInt64(out var seconds)
                    ? string.Create(CultureInfo.InvariantCulture, $"{seconds}s")
                    : TextOf(name, ref reader);
                break;
            case "expires":
                deadline = TimeOf(name, ref reader);
                break;
            case "flags":
                isConsul = true;
                hasFlags = IsSet(reader);
                break;
            case "lease" or "session":
                hasLease = IsSet(reader);
                break;
            case "namespace" or "partition":
                hasNamespace = true;
                break;
            case "create_revision" or "mod_revision":
                isEtcd = true;
                break;
            case "revision" or "created" or "size":
                isList = true;
                break;
            case "version" or "lockindex" or "createindex" or "modifyindex":
                break;
            default:
                unknown ??= name;
                break;
        }

        _ = reader.TrySkip();
    }

    /// <param name="isInKvs">Whether the object is an element of <c>kvs</c>, the list of keys in etcd's output.</param>
    /// <param name="now">The time from which a key's time to live counts.</param>
    /// <exception cref="ImportException">The object has no key, no value, or an unknown property.</exception>
    public readonly ImportedEntry Build(bool isInKvs, DateTimeOffset now)
    {
        if (isInKvs || isEtcd)
        {
            return notOfEtcd is null
                ? Checked(ImportedEntry.Create(BytesOf("key", key ?? ""), BytesOf("value", value ?? ""), null) with
                {
                    LacksValue = value is null,
                })
                : throw new ImportException($"a key of etcd has no property '{Terminal.OneLine(notOfEtcd)}'");
        }

        if (key is null && key64 is null)
        {
            throw new ImportException(unknown is null ? "there is no 'key'" : $"there is no 'key', but '{Terminal.OneLine(unknown)}'");
        }

        // A list has both properties, but only the second is exact.
        var name = key64 is null ? Encoding.UTF8.GetBytes(key!) : BytesOf("key64", key64);
        if (bytes64 is not null || text is not null)
        {
            // Refuse unknown properties: if a misspelt "ttl" were ignored, the key would never expire.
            var content = bytes64 is null ? Encoding.UTF8.GetBytes(text!) : BytesOf("val64", bytes64);
            return unknown is null || isList
                ? WithDeadline(Checked(ImportedEntry.Create(name, content, timeToLive)), now)
                : throw new ImportException(
                    $"there is no property '{Terminal.OneLine(unknown)}'; a key has 'key', 'val' or 'val64', and 'ttl' or 'expires'");
        }

        if (value is null)
        {
            throw new ImportException(
                isList ? "there is no value; 'keva export' writes keys with their values" : "there is neither 'val' nor 'val64'");
        }

        if (!isConsul && value.Length > 0)
        {
            // Do not guess whether the value is text or base64. For example, "blue" is valid as both.
            throw new ImportException(
                "'value' may be text or base64: call it 'val' if it is text, and 'val64' if it is base64; "
                + "a time to live is 'ttl', such as \"60s\"");
        }

        return notOfConsul is null
            ? Checked(ImportedEntry.Create(name, BytesOf("value", value), null) with { HasFlags = hasFlags, HasNamespace = hasNamespace })
            : throw new ImportException($"a key of Consul has no property '{Terminal.OneLine(notOfConsul)}'");
    }

    private readonly ImportedEntry Checked(ImportedEntry entry)
    {
        if (entry.Key.Length == 0)
        {
            return entry with { Problem = "a key is not empty" };
        }

        if (hasLease)
        {
            return entry with { Problem = "it ends with a lease or a session, and would become permanent" };
        }

        return entry.TimeToLive is { } time && DurationParser.Read("ttl", time, DurationParser.MaxTimeToLive, out _) is { } failure
            ? entry with { Problem = failure.Message }
            : entry;
    }

    /// <summary>Shortens the key's time to live, so that the key ends at its deadline.</summary>
    private readonly ImportedEntry WithDeadline(ImportedEntry entry, DateTimeOffset now)
    {
        if (deadline is not { } end || entry.Problem is not null)
        {
            return entry;
        }

        // If this machine's clock is behind the exporter's, the time to live is the better limit.
        TimeSpan? limit = null;
        if (entry.TimeToLive is { } time)
        {
            _ = DurationParser.Read("ttl", time, DurationParser.MaxTimeToLive, out limit);
        }

        var left = Math.Min((long)(end - now).TotalMilliseconds, (long)(limit ?? DurationParser.MaxTimeToLive).TotalMilliseconds);
        return left > 0
            ? entry with { TimeToLive = string.Create(CultureInfo.InvariantCulture, $"{left}ms") }
            : entry with { HasExpired = true };
    }

    private static DateTimeOffset TimeOf(string name, ref Utf8JsonReader reader) =>
        reader.TokenType == JsonTokenType.String && reader.TryGetDateTimeOffset(out var time)
            ? time
            : throw new ImportException($"'{Terminal.OneLine(name)}' is not a time, such as \"2027-01-05T13:03:07Z\"");

    private static bool IsSet(Utf8JsonReader reader) => reader.TokenType switch
    {
        JsonTokenType.Number => !reader.TryGetDouble(out var number) || number != 0,
        JsonTokenType.String => !reader.ValueSpan.IsEmpty && !reader.ValueSpan.SequenceEqual("0"u8),
        JsonTokenType.True => true,
        _ => false,
    };

    private static byte[] BytesOf(string name, string text)
    {
        var bytes = new byte[(text.Length / 4 * 3) + 3];
        return Convert.TryFromBase64String(Base64Text.ClearUnusedBits(text), bytes, out var length)
            ? bytes[..length]
            : throw new ImportException($"'{name}' is not base64");
    }

    private static string TextOf(string name, ref Utf8JsonReader reader)
    {
        if (reader.TokenType != JsonTokenType.String)
        {
            throw new ImportException($"'{Terminal.OneLine(name)}' is not a string");
        }

        return reader.GetString()!;
    }
}
