using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Keva.Node.Base;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Http.Answers;
using Keva.Node.Http.Routes.Cluster;
using Keva.Node.Http.Routes.Keys;

namespace Keva.Tests.Node.Http.OpenApi;

/// <summary>The OpenAPI description is well-formed and describes errors correctly.</summary>
public sealed partial class OpenApiDocumentTests : IAsyncLifetime
{
    private const int MatchTimeoutMilliseconds = 1000;

    private TestGateway gateway = null!;
    private OpenApiDocument document = null!;

    public async ValueTask InitializeAsync()
    {
        gateway = await TestGateway.StartAsync();
        document = await OpenApiDocument.ReadAsync(gateway);
    }

    public async ValueTask DisposeAsync() => await gateway.DisposeAsync();

    [Fact]
    public async Task The_OpenAPI_document_is_served_as_JSON_for_GET_and_HEAD()
    {
        await using var connection = await gateway.ConnectAsync();

        var head = await connection.SendAsync("HEAD", "/openapi.json");
        var get = await connection.SendAsync("GET", "/openapi.json");
        var post = await connection.SendAsync("POST", "/openapi.json");
        var parameter = await connection.SendAsync("GET", "/openapi.json?version=2");

        Assert.Equal((200, 200, 405, 400), (head.Status, get.Status, post.Status, parameter.Status));
        Assert.Equal("application/json", get.Headers["content-type"]);
        Assert.Equal(head.Headers["content-length"], get.Body.Length.ToString(CultureInfo.InvariantCulture));
    }

