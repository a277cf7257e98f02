using System.Text.Json;

namespace Keva.Tests.Node.Http.OpenApi;

/// <summary>
/// Validates JSON against the schema features that the description uses. The check is stricter than the schemas: an undescribed property
/// counts as a difference, so that the description omits no property. A value must also match exactly one choice of an <c>anyOf</c>.
/// </summary>
internal sealed class SchemaValidator(OpenApiDocument document)
{
    /// <summary>Keywords that do not constrain the shape of the JSON.</summary>
    private static readonly HashSet<string> Annotations = new(StringComparer.Ordinal)
    {
        "description", "format", "default", "examples", "contentEncoding", "contentMediaType",
        "minLength", "maxLength", "minimum", "maximum", "pattern",
    };

    /// <summary>The first difference and its location; null if there is none.</summary>
    public string? Difference(JsonElement value, JsonElement schema, string place = "$")
    {
        schema = document.Resolve(schema);
        foreach (var keyword in schema.EnumerateObject())
        {
            var difference = keyword.Name switch
            {
                "type" => TypesOf(keyword.Value).Any(type => IsOf(value, type)) ? null : $"{place} is no {keyword.Value}",
                "enum" =>
                    keyword.Value.EnumerateArray().Any(allowed => JsonElement.DeepEquals(allowed, value)) ? null : $"{place} is {value}",
                "required" => MissingIn(value, keyword.Value, place),
                "properties" => null, // checked below, together with undescribed properties
                "additionalProperties" => null,
                "items" => value.EnumerateArray()
                    .Select((item, index) => Difference(item, keyword.Value, $"{place}[{index}]"))
                    .FirstOrDefault(found => found is not null),
                "anyOf" => DifferenceToAll(value, keyword.Value, place),
                "x-exactly-one-of" => DifferenceInAlternatives(value, keyword.Value, place),
                _ => Annotations.Contains(keyword.Name) ? null : throw new NotSupportedException($"the keyword {keyword.Name}"),
            };
            if (difference is not null)
            {
                return difference;
            }
        }

        // If a schema has choices, the choices describe its properties.
        return value.ValueKind == JsonValueKind.Object && schema.TryGetProperty("type", out _) && !schema.TryGetProperty("anyOf", out _)
            ? DifferenceInProperties(value, schema, place)
            : null;
    }

    private static IEnumerable<string> TypesOf(JsonElement type) =>
        type.ValueKind == JsonValueKind.Array ? type.EnumerateArray().Select(one => one.GetString()!) : [type.GetString()!];

    private static bool IsOf(JsonElement value, string type) => type switch
    {
        "null" => value.ValueKind == JsonValueKind.Null,
        "string" => value.ValueKind == JsonValueKind.String,
        "boolean" => value.ValueKind is JsonValueKind.True or JsonValueKind.False,
        "integer" => value.ValueKind == JsonValueKind.Number && value.TryGetInt64(out _),
        "number" => value.ValueKind == JsonValueKind.Number,
        "array" => value.ValueKind == JsonValueKind.Array,
        "object" => value.ValueKind == JsonValueKind.Object,
        _ => throw new NotSupportedException($"the type {type}"),
    };

    private static string? MissingIn(JsonElement value, JsonElement required, string place) =>
        required.EnumerateArray().Select(name => name.GetString()!)
            .Where(name => !value.TryGetProperty(name, out _))
            .Select(name => $"{place} has no {name}")
            .FirstOrDefault();

    private static string? DifferenceInAlternatives(JsonElement value, JsonElement lists, string place) =>
        lists.EnumerateArray()
            .Where(names => names.EnumerateArray().Count(name => value.TryGetProperty(name.GetString()!, out _)) != 1)
            .Select(names => $"{place} has not exactly one of {names}")
            .FirstOrDefault();

    private string? DifferenceToAll(JsonElement value, JsonElement choices, string place)
    {
        var differences = choices.EnumerateArray().Select(choice => Difference(value, choice, place)).ToList();
        return differences.Count(difference => difference is null) == 1 ? null : $"{place} is not one of: {string.Join("; ", differences)}";
    }

    private string? DifferenceInProperties(JsonElement value, JsonElement schema, string place)
    {
        foreach (var property in value.EnumerateObject())
        {
            var inner = $"{place}.{property.Name}";
            var difference = schema.TryGetProperty("properties", out var properties)
                && properties.TryGetProperty(property.Name, out var described)
                ? Difference(property.Value, described, inner)
                : DifferenceOfAdditional(property.Value, schema, inner);
            if (difference is not null)
            {
                return difference;
            }
        }

        return null;
    }

    private string? DifferenceOfAdditional(JsonElement value, JsonElement schema, string place)
    {
        if (!schema.TryGetProperty("additionalProperties", out var additional) || additional.ValueKind == JsonValueKind.False)
        {
            return $"{place} is not described";
        }

        return additional.ValueKind == JsonValueKind.True ? null : Difference(value, additional, place);
    }
}
