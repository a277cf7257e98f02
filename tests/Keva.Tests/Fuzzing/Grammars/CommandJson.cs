using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Keva.Node.Configuration.Hocon;
using Keva.Node.Http.Routes.Keys;
using Keva.Tests.Fuzzing.Engine;

namespace Keva.Tests.Fuzzing.Grammars;

/// <summary>
/// Generates JSON commands in many forms. Parses them by the rules of docs/reference/HTTP.md, with an independent JSON reader. The verbs
/// come from
/// <see cref="CommandSpec"/>; another test compares that table with the OpenAPI description.
/// </summary>
internal static class CommandJson
{
    private static readonly string[] Names = ["cmd", "key", "val", "val64", "ttl"];
    private static readonly string[] Verbs = [.. CommandSpec.Names, "del"];
    private static readonly string[] Times = ["30s", "500ms", "2 h", "0s", "30", "-1s", "100000d", "soon"];
    private static readonly string[] Fragments =
        ["k", "", "ключ", "🗝", "\0", "\"", "\\", "/", "\u2028", "a b", "%2F", "\r\n\t", "=", "/wD+"];

    public static IReadOnlyList<byte[]> Tokens { get; } = [.. new[]
    {
        "{", "}", "[", "]", "\"", ":", ",", "\\", "\\u", "\\ud83d", "\\udd11", "\\u0000", "null",
        "true", "-1e999", "\"cmd\"", "\"key\"", "\"val\"",
        "\"val64\"", "\"ttl\"", "\"30s\"", "\"k\":", "//", "/*", "🗝", "==",
    }.Concat(Verbs.Select(verb => $"\"{verb}\"")).Select(Encoding.UTF8.GetBytes)];

    public static IEnumerable<byte[]> Corpus() => new[]
    {
        """{"cmd":"set","key":"k","val":"v"}""",
        """{"cmd":"set","key":"ключ/🗝","val64":"/wD+"}""",
        """{"cmd":"delete","key":"\ud83d\udd11\u0000"}""",
        """ { "key" : "k" , "cmd" : "del" } """,
        """{"cmd":"get","key":"k"}""",
        """{"cmd":"incr","key":"k","val":"-9223372036854775808","val64":null}""",
        """{"cmd":"touch","key":"k","ttl":"30s"}""",
    }.Select(Encoding.UTF8.GetBytes);

    /// <summary>An object with some of the properties, in any order, with any escapes and any white space.</summary>
    public static byte[] Generate(FuzzRandom random)
    {
        var properties = new List<string>();
        var verb = random.Pick(Verbs);
        var form = CommandSpec.Find(verb)!;
        properties.Add(Property("cmd", random.OneIn(10) ? Text(random) : verb, random));
        properties.Add(Property("key", Text(random), random));
        if (form.TakesValue || random.OneIn(8))
        {
            properties.Add(random.OneIn(2)
                ? Property("val", Text(random), random)
                : Property("val64", Convert.ToBase64String(Encoding.UTF8.GetBytes(Text(random))), random));
        }

        if (form.NeedsTimeToLive || random.OneIn(8))
        {
            properties.Add(Property("ttl", random.Pick(Times), random));
        }

        if (random.OneIn(8))
        {
            properties.RemoveAt(random.Below(properties.Count));
        }

        if (random.OneIn(8))
        {
            properties.Add(Property(random.OneIn(2) ? Text(random) : random.Pick(Names), Text(random), random));
        }

        properties = [.. properties.OrderBy(_ => random.Next())];
        return Encoding.UTF8.GetBytes(Space(random) + "{" + string.Join(",", properties) + "}" + Space(random));
    }

    /// <summary>The command that the rules give for the input; null if the input must be refused.</summary>
    public static JsonCommand? Expect(byte[] input, int maxKeyBytes, int maxValueBytes)
    {
        if (!Utf8.IsValid(input))
        {
            return null;
        }

        try
        {
            using var document = JsonDocument.Parse(input);
            return Expect(document.RootElement, maxKeyBytes, maxValueBytes);
        }
        catch (Exception refusal) when (refusal is JsonException or InvalidOperationException or FormatException)
        {
            return null; // invalid JSON, a lone surrogate, not a string, or invalid base64
        }
    }

    public static void CheckSame(JsonCommand expected, JsonCommand actual)
    {
        FuzzCheck.That(expected.Verb == actual.Verb, "the verb is kept");
        FuzzCheck.Same(expected.Key, actual.Key, "the key is kept");
        FuzzCheck.That(expected.Value is null == (actual.Value is null), "there is a value or none");
        FuzzCheck.Same(expected.Value, actual.Value, "the value is kept");
        FuzzCheck.That(expected.TimeToLive == actual.TimeToLive, "the time to live is kept");
    }

