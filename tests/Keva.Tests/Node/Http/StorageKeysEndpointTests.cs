using System.Text;
using System.Text.Json;
using Keva.Node.Contracts;
using Keva.Node.Gateway;

namespace Keva.Tests.Node.Http;

public sealed class StorageKeysEndpointTests : IAsyncLifetime
{
    private const string Keys = "/v1/storage/keys";

    private TestGateway gateway = null!;

    public async ValueTask InitializeAsync() => gateway = await TestGateway.StartAsync();

    public async ValueTask DisposeAsync() => await gateway.DisposeAsync();

    [Fact]
    public async Task A_page_of_keys_has_the_documented_JSON_and_headers()
    {
        await SetAsync(("a/x", "1"), ("a/y", "bye"), ("a/y", "hello"), ("a/z", ""), ("b", "2"));

        var first = await gateway.SendAsync("GET", Keys + "?prefix=a/&after=a/x&limit=1&values=true");
        var last = await gateway.SendAsync("GET", Keys + "?prefix=a%2F&after=a%2Fy");

        Assert.Equal(
            (200,
                """{"revision":5,"keys":[{"key":"a/y","revision":3,"created":2,"version":2,"size":5,"val":"hello"}],"more":true,"next":"a/y"}"""),
            (first.Status, first.Text));
        Assert.Equal(
            (200, """{"revision":5,"keys":[{"key":"a/z","revision":4,"created":4,"version":1,"size":0}],"more":false}"""),
            (last.Status, last.Text));
        Assert.Equal(
            ("application/json", "no-cache", "5", "linearizable"),
            (first.Headers["content-type"], first.Headers["cache-control"],
                first.Headers["keva-revision"], first.Headers["keva-consistency"]));
    }

    [Theory]
    [InlineData("?prefix=a/", 200, """{"deleted":2,"revision":4}""")]
    [InlineData("?prefix=x", 200, """{"deleted":0,"revision":3}""")]
    [InlineData("", 400, "needs a 'prefix' that is not empty")]
    [InlineData("?prefix=", 400, "needs a 'prefix' that is not empty")]
    [InlineData("?prefix=a/&prefix=b", 400, "given twice")]
    [InlineData("?prefix=a/&limit=1", 400, "no query parameter 'limit'")]
    public async Task Deleting_by_prefix_removes_the_matching_keys_and_refuses_an_empty_prefix(string query, int status, string answer)
    {
        await SetAsync(("a/x", "1"), ("a/y", "2"), ("b", "3"));

        var response = await gateway.SendAsync("DELETE", Keys + query);

        Assert.Equal(status, response.Status);
        Assert.Contains(answer, response.Text, StringComparison.Ordinal);
        Assert.Equal(answer.Contains(":2", StringComparison.Ordinal) ? ["b"] : ["a/x", "a/y", "b"], gateway.Service.Keys);
    }

    [Fact]
    public async Task A_delimiter_groups_keys_into_common_prefixes()
    {
        await SetAsync(("a/b/1", ""), ("a/b/2", ""), ("a/c", ""), ("a/d/1", ""));

        Assert.Equal(
            """{"revision":4,"keys":[{"key":"a/c","revision":3,"created":3,"version":1,"size":0}],"prefixes":["a/b/"],"more":true,"next":"a/c"}""",
            (await gateway.SendAsync("GET", Keys + "?prefix=a/&delimiter=/&limit=2")).Text);
        Assert.Equal(
            """{"revision":4,"keys":[],"prefixes":[],"more":false}""",
            (await gateway.SendAsync("GET", Keys + "?prefix=x&delimiter=%2F")).Text);
    }

