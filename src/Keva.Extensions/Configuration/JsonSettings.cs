using System.Globalization;
using System.Text.Json;

namespace Keva.Extensions.Configuration;

/// <summary>Turns a JSON object or array into the settings that it would give in <c>appsettings.json</c>.</summary>
internal static class JsonSettings
{
    private const char ByteOrderMark = '\uFEFF';

    private static readonly JsonDocumentOptions Lenient = new() { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip };

    public static bool LooksLikeSection(string text) => text.AsSpan().TrimStart(ByteOrderMark).TrimStart() is ['{' or '[', ..];

    /// <summary>Returns null if the text is not valid JSON.</summary>
    /// <param name="section">Empty for the root of the configuration.</param>
    public static List<(string Name, string? Value)>? Parse(string section, string text)
    {
        try
        {
            using var document = JsonDocument.Parse(text.TrimStart(ByteOrderMark), Lenient);
            return [.. Flatten(section, document.RootElement)];
        }
        catch (Exception exception) when (exception is JsonException or InvalidOperationException)
        {
            // Half a surrogate pair passes the parser, and fails only when its string is read.
            return null;
        }
    }

    private static IEnumerable<(string Name, string? Value)> Flatten(string name, JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => value.EnumerateObject()
            .SelectMany(property => Flatten(Below(name, property.Name), property.Value))
            .DefaultIfEmpty((name, null)),
        JsonValueKind.Array => value.EnumerateArray()
            .SelectMany((item, index) => Flatten(Below(name, index.ToString(CultureInfo.InvariantCulture)), item))
            .DefaultIfEmpty((name, "")),
        JsonValueKind.Null => [(name, null)],
        _ => [(name, value.ToString())],
    };

    private static string Below(string section, string name) => section.Length == 0 ? name : $"{section}:{name}";
}
