using System.Text.Json;

namespace Keva.Tests.Node.Http.OpenApi;

/// <summary>
/// The OpenAPI description avoids the constructs that break generators of clients. The release gate runs the generators themselves, in
/// <c>GeneratedClientTests</c>.
/// </summary>
public sealed class OpenApiGeneratorTests : IAsyncLifetime
{
    private OpenApiDocument document = null!;

    public async ValueTask InitializeAsync()
    {
        await using var gateway = await TestGateway.StartAsync();
        document = await OpenApiDocument.ReadAsync(gateway);
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    // NSwag takes the first choice of a oneOf for the whole type. With a discriminator, it expects classes that inherit from each other.
    [Theory]
    [InlineData("oneOf")]
    [InlineData("discriminator")]
    public void No_schema_has_a_keyword_that_NSwag_misreads(string keyword) =>
        Assert.DoesNotContain(document.Objects(), item => item.TryGetProperty(keyword, out _));

    // A choice that only requires a property makes openapi-typescript turn the whole type into 'unknown'.
    [Fact]
    public void Every_choice_is_a_named_schema() => Assert.All(
        document.Objects().SelectMany(ChoicesOf),
        choice => Assert.True(choice.TryGetProperty("$ref", out _), choice.ToString()));

    // NSwag writes a range such as 2XX into its code as if it were a number.
    [Fact]
    public void No_response_has_a_range_of_statuses() => Assert.All(
        document.Operations.SelectMany(StatusesOf),
        status => Assert.Matches("^([0-9]{3}|default)$", status));

    // Kiota's method would return nothing. List such statuses in the default response instead.
    [Fact]
    public void No_operation_that_returns_bytes_lists_a_status_without_a_body()
    {
        var returningBytes = document.Operations
            .Where(operation => document.ResponsesOf(operation).Any(answer => HasBytes(answer.Response)))
            .ToList();

        Assert.NotEmpty(returningBytes);
        Assert.All(returningBytes, operation => Assert.DoesNotContain(
            StatusesOf(operation), status => status is "201" or "202" or "204" or "205" or ['3', _, _]));
    }

    // If the schema is a reference, or lacks the format, NSwag's client tries to send the bytes as JSON.
    [Fact]
    public void Every_request_body_of_bytes_has_its_own_schema_with_the_format_binary()
    {
        var schemas = BodiesOfRequests().Where(HasBytes)
            .Select(body => body.GetProperty("content").GetProperty("application/octet-stream").GetProperty("schema"))
            .ToList();

        Assert.NotEmpty(schemas);
        Assert.All(schemas, schema => Assert.False(schema.TryGetProperty("$ref", out _)));
        Assert.All(schemas, schema => Assert.Equal("binary", schema.GetProperty("format").GetString()));
    }

    // If the request has choices, and the answer's schema has no name, Kiota's client does not compile.
    [Fact]
    public void The_answer_to_a_command_has_a_named_schema()
    {
        var answer = document.ResponsesOf(document.OperationOf("POST", "/")).Single(response => response.Status == 200).Response;

        Assert.True(answer.GetProperty("content").GetProperty("application/json").GetProperty("schema").TryGetProperty("$ref", out _));
    }

    private static bool HasBytes(JsonElement body) =>
        body.TryGetProperty("content", out var content) && content.TryGetProperty("application/octet-stream", out _);

    private static JsonElement[] ChoicesOf(JsonElement schema) =>
        schema.TryGetProperty("anyOf", out var choices) ? [.. choices.EnumerateArray()] : [];

    private static IEnumerable<string> StatusesOf(OpenApiOperation operation) =>
        operation.Element.GetProperty("responses").EnumerateObject().Select(response => response.Name);

    private IEnumerable<JsonElement> BodiesOfRequests() => document.Operations
        .Where(operation => operation.Element.TryGetProperty("requestBody", out _))
        .Select(operation => document.Resolve(operation.Element.GetProperty("requestBody")));
}