    /// <summary>A message must survive being sent as JSON; half a character would not.</summary>
    public static void CheckReadable(string message) =>
        FuzzCheck.Same(message, Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(message)), "a message is made of whole characters");

    public static byte[] Write(JsonCommand command)
    {
        using var stream = new MemoryStream();
        using (var json = new Utf8JsonWriter(stream))
        {
            json.WriteStartObject();
            json.WriteString("cmd", CommandSpec.ForVerb(command.Verb).Name);
            json.WriteString("key", command.Key);
            if (command.Verb == CommandVerb.Increment)
            {
                json.WriteString("val", BinaryPrimitives.ReadInt64LittleEndian(command.Value).ToString(CultureInfo.InvariantCulture));
            }
            else if (command.Value is not null)
            {
                json.WriteBase64String("val64", command.Value);
            }

            if (command.TimeToLive > 0)
            {
                json.WriteString("ttl", $"{command.TimeToLive}ms");
            }

            json.WriteEndObject();
        }

        return stream.ToArray();
    }

    private static JsonCommand? Expect(JsonElement root, int maxKeyBytes, int maxValueBytes)
    {
        var texts = new Dictionary<string, JsonElement>(StringComparer.Ordinal);
        foreach (var property in root.EnumerateObject())
        {
            if (property is { Name: "val" or "val64" or "ttl", Value.ValueKind: JsonValueKind.Null })
            {
                continue;
            }

            if (!Names.Contains(property.Name, StringComparer.Ordinal) || !texts.TryAdd(property.Name, property.Value))
            {
                return null;
            }

            if (property.Value.ValueKind != JsonValueKind.String)
            {
                return null;
            }
        }

        byte[]? Bytes(string name) => texts.TryGetValue(name, out var text) ? Encoding.UTF8.GetBytes(text.GetString()!) : null;
        var value = Bytes("val");
        var binary = texts.TryGetValue("val64", out var base64) ? base64.GetBytesFromBase64() : null;
        var verb = texts.TryGetValue("cmd", out var cmd) ? cmd.GetString() : null;
        var key = Bytes("key");
        var form = Verbs.Contains(verb, StringComparer.Ordinal) ? CommandSpec.Find(verb!) : null;
        if (form is null || key is null || (key.Length == 0 && verb != "list") || key.Length > maxKeyBytes
            || !TryChooseValue(form, value, binary, out value) || (form.TakesValue && value?.Length > maxValueBytes))
        {
            return null;
        }

        var timeToLive = 0L;
        if (texts.TryGetValue("ttl", out var time)
            ? !form.TakesTimeToLive || !TryReadTime(time.GetString()!, out timeToLive)
            : form.NeedsTimeToLive)
        {
            return null;
        }

        return new JsonCommand(form.Verb, key, value) { TimeToLive = timeToLive };
    }

    private static bool TryChooseValue(CommandSpec form, byte[]? text, byte[]? binary, out byte[]? value)
    {
        var filled = new[] { text, binary }.Where(given => given is { Length: > 0 }).ToArray();
        if (form.Verb != CommandVerb.Increment)
        {
            value = form.TakesValue ? filled.FirstOrDefault() ?? text ?? binary : null;
            return form.TakesValue ? value is not null && filled.Length < 2 : filled.Length == 0;
        }

        var amount = text is [_, ..] ? Encoding.UTF8.GetString(text) : "1";
        var digits = amount.StartsWith('-') ? amount[1..] : amount;
        var isInteger = long.TryParse(amount, CultureInfo.InvariantCulture, out var number) && digits.All(char.IsAsciiDigit);
        BinaryPrimitives.WriteInt64LittleEndian(value = new byte[sizeof(long)], number);
        return isInteger && amount.Length <= 20 && binary is not [_, ..];
    }

    private static bool TryReadTime(string text, out long milliseconds)
    {
        var isTime = DurationFormat.TryParse(text, out var time, out var hasUnit) && hasUnit;
        milliseconds = (long)time.TotalMilliseconds;
        return isTime && milliseconds >= 1 && time <= TimeSpan.FromDays(36500);
    }

    private static string Text(FuzzRandom random) =>
        string.Concat(Enumerable.Range(0, random.OneIn(6) ? random.Between(10, 80) : random.Few(10)).Select(_ => random.Pick(Fragments)));

    private static string Property(string name, string value, FuzzRandom random) =>
        Space(random) + Quote(name, random) + Space(random) + ":" + Space(random) + Quote(value, random) + Space(random);

    private static string Space(FuzzRandom random) => random.Pick(["", "", "", " ", "\n", "\t\r "]);

    private static string Quote(string text, FuzzRandom random)
    {
        var quoted = new StringBuilder("\"");
        foreach (var c in text)
        {
            if (c is '"' or '\\' or < ' ' || random.OneIn(6))
            {
                quoted.Append(System.Globalization.CultureInfo.InvariantCulture, $"\\u{(int)c:x4}");
            }
            else
            {
                quoted.Append(c);
            }
        }

        return quoted.Append('"').ToString();
    }
}
