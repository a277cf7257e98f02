using System.Text.Json;
using System.Text.Unicode;
using Keva.Node.Base.Text;
using Keva.Node.Gateway;
using Keva.Node.Http.Server;
using Microsoft.AspNetCore.Http;

namespace Keva.Node.Http.Requests;

/// <summary>Which bodies a route takes.</summary>
internal sealed record JsonBodyRules(int MaxBytes)
{
    public KevaFailure TooLong { get; init; } = new(KevaError.BadRequest, $"The body has at most {MaxBytes} bytes.");

    /// <summary>Whether an empty body counts as an empty object.</summary>
    public bool MayBeEmpty { get; init; }

    /// <summary>Whether the body may have any media type, instead of JSON's.</summary>
    public bool AcceptsAnyMediaType { get; init; }

    /// <summary>Whether the headers must also pass <see cref="WritePreconditions"/>.</summary>
    public bool ChecksPreconditions { get; init; }

    /// <summary>A sentence that describes the right body. It is added to each error about the body's content.</summary>
    public string? Usage { get; init; }

    /// <summary>Returns the error for headers that the route refuses.</summary>
    public KevaFailure? CheckHeaders(IHeaderDictionary headers)
    {
        if (!AcceptsAnyMediaType && JsonMediaType.Check(headers) is { } failure)
        {
            return failure;
        }

        return ChecksPreconditions ? WritePreconditions.Check(headers) : null;
    }
}

/// <summary>
/// Reads the JSON object in the body of a request, strictly: a property that is unknown, appears twice or has the wrong type is refused,
/// and the error names it. The caller should first read all properties, and then check <see cref="Failure"/>.
/// </summary>
internal sealed class JsonRequest
{
    private const int MaxQuotedLength = 64;

    private static readonly JsonDocumentOptions Strict = new() { AllowDuplicateProperties = false, MaxDepth = 4 };

    private readonly Dictionary<string, JsonElement> properties;
    private readonly List<string> known = [];
    private readonly List<JsonRequest> nested = [];
    private readonly JsonBodyRules rules;
    private KevaFailure? problem;

    private JsonRequest(JsonBodyRules rules, JsonElement? root = null)
    {
        this.rules = rules;
        properties = root?.EnumerateObject().ToDictionary(one => one.Name, one => one.Value, StringComparer.Ordinal)
            ?? [with(StringComparer.Ordinal)];
    }

    /// <summary>The first problem of the request; null if there is none.</summary>
    public KevaFailure? Failure
    {
        get
        {
            var unknown = properties.Keys.FirstOrDefault(name => !known.Contains(name, StringComparer.Ordinal));
            return unknown is null
                ? problem ?? nested.Select(one => one.Failure).FirstOrDefault(failure => failure is not null)
                : BadRequest(
                    $"There is no property '{Truncate(unknown)}'; "
                    + $"this request has {string.Join(", ", known.Select(name => $"'{name}'"))}.");
        }
    }

    /// <summary>If the request is refused as a whole, the result has a <see cref="Failure"/> and no properties.</summary>
    public static async ValueTask<JsonRequest> ReadAsync(HttpExchange exchange, JsonBodyRules rules)
    {
        if ((ReadParameters.RefuseAny(exchange.Target.Query) ?? rules.CheckHeaders(exchange.RequestHeaders)) is { } refusal)
        {
            BodyReader.LeaveUnread(exchange);
            return new JsonRequest(rules) { problem = refusal };
        }

        var body = await BodyReader.ReadAsync(exchange, rules.MaxBytes, rules.TooLong);
        return body.Failure is not null || (body.Bytes is [] && rules.MayBeEmpty)
            ? new JsonRequest(rules) { problem = body.Failure }
            : Parse(body.Bytes, rules);
    }

    /// <summary>Returns the object in the property; null if the property is missing or invalid.</summary>
    public JsonRequest? Object(string name)
    {
        var value = Find(name);
        if (value is not { ValueKind: JsonValueKind.Object })
        {
            problem ??= value is null ? null : BadRequest($"The property '{name}' must be an object.");
            return null;
        }

        nested.Add(new JsonRequest(rules, value));
        return nested[^1];
    }

    /// <summary>Sets <see cref="Failure"/> unless the condition holds.</summary>
    public void Require(bool condition, string sentence) => problem ??= condition ? null : BadRequest(sentence);

    /// <summary>Returns the property's text; null if the property is missing.</summary>
    public string? Text(string name) => Find(name) is { } value ? TextOf(name, value) : null;

    /// <summary>Returns the property's text. Sets <see cref="Failure"/> if the text is missing or empty.</summary>
    public string RequiredText(string name)
    {
        var text = Text(name);
        if (string.IsNullOrEmpty(text))
        {
            problem ??= BadRequest($"The property '{name}' is missing or empty.");
        }

        return text ?? "";
    }

    public bool Flag(string name)
    {
        var value = Find(name);
        if (value is { ValueKind: not (JsonValueKind.True or JsonValueKind.False) })
        {
            problem ??= BadRequest($"The property '{name}' must be true or false.");
        }

        return value is { ValueKind: JsonValueKind.True };
    }

    /// <summary>Returns the property's integer; null if the property is missing or invalid.</summary>
    public int? Number(string name, int min, int max)
    {
        if (Find(name) is not { } value)
        {
            return null;
        }

        if (value.ValueKind == JsonValueKind.Number && value.TryGetInt32(out var number) && number >= min && number <= max)
        {
            return number;
        }

        problem ??= BadRequest($"The property '{name}' must be a whole number from {min} to {max}.");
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
            problem ??= BadRequest($"The request has both '{textName}' and '{base64Name}'.");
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

        problem ??= BadRequest($"The property '{name}' must be a string in base 64.");
        return null;
    }

    /// <summary>Returns the property's strings; null if the property is missing.</summary>
    public string[]? Texts(string name)
    {
        if (Find(name) is not { } value)
        {
            return null;
        }

        if (value.ValueKind == JsonValueKind.Array)
        {
            return [.. value.EnumerateArray().Select(item => TextOf(name, item))];
        }

        problem ??= BadRequest($"The property '{name}' must be a list of strings.");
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
            problem ??= BadRequest($"The property '{name}' must be an object of strings.");
            return map;
        }

        foreach (var item in value.EnumerateObject())
        {
            map[item.Name] = TextOf(name, item.Value);
        }

        return map;
    }

    public static JsonRequest Parse(byte[]? body, JsonBodyRules rules)
    {
        var refused = new JsonRequest(rules);
        try
        {
            using var document = JsonDocument.Parse(body, Strict);
            refused.Require(document.RootElement.ValueKind == JsonValueKind.Object, "The body must be a JSON object.");
            refused.Require(Utf8.IsValid(body), "The body must be UTF-8.");
            return refused.problem is null ? new JsonRequest(rules, document.RootElement.Clone()) : refused;
        }
        catch (Exception exception) when (exception is JsonException or InvalidOperationException)
        {
            refused.problem =
                refused.BadRequest("The body must be one JSON object, without duplicate properties and without deep nesting.");
            return refused;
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
            // The string contains half of a surrogate pair.
        }

        problem ??= BadRequest($"The property '{name}' must contain only strings of whole characters.");
        return "";
    }

    private KevaFailure BadRequest(string sentence) =>
        new(KevaError.BadRequest, rules.Usage is { } usage ? $"{sentence} {usage}" : sentence);

    private static string Truncate(string text) =>
        text.Length <= MaxQuotedLength ? text : string.Concat(TextTruncation.Truncate(text, MaxQuotedLength), "…");
}
