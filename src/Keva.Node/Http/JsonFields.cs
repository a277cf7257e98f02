using System.Text.Json;
using Microsoft.AspNetCore.Http;

namespace Keva.Node.Gateway.Http;

/// <summary>Reads small bodies: one JSON object with known properties, all of which are strings.</summary>
internal static class JsonFields
{
    /// <summary>The size limit for a body. No valid body is longer.</summary>
    private const int MostBytes = 64 * 1024;

    private static readonly KevaFailure TooLong = new(KevaError.BadRequest, "The body is too long for this path.");

    private static readonly JsonDocumentOptions Options = new() { AllowDuplicateProperties = false };

    /// <summary>
    /// Returns the values in the order of the names, with null for missing properties; or an error. An empty body counts as an empty
    /// object.
    /// </summary>
    public static async ValueTask<(string?[] Values, KevaFailure? Failure)> ReadAsync(HttpExchange exchange, params string[] names)
    {
        var values = new string?[names.Length];
        if (JsonMediaType.Check(exchange.RequestHeaders) is { } wrongType)
        {
            BodyReader.LeaveUnread(exchange);
            return (values, wrongType);
        }

        var body = await BodyReader.ReadAsync(exchange, MostBytes, TooLong);
        return (values, body.Failure ?? (body.Bytes!.Length == 0 ? null : Fill(values, names, body.Bytes)));
    }

    private static KevaFailure? Fill(string?[] values, string[] names, byte[] body)
    {
        var expected = $"The body is one JSON object with {string.Join(" and ", names.Select(name => $"'{name}'"))}, each a string.";
        try
        {
            using var document = JsonDocument.Parse(body, Options);
            if (document.RootElement.ValueKind != JsonValueKind.Object)
            {
                return new KevaFailure(KevaError.BadRequest, expected);
            }

            foreach (var property in document.RootElement.EnumerateObject())
            {
                var position = Array.IndexOf(names, property.Name);
                if (position < 0 || property.Value.ValueKind != JsonValueKind.String)
                {
                    return new KevaFailure(KevaError.BadRequest, expected);
                }

                values[position] = property.Value.GetString();
            }

            return null;
        }
        catch (Exception exception) when (exception is JsonException or InvalidOperationException)
        {
            return new KevaFailure(KevaError.BadRequest, expected);
        }
    }
}
