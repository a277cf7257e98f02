using System.Text.Json;

namespace Keva.Cluster.Tests.Released.Lists;

/// <summary>The fields of JSON documents, with their types, as far as these documents show them.</summary>
internal sealed class PromisedFields
{
    public HashSet<string> Lines { get; } = new(StringComparer.Ordinal);

    /// <summary>Paths that held null or an empty list, so the type of their content is unknown.</summary>
    private readonly HashSet<string> empty = new(StringComparer.Ordinal);

    /// <summary>
    /// Whether a released line may still be true although it is missing here: its field is empty now, or was empty in the release.
    /// </summary>
    public bool MayHold(string line) =>
        empty.Any(place => line.StartsWith(place, StringComparison.Ordinal))
        || Lines.Any(shown => shown.StartsWith(line + " is ", StringComparison.Ordinal));

    /// <param name="path">The path to the element.</param>
    /// <param name="element">The element.</param>
    public void Add(string path, JsonElement element)
    {
        switch (element.ValueKind)
        {
            case JsonValueKind.Object:
                foreach (var field in element.EnumerateObject())
                {
                    Add($"{path}.{(IsOwn(field.Name) ? field.Name : "*")}", field.Value);
                }

                break;
            case JsonValueKind.Array:
                Record(path + "[]", element.GetArrayLength() == 0);
                foreach (var item in element.EnumerateArray())
                {
                    Add(path + "[]", item);
                }

                break;
            case JsonValueKind.Null:
                Record(path, isEmpty: true);
                break;
            case JsonValueKind.True or JsonValueKind.False:
                Lines.Add($"{path} is a boolean");
                break;
            default:
                Lines.Add($"{path} is a {(element.ValueKind == JsonValueKind.Number ? "number" : "string")}");
                break;
        }
    }

    /// <summary>Node names and keys are data, not field names that the program defines.</summary>
    private static bool IsOwn(string name) =>
        name.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c == '_') && !name.StartsWith("host", StringComparison.Ordinal);

    private void Record(string path, bool isEmpty)
    {
        Lines.Add(path);
        if (isEmpty)
        {
            empty.Add(path);
        }
    }
}
