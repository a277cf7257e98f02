using System.Globalization;
using System.Text.Json;

namespace Keva.Extensions.Configuration;

/// <summary>Turns a JSON object or array into the settings that it would give in <c>appsettings.json</c>.</summary>
internal static class JsonSettings
{
    private static readonly JsonDocumentOptions Lenient = new() { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip };

    /// <summary>Whether the text begins like an object or an array, perhaps after comments.</summary>
    public static bool LooksLikeSection(string text)
    {
        var rest = text.AsSpan().TrimStart();
        while (rest is ['/', '/' or '*', ..])
        {
            rest = AfterComment(rest).TrimStart();
        }

        return rest is ['{' or '[', ..];
    }

    /// <summary>Whether the text may be a section that has lost its beginning, or all of its content.</summary>
    public static bool MayBeDamagedSection(string text) => text.AsSpan().IsWhiteSpace() || text.AsSpan().ContainsAny("{}[]");

    /// <summary>Returns the settings by their case-insensitive names; null if the text is not valid JSON.</summary>
    /// <param name="section">Empty for the root of the configuration.</param>
    public static Dictionary<string, Setting>? Parse(string section, string text)
    {
        try
        {
            using var document = JsonDocument.Parse(text, Lenient);
            var settings = new Dictionary<string, Setting>(StringComparer.OrdinalIgnoreCase);
            foreach (var (name, value) in Flatten(section, document.RootElement))
            {
                settings[name] = new Setting(name, value);
            }

            return settings;
        }
        catch (Exception exception) when (exception is JsonException or InvalidOperationException)
        {
            // Half a surrogate pair passes the parser, and fails only when its string is read.
            return null;
        }
    }

    /// <summary>Returns an empty text if the comment has no end.</summary>
    private static ReadOnlySpan<char> AfterComment(ReadOnlySpan<char> comment)
    {
        var body = comment[2..];
        if (comment[1] == '/')
        {
            var lineEnd = body.IndexOfAny('\r', '\n');
            return lineEnd < 0 ? [] : body[lineEnd..];
        }

        var end = body.IndexOf("*/", StringComparison.Ordinal);
        return end < 0 ? [] : body[(end + 2)..];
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
