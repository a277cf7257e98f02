using Keva.Node.Http.Requests;

namespace Keva.Tests.Node.Http;

/// <summary>Keys that expire, writes that are sent twice, and reads that wait.</summary>
public sealed class LifetimeEndpointTests : IAsyncLifetime
{
    private const string Key = "/v1/storage/key/a";

    private TestGateway gateway = null!;

    public async ValueTask InitializeAsync() => gateway = await TestGateway.StartAsync();

    public async ValueTask DisposeAsync() => await gateway.DisposeAsync();

    [Fact]
    public async Task A_key_reports_its_remaining_time_to_live_and_expires()
    {
        await gateway.SendAsync("PUT", Key + "?ttl=90s", body: "v");
        var read = await gateway.SendAsync("GET", Key);
        Assert.InRange(int.Parse(read.Headers["keva-ttl"], System.Globalization.CultureInfo.InvariantCulture), 60, 90);
        Assert.Contains("\"ttl\":", (await gateway.SendAsync("GET", "/v1/storage/keys")).Text, StringComparison.Ordinal);

        var touched = await gateway.SendAsync("PATCH", Key + "?ttl=2h");
        Assert.Equal((200, """{"revision":1}"""), (touched.Status, touched.Text));

        gateway.Service.Now += TimeSpan.FromMinutes(90);
        gateway.Service.ExpireKeys();
        Assert.Equal(["a"], gateway.Service.Keys);
        gateway.Service.Now += TimeSpan.FromMinutes(30);
        gateway.Service.ExpireKeys();
        Assert.Equal(204, (await gateway.SendAsync("GET", Key)).Status);
        Assert.Equal(204, (await gateway.SendAsync("PATCH", Key + "?ttl=2h")).Status);
    }

    [Theory]
    [InlineData("1m%2030s")]
    [InlineData("%2090s")]
    [InlineData("1%2E5m")]
    public void A_time_in_a_query_may_be_escaped(string text)
    {
        Assert.Null(DurationParser.ReadEscaped("ttl", text, DurationParser.MaxTimeToLive, out var time));
        Assert.Equal(TimeSpan.FromSeconds(90), time);
    }

    [Theory]
    [InlineData("PUT", "?ttl=30", "with its unit")]
    [InlineData("PUT", "?ttl=soon", "with its unit")]
    [InlineData("PUT", "?ttl=0s", "from 1ms")]
    [InlineData("PUT", "?ttl=-1s", "from 1ms")]
    [InlineData("PUT", "?ttl=1000000d", "from 1ms")]
    [InlineData("PUT", "?ttl=1s&ttl=2s", "given twice")]
    [InlineData("PUT", "?session=1", "is not the id of a session")]
    [InlineData("PUT", "?tll=1s", "'tll'")]
    [InlineData("PATCH", "", "?ttl=30s")]
    [InlineData("PATCH", "?ttl=1s&session=0123456789abcdef0123456789abcdef", "?ttl=30s")]
    [InlineData("DELETE", "?ttl=1s", "'ttl'")]
    [InlineData("GET", "?wait=1s", "If-None-Match")]
    [InlineData("GET", "?wait=1h", "from 1ms to 10m")]
    public async Task An_invalid_lifetime_parameter_gets_400_and_changes_nothing(string method, string query, string sentence)
    {
        await gateway.SendAsync("PUT", Key, body: "v");
        var response = await gateway.SendAsync(method, Key + query, body: method == "PUT" ? "w" : "");
        Assert.Equal((400, "bad_request"), (response.Status, response.Error.Code));
        Assert.Contains(sentence, response.Error.Sentence, StringComparison.Ordinal);
        Assert.Equal("v"u8.ToArray(), gateway.Service["a"]);
    }