    [Fact]
    public void The_OpenAPI_document_has_the_version_of_the_node()
    {
        Assert.Equal("3.1.0", document.Root.GetProperty("openapi").GetString());
        Assert.Equal(NodeVersion.Text, document.Root.GetProperty("info").GetProperty("version").GetString());
        Assert.DoesNotContain("{{", document.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void The_OpenAPI_document_parses_without_errors_or_warnings()
    {
        var read = Microsoft.OpenApi.OpenApiDocument.Parse(document.Text, "json");

        Assert.Empty(read.Diagnostic!.Errors);
        Assert.Empty(read.Diagnostic.Warnings);
        Assert.Equal(document.Operations.Count, read.Document!.Paths.Values.Sum(path => path.Operations!.Count));
    }

    [Fact]
    public void Every_reference_resolves_and_every_component_is_referenced()
    {
        var references = document.Objects()
            .Where(item => item.TryGetProperty("$ref", out _))
            .Select(item => item.GetProperty("$ref").GetString()!)
            .ToHashSet(StringComparer.Ordinal);

        Assert.All(references, reference => document.Find(reference));
        var components = from kind in document.Root.GetProperty("components").EnumerateObject()
                         where kind.Name != "securitySchemes" // which are referred to by their names
                         from component in kind.Value.EnumerateObject()
                         select $"#/components/{kind.Name}/{component.Name}";
        Assert.Equal(components.Order(StringComparer.Ordinal), references.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void The_schema_of_a_command_has_the_properties_and_names_of_all_its_choices()
    {
        var command = document.Schemas.GetProperty("Command");
        var choices = command.GetProperty("anyOf").EnumerateArray().Select(document.Resolve).ToList();

        Assert.Equivalent(choices.SelectMany(PropertiesOf).Distinct(StringComparer.Ordinal), PropertiesOf(command), strict: true);
        Assert.Equivalent(choices.SelectMany(CommandNamesOf), CommandNamesOf(command), strict: true);
    }

    [Theory]
    [InlineData("""{"if":[{"key64":"/g==","exists":true}],"then":[{"cmd":"set","key64":"/g==","val":"v"}]}""", true)]
    [InlineData("""{"then":[{"cmd":"get","key64":"/g=="},{"cmd":"delete","key64":"/g=="},{"cmd":"incr","key64":"/g=="}]}""", true)]
    [InlineData("""{"then":[{"cmd":"touch","key64":"/g==","ttl":"1m"}]}""", true)]
    [InlineData("""{"then":[{"cmd":"get","key":"a","key64":"/g=="}]}""", false)]
    [InlineData("""{"then":[{"cmd":"get"}]}""", false)]
    public async Task The_schemas_and_the_node_agree_on_key64(string transaction, bool isValid)
    {
        var schema = document.Schemas.GetProperty("Transaction");

        var difference = new SchemaValidator(document).Difference(JsonElement.Parse(transaction), schema);
        var answer = await gateway.SendAsync("POST", "/v1/storage/txn", body: transaction);

        Assert.Equal((isValid, isValid), (difference is null, answer.Status == 200));
    }

    [Fact]
    public void The_command_schemas_match_the_table_of_commands()
    {
        var choices = (from choice in document.Schemas.GetProperty("Command").GetProperty("anyOf").EnumerateArray()
                       let schema = document.Resolve(choice)
                       from name in CommandNamesOf(schema)
                       select (Name: name, Schema: schema)).ToList();

        Assert.Equal(Enum.GetValues<CommandVerb>().Length, CommandSpec.Names.Count());
        Assert.Equivalent(CommandSpec.Names.Append("del"), choices.Select(choice => choice.Name), strict: true);
        Assert.All(choices, choice =>
        {
            var form = CommandSpec.Find(choice.Name)!;
            var schema = choice.Schema;
            bool Takes(string name) => schema.GetProperty("properties").TryGetProperty(name, out _);
            var needsTimeToLive = schema.GetProperty("required").EnumerateArray().Any(name => name.ValueEquals("ttl"));

            Assert.Equal((form.TakesValue || form.Verb == CommandVerb.Increment, form.TakesValue), (Takes("val"), Takes("val64")));
            Assert.Equal((form.TakesTimeToLive, form.NeedsTimeToLive), (Takes("ttl"), needsTimeToLive));
        });
    }

    [Fact]
    public void Every_operation_has_a_unique_id_and_a_summary_and_uses_declared_tags()
    {
        var tags = document.Root.GetProperty("tags")
            .EnumerateArray()
            .Select(tag => tag.GetProperty("name").GetString()!)
            .ToHashSet(StringComparer.Ordinal);
        var names = document.Operations.Select(operation => operation.Element.GetProperty("operationId").GetString()!).ToList();

        Assert.Equal(names.Count, names.Distinct(StringComparer.OrdinalIgnoreCase).Count());
        Assert.All(document.Operations, operation =>
        {
            Assert.EndsWith(".", operation.Element.GetProperty("summary").GetString(), StringComparison.Ordinal);
            Assert.All(operation.Element.GetProperty("tags").EnumerateArray(), tag => Assert.Contains(tag.GetString()!, tags));
        });
        Assert.Equal(
            tags,
            document.Operations
                .Select(operation => operation.Element.GetProperty("tags")[0].GetString()!)
                .ToHashSet(StringComparer.Ordinal));
    }

    [Fact]
    public void Path_placeholders_match_the_required_path_parameters()
    {
        Assert.All(document.Operations, operation =>
        {
            var named = NameInBraces().Matches(operation.Path).Select(match => match.Groups["name"].Value);
            var parameters = document.ParametersOf(operation)
                .Where(parameter => parameter.GetProperty("in").GetString() == "path")
                .ToList();

            Assert.Equal(named, parameters.Select(parameter => parameter.GetProperty("name").GetString()!));
            Assert.All(parameters, parameter => Assert.True(parameter.GetProperty("required").GetBoolean()));
        });
    }

    [Fact]
    public void Every_response_is_documented_with_its_headers_and_body_schema()
    {
        foreach (var operation in document.Operations)
        {
            foreach (var (status, response) in document.ResponsesOf(operation))
            {
                Assert.True(response.GetProperty("description").GetString()!.Length > 0, $"{status} of {operation}");
                Assert.True(response.GetProperty("headers").TryGetProperty("Keva-Node", out _), $"{status} of {operation}");
                Assert.True(response.GetProperty("headers").TryGetProperty("Keva-Leader", out _), $"{status} of {operation}");
                Assert.All(
                    response.TryGetProperty("content", out var content) ? content.EnumerateObject() : [],
                    type => document.Resolve(type.Value.GetProperty("schema")));
            }
        }
    }

    [Fact]
    public void Every_example_body_matches_its_schema()
    {
        var schemas = new SchemaValidator(document);
        var described = document.Objects()
            .Where(item => item.TryGetProperty("schema", out _) && item.TryGetProperty("examples", out _))
            .ToList();

        Assert.NotEmpty(described);
        Assert.All(described, item => Assert.All(
            item.GetProperty("examples").EnumerateObject(),
            example => Assert.Null(schemas.Difference(example.Value.GetProperty("value"), item.GetProperty("schema"), example.Name))));
    }

    [Fact]
    public void The_documented_error_codes_and_statuses_match_the_error_map()
    {
        var rows = Enum.GetValues<KevaError>().Select(ErrorMap.Of).ToList();
        var schema = document.Schemas.GetProperty("ErrorCode");
        var table = RowOfCode().Matches(schema.GetProperty("description").GetString()!)
            .Select(row =>
                (row.Groups["code"].Value,
                    int.Parse(row.Groups["status"].Value, CultureInfo.InvariantCulture),
                    row.Groups["again"].Value.Contains("Retry-After", StringComparison.Ordinal)))
            .ToList();

        Assert.Equal(
            rows.Select(row => row.Code).Order(StringComparer.Ordinal),
            schema.GetProperty("enum").EnumerateArray().Select(code => code.GetString()!).Order(StringComparer.Ordinal));
        Assert.Equal(rows.Select(row => (row.Code, row.Status, row.RetryAfterSeconds is not null)).Order(), table.Order());
    }

    [Fact]
    public void The_examples_of_error_responses_match_the_error_map()
    {
        var rows = Enum.GetValues<KevaError>().Select(ErrorMap.Of).Append(ErrorMap.LeaderRedirect).ToList();
        var shown = (from operation in document.Operations
                     from answer in document.ResponsesOf(operation)
                     where answer.Status is >= 400 or 307
                     from example in answer.Response.GetProperty("content")
                         .GetProperty("application/json")
                         .GetProperty("examples")
                         .EnumerateObject()
                     select (answer.Status, answer.Response, example)).ToList();

        Assert.All(shown, item =>
        {
            Assert.Equal(item.example.Name, item.example.Value.GetProperty("value").GetProperty("code").GetString());
            var row = Assert.Single(rows, row => row.Code == item.example.Name && row.Status == item.Status);
            Assert.True(
                row.RetryAfterSeconds is null || item.Response.GetProperty("headers").TryGetProperty("Retry-After", out _), row.Code);
        });

        // The description has no 405 response: only methods that it omits return 405.
        var missing = rows.Select(row => (row.Status, row.Code)).Except(shown.Select(item => (item.Status, item.example.Name)));
        Assert.Equal([(405, "method_not_allowed")], missing);
    }

    [Fact]
    public void The_documented_cluster_events_match_the_event_kinds() => Assert.Equal(
        Enum.GetValues<ClusterEventKind>().Select(ClusterEventsEndpoint.NameOf),
        document.Schemas.GetProperty("ClusterEvent")
            .GetProperty("properties")
            .GetProperty("event")
            .GetProperty("enum")
            .EnumerateArray()
            .Select(name => name.GetString()!));

    private static IEnumerable<string> PropertiesOf(JsonElement schema) =>
        schema.GetProperty("properties").EnumerateObject().Select(property => property.Name);

    private static IEnumerable<string> CommandNamesOf(JsonElement schema) =>
        schema.GetProperty("properties").GetProperty("cmd").GetProperty("enum").EnumerateArray().Select(name => name.GetString()!);

    [GeneratedRegex(@"\{(?<name>\w+)\}", RegexOptions.None, MatchTimeoutMilliseconds)]
    private static partial Regex NameInBraces();

    [GeneratedRegex(@"^\| `(?<code>\w+)` \| (?<status>\d+) \|(?<again>.*)\|$", RegexOptions.Multiline, MatchTimeoutMilliseconds)]
    private static partial Regex RowOfCode();
}
