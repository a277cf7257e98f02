using System.Text.Json;
using Keva.Node.Gateway;
using Keva.Node.Gateway.Http;

namespace Keva.Node.Gossip.Http;

/// <summary>
/// Reads the JSON object in the body of a request, strictly: a property that is unknown, appears twice or has the wrong type is refused,
/// and the error names it. The caller should first read all properties, and then check <see cref="Failure"/>.
/// </summary>
internal sealed class GossipRequest
{
    private const int MostBytes = 64 * 1024;
    private const int ShownCharacters = 64;

    private static readonly KevaFailure TooLarge = new(
        KevaError.ValueTooLarge, $"The body is longer than the {MostBytes} bytes that are allowed.", MostBytes);

    private static readonly JsonDocumentOptions Strict = new() { AllowDuplicateProperties = false, MaxDepth = 4 };

    private readonly Dictionary<string, JsonElement> properties;
    private readonly List<string> known = [];
    private KevaFailure? problem;

    private GossipRequest(JsonElement root)
    {
        properties = root.EnumerateObject().ToDictionary(property => property.Name, property => property.Value, StringComparer.Ordinal);
    }

    /// <summary>The first problem of the request; null if there is none.</summary>
    public KevaFailure? Failure
    {
        get
        {
            var unknown = properties.Keys.FirstOrDefault(name => !known.Contains(name, StringComparer.Ordinal));
            return unknown is null
                ? problem
                : Bad(
                    $"There is no property '{Shorten(unknown)}'; this request has {string.Join(", ", known.Select(name => $"'{name}'"))}.");
        }
    }

    /// <summary>Returns either a request or a failure; exactly one of the two is null.</summary>
    public static async ValueTask<(GossipRequest? Request, KevaFailure? Failure)> ReadAsync(HttpExchange exchange)
    {
        if ((ReadParameters.RefuseAny(exchange.Target.Query) ?? JsonMediaType.Check(exchange.RequestHeaders)
            ?? WritePreconditions.Check(exchange.RequestHeaders)) is { } refusal)
        {
            BodyReader.LeaveUnread(exchange);
            return (null, refusal);
        }

        var body = await BodyReader.ReadAsync(exchange, MostBytes, TooLarge);
        return body.Failure is { } failure ? (null, failure) : Parse(body.Bytes);
    }

    /// <summary>Returns the property's text; null if the property is missing.</summary>
    public string? Text(string name) => Find(name) is { } value ? TextOf(name, value) : null;

    /// <summary>Returns the property's text. Sets <see cref="Failure"/> if the text is missing or empty.</summary>
    public string RequiredText(string name)
    {
        var text = Text(name);
        if (string.IsNullOrEmpty(text))
        {
            problem ??= Bad($"The property '{name}' is missing or empty.");
        }

        return text ?? "";
    }

    public bool Flag(string name)
    {
        var value = Find(name);
        if (value is { ValueKind: not (JsonValueKind.True or JsonValueKind.False) })
        {
            problem ??= Bad($"The property '{name}' must be true or false.");
        }

        return value is { ValueKind: JsonValueKind.True };
    }

    /// <summary>Returns the property's integer; null if the property is missing or invalid.</summary>
    public int? Number(string name, int least, int most)
    {
        if (Find(name) is not { } value)
        {
            return null;
        }

        if (value.ValueKind == JsonValueKind.Number && value.TryGetInt32(out var number) && number >= least && number <= most)
        {
            return number;
        }

        problem ??= Bad($"The property '{name}' must be a whole number from {least} to {most}.");
        return null;
    }

    /// <summary>
    /// Reads bytes that the client may send either as text in one property, or as base64 in another. Empty if both properties are missing.
    /// </summary>
    public byte[] Bytes(string textName, string base64Name)
    {
        var text = Text(textName);
        var bytes = Base64(base64Name);
        if (text is not null && bytes is not null)
        {
            problem ??= Bad($"The request has both '{textName}' and '{base64Name}'.");
        }

        return bytes ?? System.Text.Encoding.UTF8.GetBytes(text ?? "");
    }

    /// <summary>
    /// Decodes the property from base64; null if the property is missing or invalid. An error message never quotes the value, which may be
    /// a secret.
    /// </summary>
    public byte[]? Base64(string name)
    {
        if (Find(name) is not { } value)
        {
            return null;
        }

        if (value.ValueKind == JsonValueKind.String && value.TryGetBytesFromBase64(out var bytes))
        {
            return bytes;
        }

        problem ??= Bad($"The property '{name}' must be a string in base 64.");
        return null;
    }

    public IReadOnlyList<string> Texts(string name)
    {
        if (Find(name) is not { } value)
        {
            return [];
        }

        if (value.ValueKind == JsonValueKind.Array)
        {
            return [.. value.EnumerateArray().Select(item => TextOf(name, item))];
        }

        problem ??= Bad($"The property '{name}' must be a list of strings.");
        return [];
    }

    public IReadOnlyDictionary<string, string> Map(string name)
    {
        var map = new SortedDictionary<string, string>(StringComparer.Ordinal);
        if (Find(name) is not { } value)
        {
            return map;
        }

        if (value.ValueKind != JsonValueKind.Object)
        {
            problem ??= Bad($"The property '{name}' must be an object of strings.");
            return map;
        }

        foreach (var item in value.EnumerateObject())
        {
            map[item.Name] = TextOf(name, item.Value);
        }

        return map;
    }

    private static (GossipRequest? Request, KevaFailure? Failure) Parse(byte[]? body)
    {
        try
        {
            using var document = JsonDocument.Parse(body, Strict);
            return document.RootElement.ValueKind == JsonValueKind.Object
                ? (new GossipRequest(document.RootElement.Clone()), null)
                : (null, Bad("The body must be a JSON object."));
        }
        catch (Exception exception) when (exception is JsonException or InvalidOperationException)
        {
            return (null, Bad("The body must be one JSON object, without duplicate properties and without deep nesting."));
        }
    }

    private JsonElement? Find(string name)
    {
        known.Add(name);
        return properties.TryGetValue(name, out var value) && value.ValueKind != JsonValueKind.Null ? value : null;
    }

    private string TextOf(string name, JsonElement value)
    {
        try
        {
            if (value.ValueKind == JsonValueKind.String)
            {
                return value.GetString()!;
            }
        }
        catch (InvalidOperationException)
        {
            // The string contains half of a surrogate pair, or bytes that are not UTF-8.
        }

        problem ??= Bad($"The property '{name}' must contain only strings of whole characters.");
        return "";
    }

    private static KevaFailure Bad(string sentence) => new(KevaError.BadRequest, sentence);

    private static string Shorten(string text) =>
        text.Length <= ShownCharacters ? text : string.Concat(WholeCharacters.First(text, ShownCharacters), "…");
}
