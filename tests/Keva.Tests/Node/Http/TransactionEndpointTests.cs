using Keva.Node.Gateway;
using Keva.Node.Http.Routes.Keys;

namespace Keva.Tests.Node.Http;

public sealed class TransactionEndpointTests
{
    private static readonly string MuchText = new('v', 1024 * 1024 - 10);

    [Fact]
    public async Task A_transaction_returns_one_result_per_command_or_none_if_its_condition_fails()
    {
        await using var gateway = await TestGateway.StartAsync();
        await using var connection = await gateway.ConnectAsync();
        await connection.SendAsync("PUT", "/v1/storage/key/a", body: "1");

        var swapped = await connection.SendAsync(
            "POST",
            TransactionEndpoint.Path,
            body: """{"if":[{"key":"a","revision":1}],"then":[{"cmd":"set","key":"a","val64":"/wD+"},{"cmd":"get","key":"a"},{"cmd":"del","key":"b"}]}""");
        var late = await connection.SendAsync(
            "POST", TransactionEndpoint.Path, body: """{"if":[{"key":"a","revision":1}],"then":[{"cmd":"delete","key":"a"}]}""");

        Assert.Equal(
            (200,
                """{"succeeded":true,"revision":2,"results":[{"revision":2},{"val64":"/wD+","revision":2},{"error":"There is no such key.","code":"not_found"}]}""",
                "2"),
            (swapped.Status, swapped.Text, swapped.Headers["keva-revision"]));
        Assert.Equal((200, """{"succeeded":false,"revision":2,"results":[]}"""), (late.Status, late.Text));
    }

    [Theory]
    [InlineData("", "The body is not one JSON object")]
    [InlineData("[]", "The transaction must be an object such as")]
    [InlineData("{}", "The transaction does nothing: give it commands")]
    [InlineData("""{"then":[{"cmd":"get","key":"a"}],"then":[]}""", "or has a property twice")]
    [InlineData("""{"than":[]}""", "The transaction has no property 'than'")]
    [InlineData("""{"then":{}}""", "'then' must be a list")]
    [InlineData("""{"then":[1]}""", "'then[0]' must be an object")]
    [InlineData("""{"then":[{"cmd":"get","key":"a"},{"cmd":"get"}]}""", "then[1]: 'key' is missing")]
    [InlineData("""{"then":[{"key":"a"}]}""", "then[0]: 'cmd' is missing")]
    [InlineData("""{"then":[{"cmd":"push","key":"a"}]}""", "then[0]: There is no cmd 'push'; it is one of set, get, delete, ")]
    [InlineData("""{"then":[{"cmd":"set","key":"a"}]}""", "then[0]: A set needs 'val'")]
    [InlineData("""{"then":[{"cmd":"get","key":"a","val":"b"}]}""", "then[0]: A get takes no value")]
    [InlineData("""{"then":[{"cmd":"set","key":"a","val":"b","val64":"YQ=="}]}""", "then[0]: A set takes 'val' or 'val64', not both")]
    [InlineData("""{"then":[{"cmd":"set","key":"a","val64":"?"}]}""", "then[0]: 'val64' is not base64")]
    [InlineData("""{"then":[{"cmd":"set","key":"","val":"b"}]}""", "then[0]: The key is empty")]
    [InlineData("""{"then":[{"cmd":"set","key":"\ud800","val":"b"}]}""", "then[0]: 'key' has an escape that stands for half a character")]
    [InlineData("""{"then":[{"cmd":"set","key":"a","val":"b","ttl":"1"}]}""", "then[0]: 'ttl' is a time with its unit")]
    [InlineData("""{"then":[{"cmd":"get","key":"a","ttl":"1s"}]}""", "then[0]: A get takes no 'ttl'")]
    [InlineData("""{"then":[{"cmd":"list","key":"a"}]}""", "'then[0]' is a list, which has no place in a transaction")]
    [InlineData("""{"then":[{"cmd":"touch","key":"a"}]}""", "then[0]: A touch needs 'ttl'")]
    [InlineData("""{"if":[{"key":"a"}],"then":[{"cmd":"get","key":"a"}]}""", "'if[0]' needs one of 'revision'")]
    [InlineData("""{"if":[{"exists":true}],"then":[{"cmd":"get","key":"a"}]}""", "'if[0]' needs a 'key'")]
    [InlineData("""{"if":[{"key":"a","revision":-1}],"then":[{"cmd":"get","key":"a"}]}""", "'if[0]' 'revision' must be a whole number")]
    [InlineData("""{"if":[{"key":"a","exists":"no"}],"then":[{"cmd":"get","key":"a"}]}""", "'if[0]' 'exists' must be true or false")]
    [InlineData("""{"if":[{"key":"a","exists":true,"val":"b"}],"then":[{"cmd":"get","key":"a"}]}""", "'if[0]' checks the key in two ways")]
    public async Task A_malformed_transaction_gets_400_with_the_location_of_the_error(string body, string sentence)
    {
        await using var gateway = await TestGateway.StartAsync();

        var response = await gateway.SendAsync("POST", TransactionEndpoint.Path, body: body);

        Assert.Equal((400, "bad_request"), (response.Status, response.Error.Code));
        Assert.Contains(sentence, response.Error.Sentence, StringComparison.Ordinal);
        Assert.Equal(0, gateway.Service.Calls);
    }

    [Fact]
    public async Task An_unknown_command_is_refused_with_the_names_of_all_commands()
    {
        await using var gateway = await TestGateway.StartAsync();
        var names = CommandSpec.Names.ToArray();

        var response = await gateway.SendAsync("POST", TransactionEndpoint.Path, body: """{"then":[{"cmd":"?","key":"a"}]}""");

        Assert.Equal(
            $"then[0]: There is no cmd '?'; it is one of {string.Join(", ", names[..^1])} and {names[^1]}.", response.Error.Sentence);
    }

    [Fact]
    public async Task A_transaction_is_limited_in_commands_and_bytes()
    {
        await using var gateway = await TestGateway.StartAsync();
        await using var connection = await gateway.ConnectAsync();
        string Many(int count) => "{\"then\":[" + string.Join(',', Enumerable.Repeat("""{"cmd":"get","key":"a"}""", count)) + "]}";
        string Long(int count) =>
            "{\"then\":[" + string.Join(',', Enumerable.Repeat($$"""{"cmd":"set","key":"a","val":"{{MuchText}}"}""", count)) + "]}";

        Assert.Equal(200, (await connection.SendAsync("POST", TransactionEndpoint.Path, body: Many(128))).Status);
        Assert.Equal(400, (await connection.SendAsync("POST", TransactionEndpoint.Path, body: Many(129))).Status);
        Assert.Equal(200, (await connection.SendAsync("POST", TransactionEndpoint.Path, body: Long(1))).Status);
        Assert.Equal(
            (413, "value_too_large"),
            (await gateway.SendAsync("POST", TransactionEndpoint.Path, body: Long(2))) is var long2
                ? (long2.Status, long2.Error.Code)
                : default);
    }

    [Fact]
    public async Task A_write_that_needs_a_cluster_upgrade_gets_501()
    {
        await using var gateway = await TestGateway.StartAsync();
        gateway.Service.Failure = new KevaFailure(KevaError.UpgradeNeeded, "host2 must run the present release.");

        var response = await gateway.SendAsync("PUT", "/v1/storage/key/a", "If-None-Match: *\r\n", "v");

        Assert.Equal((501, "upgrade_needed", "1"), (response.Status, response.Error.Code, response.Headers["retry-after"]));
    }
}