    [Theory]
    [InlineData("PUT", "/v1/storage/key/a", "v")]
    [InlineData("DELETE", "/v1/storage/key/a", "")]
    [InlineData("DELETE", "/v1/storage/keys?prefix=a", "")]
    [InlineData("POST", "/v1/storage/txn", """{"if":[{"key":"a","val":"0"}],"then":[{"cmd":"delete","key":"a"}]}""")]
    [InlineData("POST", "/", """{"cmd":"set","key":"a","val":"v"}""")]
    [InlineData("POST", "/", """{"cmd":"delete","key":"a"}""")]
    [InlineData("POST", "/", """{"cmd":"touch","key":"a","ttl":"1h"}""")]
    [InlineData("PATCH", "/v1/storage/key/a?ttl=1h", "")]
    public async Task A_write_repeated_with_its_idempotency_key_is_applied_once_and_gets_the_same_response(
        string method, string target, string body)
    {
        await gateway.SendAsync("PUT", Key, body: "0");
        var first = await gateway.SendAsync(method, target, "Idempotency-Key: one\r\n", body);
        await gateway.SendAsync("PUT", Key, body: "between");
        var again = await gateway.SendAsync(method, target, "Idempotency-Key: one\r\n", body);

        Assert.Equal(200, first.Status);
        Assert.Equal(
            (first.Status, first.Text, first.Headers["keva-revision"]), (again.Status, again.Text, again.Headers["keva-revision"]));
        Assert.Equal("between"u8.ToArray(), gateway.Service["a"]);
        Assert.Equal(
            "idempotency_key_reused", (await gateway.SendAsync("PUT", "/v1/storage/key/b", "Idempotency-Key: one\r\n", "x")).Error.Code);
    }

    [Fact]
    public async Task The_Idempotency_Answered_header_releases_idempotency_records()
    {
        await gateway.SendAsync("PUT", Key, "Idempotency-Key: one\r\n", "1");
        await gateway.SendAsync("PUT", Key, "Idempotency-Key: two\r\n", "2");
        await gateway.SendAsync("PUT", Key, "Idempotency-Key: three\r\nIdempotency-Answered: zero, one\r\n", "3");

        Assert.Equal(200, (await gateway.SendAsync("PUT", Key, "Idempotency-Key: one\r\n", "another")).Status);
        Assert.Equal(422, (await gateway.SendAsync("PUT", Key, "Idempotency-Key: two\r\n", "another")).Status);
    }

    [Fact]
    public async Task A_repeated_write_with_an_oversized_result_gets_413_with_its_original_revision()
    {
        await gateway.SendAsync("PUT", Key, body: new string('v', 50_000));
        var reads = string.Join(',', Enumerable.Repeat("""{"cmd":"get","key":"a"}""", 30));
        var body = $$"""{"then":[{"cmd":"set","key":"b","val":"1"},{{reads}}]}""";

        Assert.Equal(200, (await gateway.SendAsync("POST", "/v1/storage/txn", "Idempotency-Key: one\r\n", body)).Status);
        var again = await gateway.SendAsync("POST", "/v1/storage/txn", "Idempotency-Key: one\r\n", body);
        Assert.Equal((413, "answer_too_large", "2"), (again.Status, again.Error.Code, again.Headers["keva-revision"]));
    }

    [Fact]
    public async Task A_repeated_write_gets_its_original_precondition_failure()
    {
        const string Headers = "Idempotency-Key: one\r\nIf-None-Match: *\r\n";
        await gateway.SendAsync("PUT", Key, body: "0");
        Assert.Equal(412, (await gateway.SendAsync("PUT", Key, Headers, "1")).Status);
        await gateway.SendAsync("DELETE", Key);
        Assert.Equal(412, (await gateway.SendAsync("PUT", Key, Headers, "1")).Status);
        Assert.Null(gateway.Service["a"]);
    }

    [Theory]
    [InlineData("\"0\"", "PUT", 200)]
    [InlineData("\"1\"", "PUT", 200)]
    [InlineData("\"1\"", "DELETE", 204)]
    public async Task A_long_poll_waits_until_its_key_changes(string known, string method, int status)
    {
        if (known != "\"0\"")
        {
            await gateway.SendAsync("PUT", Key, body: "0");
        }

        var waiting = gateway.SendAsync("GET", Key + "?wait=20s", $"If-None-Match: {known}\r\n");
        await gateway.SendAsync("PUT", Key + "b", body: "another");
        Assert.False(waiting.IsCompleted);
        await gateway.SendAsync(method, Key, body: method == "PUT" ? "1" : "");
        Assert.Equal(status, (await waiting).Status);
    }

    [Theory]
    [InlineData("\"1\"", 304)]
    [InlineData("\"7\"", 200)]
    public async Task A_long_poll_times_out_with_304_or_returns_a_changed_value_at_once(string known, int status)
    {
        await gateway.SendAsync("PUT", Key, body: "0");
        Assert.Equal(
            status,
            (await gateway.SendAsync("GET", Key + (status == 304 ? "?wait=10ms" : "?wait=10m"), $"If-None-Match: {known}\r\n")).Status);
    }
}
