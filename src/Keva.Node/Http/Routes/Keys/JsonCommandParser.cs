using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Keva.Node.Base.Text;
using Keva.Node.Gateway;
using Keva.Node.Http.Requests;
using Keva.Node.Services.Keys;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Node.Http.Routes.Keys;

/// <summary>
/// A strict parser for commands such as <c>{"cmd":"set","key":"…","val":"…"}</c>. If a property is unknown, appears twice, is missing or
/// has the wrong type, the error names it. The parser reads the input once, and always returns either a command or an error.
/// </summary>
internal ref struct JsonCommandParser
{
    private const int MaxQuotedLength = 64;

    private static readonly string Names = $"{string.Join(", ", CommandSpec.Names.SkipLast(1))} and {CommandSpec.Names.Last()}";

    private readonly int maxKeyBytes;
    private readonly int maxValueBytes;
    private Utf8JsonReader reader;
    private string? verb;
    private byte[]? key;
    private byte[]? text;
    private byte[]? bytes;
    private string? timeToLive;

    private JsonCommandParser(ReadOnlySpan<byte> json, int maxKeyBytes, int maxValueBytes)
    {
        this.maxKeyBytes = maxKeyBytes;
        this.maxValueBytes = maxValueBytes;
        reader = new Utf8JsonReader(json);
    }

    public static bool TryParse(
        ReadOnlySpan<byte> json,
        int maxKeyBytes,
        int maxValueBytes,
        [NotNullWhen(true)] out JsonCommand? command,
        [NotNullWhen(false)] out KevaFailure? failure)
    {
        command = null;
        failure = json.IsEmpty ? Refuse("""The body is empty; send a command such as {"cmd":"get","key":"hello"}.""") : null;
        failure ??= Utf8.IsValid(json) ? null : Refuse("The body is not UTF-8.");
        if (failure is not null)
        {
            return false;
        }

        var parser = new JsonCommandParser(json, maxKeyBytes, maxValueBytes);
        try
        {
            failure = parser.ReadObject() ?? parser.Build(out command);
        }
        catch (JsonException error)
        {
            failure = Refuse(string.Create(
                CultureInfo.InvariantCulture,
                $"The body is not one JSON object: it goes wrong at line {error.LineNumber + 1}, byte {error.BytePositionInLine + 1}."));
        }

        return failure is null;
    }

    private KevaFailure? ReadObject()
    {
        reader.Read();
        if (reader.TokenType != JsonTokenType.StartObject)
        {
            return Refuse("""The body must be a JSON object such as {"cmd":"get","key":"hello"}.""");
        }

        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            if (ReadProperty() is { } failure)
            {
                return failure;
            }
        }

        reader.Read(); // throws if anything but white space follows the object
        return null;
    }

    private KevaFailure? ReadProperty()
    {
        if (!TryReadText(out var name))
        {
            return Refuse("A property name has an escape that stands for half a character.");
        }

        reader.Read();
        var content = default(byte[]);
        if (name is "cmd" or "key" or "key64" or "val" or "val64" or "ttl")
        {
            // A client with one record for all commands sends null for the properties that it does not use.
            if (reader.TokenType == JsonTokenType.Null && name is not ("cmd" or "key"))
            {
                return null;
            }

            if (reader.TokenType != JsonTokenType.String)
            {
                return Refuse($"'{name}' must be a string.");
            }

            if (!TryReadBytes(out content))
            {
                return Refuse($"'{name}' has an escape that stands for half a character (a lone surrogate).");
            }
        }

        return name switch
        {
            "cmd" => SetOnce(name, ref verb, Encoding.UTF8.GetString(content!)),
            "key" => SetOnce(name, ref key, content!),
            "key64" => reader.TryGetBytesFromBase64(out var exact) ? SetOnce(name, ref key, exact) : Refuse("'key64' is not base64."),
            "val" => SetOnce(name, ref text, content!),
            "val64" => reader.TryGetBytesFromBase64(out var bytes)
                ? SetOnce(name, ref this.bytes, bytes)
                : Refuse("'val64' is not base64."),
            "ttl" => SetOnce(name, ref timeToLive, Encoding.UTF8.GetString(content!)),
            _ => Refuse($"There is no property '{Truncate(name)}'; a command has 'cmd', 'key', 'val' or 'val64', and 'ttl'."),
        };
    }

    private readonly KevaFailure? Build(out JsonCommand? command)
    {
        command = null;
        if (verb is null)
        {
            return Refuse($"'cmd' is missing; it is one of {Names}.");
        }

        if (CommandSpec.Find(verb) is not { } spec)
        {
            return Refuse($"There is no cmd '{Truncate(verb)}'; it is one of {Names}.");
        }

        if (key is null)
        {
            return Refuse("'key' is missing.");
        }

        if (SystemKeys.Contains(key))
        {
            return KeyValueLimits.Reserved;
        }

        if ((spec.Verb == CommandVerb.List && key.Length == 0 ? null : KeyValueLimits.CheckLength(key.Length, maxKeyBytes)) is { } badKey)
        {
            return badKey;
        }

        if (CheckValue(spec, out var value) is { } badValue)
        {
            return badValue;
        }

        if (spec.Verb == CommandVerb.Set && this.timeToLive == DurationParser.Keep)
        {
            command = new JsonCommand(spec.Verb, key, value) { KeepsLifetime = true };
            return null;
        }

        if (CheckTimeToLive(spec, out var timeToLive) is { } badTime)
        {
            return badTime;
        }

        command = new JsonCommand(spec.Verb, key, value) { TimeToLive = (long)timeToLive.TotalMilliseconds };
        return null;
    }

    // A client with one record for all commands may also send an empty string for the properties that it does not use.
    private readonly KevaFailure? CheckValue(CommandSpec spec, out byte[]? value)
    {
        value = null;
        if (spec.Verb == CommandVerb.Increment)
        {
            var inText = text is null or [] ? 1 : Counters.Parse(text);
            var amount = bytes is [_, ..] ? null : inText;
            value = amount is { } valid ? TransactionStep.Increment(key, valid).Value.ToArray() : null;
            return value is null ? Refuse("""The 'val' of an incr is the amount: a 64-bit integer such as "5" or "-1".""") : null;
        }

        if (!spec.TakesValue)
        {
            return text is null or [] && bytes is null or [] ? null : Refuse($"A {verb} takes no value.");
        }

        value = text is [_, ..] ? text : bytes ?? text;
        if (value is null)
        {
            return Refuse($"A {spec.Name} needs 'val', or 'val64' with base64.");
        }

        if (text is [_, ..] && bytes is [_, ..])
        {
            return Refuse($"A {spec.Name} takes 'val' or 'val64', not both.");
        }

        return value.Length > maxValueBytes ? KeyValueLimits.ValueTooLarge(maxValueBytes) : null;
    }

    private readonly KevaFailure? CheckTimeToLive(CommandSpec spec, out TimeSpan timeToLive)
    {
        timeToLive = default;
        if (this.timeToLive is null)
        {
            return spec.NeedsTimeToLive ? Refuse($"A {spec.Name} needs 'ttl', such as 30s.") : null;
        }

        if (!spec.TakesTimeToLive)
        {
            return Refuse($"A {verb} takes no 'ttl'.");
        }

        var failure = DurationParser.Read("ttl", this.timeToLive, DurationParser.MaxTimeToLive, out var given);
        timeToLive = given ?? default;
        return failure;
    }

    private static KevaFailure? SetOnce<T>(string name, ref T? target, T value)
        where T : class
    {
        if (target is not null)
        {
            return Refuse($"'{name}' is given twice.");
        }

        target = value;
        return null;
    }

    private readonly bool TryReadText([NotNullWhen(true)] out string? text)
    {
        // Nearly every command has only these properties.
        text = reader.ValueSpan switch
        {
            var name when name.SequenceEqual("cmd"u8) => "cmd",
            var name when name.SequenceEqual("key"u8) => "key",
            var name when name.SequenceEqual("val"u8) => "val",
            _ => TryReadBytes(out var bytes) ? Encoding.UTF8.GetString(bytes) : null,
        };
        return text is not null;
    }

    /// <summary>Returns the current string or property name, unescaped, as UTF-8. Returns false if an escape is a lone surrogate.</summary>
    private readonly bool TryReadBytes([NotNullWhen(true)] out byte[]? bytes)
    {
        var raw = reader.ValueSpan; // the reader has all input in one piece, so ValueSpan always has the value
        if (!reader.ValueIsEscaped)
        {
            bytes = raw.ToArray();
            return true;
        }

        var unescaped = ArrayPool<byte>.Shared.Rent(raw.Length); // unescaped text is never longer
        try
        {
            bytes = unescaped.AsSpan(0, reader.CopyString(unescaped)).ToArray();
            return true;
        }
        catch (InvalidOperationException)
        {
            bytes = null;
            return false;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(unescaped);
        }
    }

    private static KevaFailure Refuse(string sentence) => new(KevaError.BadRequest, sentence);

    private static string Truncate(string text) =>
        text.Length <= MaxQuotedLength ? text : string.Concat(TextTruncation.Truncate(text, MaxQuotedLength), "…");
}