    [Fact]
    public async Task A_listing_preserves_binary_values_and_keys_with_special_characters()
    {
        var keys = new[] { "\0", "\u0001", "a+b", "a b", "a\"\\", "ключ", "🗝️" };
        foreach (var key in keys)
        {
            await gateway.Service.SetAsync(Encoding.UTF8.GetBytes(key), new byte[] { 0xFF, 0x00, 0xFE });
        }

        var listed = new List<string?>();
        string? next = "";
        while (next is not null)
        {
            using var page = JsonDocument.Parse(
                (await gateway.SendAsync("GET", $"{Keys}?limit=1&values=true&after={Uri.EscapeDataString(next)}")).Text);
            var key = Assert.Single(page.RootElement.GetProperty("keys").EnumerateArray());
            Assert.Equal("/wD+", key.GetProperty("val64").GetString());
            listed.Add(key.GetProperty("key").GetString());
            next = page.RootElement.TryGetProperty("next", out var more) ? more.GetString() : null;
        }

        Assert.Equal(keys.Order(StringComparer.Ordinal), listed.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task A_binary_key_does_not_break_a_listing()
    {
        await gateway.Service.SetAsync(new byte[] { (byte)'a', 0xFF }, default);
        await SetAsync(("b", ""));

        var page = await gateway.SendAsync("GET", Keys);

        Assert.Contains("\"key\":\"b\"", page.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", ReadConsistency.Linearizable)]
    [InlineData("?consistency=lease", ReadConsistency.Lease)]
    [InlineData("?consistency=stale", ReadConsistency.Stale)]
    public async Task A_listing_uses_and_reports_the_requested_consistency(string query, ReadConsistency asked)
    {
        var page = await gateway.SendAsync("GET", Keys + query);

        Assert.Equal((asked, asked.ToString().ToLowerInvariant()), (gateway.Service.LastConsistency, page.Headers["keva-consistency"]));
        Assert.Equal(asked == ReadConsistency.Stale ? "1.250" : null, page.Headers.GetValueOrDefault("keva-age"));
    }

    [Theory]
    [InlineData("limit=0", "'0' is not a limit; it is a number from 1 to 1000.")]
    [InlineData("limit=1001", "1000")]
    [InlineData("limit=+5", "'%205'")]
    [InlineData("limit=", "''")]
    [InlineData("limit=5&limit=5", "'limit' is given twice")]
    [InlineData("values=yes", "true or false, not 'yes'")]
    [InlineData("values=false&values=true", "'values' is given twice")]
    [InlineData("delimiter=", "delimiter is empty")]
    [InlineData("delimiter=/&delimiter=/", "'delimiter' is given twice")]
    [InlineData("prefix=&prefix=a", "'prefix' is given twice")]
    [InlineData("after=a&after=a", "'after' is given twice")]
    [InlineData("consistency=stale&consistency=stale", "'consistency' is given twice")]
    [InlineData("consistency=strong", "'strong' is not a consistency")]
    [InlineData("prefix=%2", "prefix has a bad percent-escape '%2'")]
    [InlineData("after=%FF", "0xFF")]
    [InlineData("start=a", "no query parameter 'start'; a listing takes 'prefix'")]
    public async Task An_invalid_listing_parameter_gets_400_with_the_reason(string query, string reason)
    {
        var response = await gateway.SendAsync("GET", $"{Keys}?{query}");

        Assert.Equal((400, "bad_request"), (response.Status, response.Error.Code));
        Assert.Contains(reason, response.Error.Sentence, StringComparison.Ordinal);
        Assert.Equal(0, gateway.Service.Calls);
    }

    [Fact]
    public async Task A_prefix_may_be_as_long_as_a_key()
    {
        Assert.Equal(200, (await gateway.SendAsync("GET", $"{Keys}?prefix={new string('k', 4096)}")).Status);

        var longer = await gateway.SendAsync("GET", $"{Keys}?prefix={new string('k', 4097)}");

        Assert.Equal((400, "bad_request"), (longer.Status, longer.Error.Code));
        Assert.Contains("4097 bytes, and no key has more than 4096", longer.Error.Sentence, StringComparison.Ordinal);
    }

    private async Task SetAsync(params (string Key, string Value)[] pairs)
    {
        foreach (var (key, value) in pairs)
        {
            await gateway.Service.SetAsync(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value));
        }
    }
}
