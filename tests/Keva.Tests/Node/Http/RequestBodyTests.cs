using System.Text;
using System.Text.Json;

namespace Keva.Tests.Node.Http;

public sealed class RequestBodyTests
{
    private const string Hello = "/v1/storage/key/hello";

    [Theory]
    [InlineData(0, 1)]
    [InlineData(1, 1)]
    [InlineData(10_000, 1)]
    [InlineData(100_000, 777)]
    [InlineData(1_048_576, 65_536)]
    public async Task A_chunked_value_arrives_whole(int length, int chunkLength)
    {
        await using var gateway = await TestGateway.StartAsync();
        var value = new byte[length];
        new Random(length).NextBytes(value);
        await using var connection = await gateway.ConnectAsync();

        await connection.WriteAsync($"PUT {Hello} HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n");
        using var chunks = new MemoryStream();
        foreach (var chunk in value.Chunk(chunkLength))
        {
            chunks.Write(Encoding.ASCII.GetBytes($"{chunk.Length:x}\r\n"));
            chunks.Write(chunk);
            chunks.Write("\r\n"u8);
        }

        chunks.Write("0\r\n\r\n"u8);
        await connection.WriteAsync(chunks.ToArray());

        Assert.Equal(200, (await connection.ReadResponseAsync()).Status);
        Assert.Equal(value, gateway.Service["hello"]);
        Assert.Equal(200, (await connection.SendAsync("GET", Hello)).Status); // the connection is still in step
    }

    [Theory]
    [InlineData(2_147_483_648L)]
    [InlineData(9_223_372_036_854_775_807L)]
    [InlineData(1_048_577L)]
    public async Task An_oversized_Content_Length_gets_413_before_the_body_is_read(long length)
    {
        await using var gateway = await TestGateway.StartAsync();
        await using var connection = await gateway.ConnectAsync();

        await connection.WriteAsync($"PUT {Hello} HTTP/1.1\r\nHost: a\r\nContent-Length: {length}\r\n\r\n");

        var response = await connection.ReadResponseAsync();
        Assert.Equal((413, "value_too_large", "close"), (response.Status, response.Error.Code, response.Headers["connection"]));
        Assert.Equal(1_048_576, JsonDocument.Parse(response.Text).RootElement.GetProperty("limit").GetInt64());
        Assert.Equal(0, gateway.Service.Calls);
    }

    [Fact]
    public async Task An_almost_complete_body_that_stalls_gets_408()
    {
        await using var gateway = await TestGateway.StartAsync(options => options with { BodyTimeout = TimeSpan.FromSeconds(1.5) });
        await using var connection = await gateway.ConnectAsync();
        await connection.WriteAsync(
            "PUT /v1/storage/key/a HTTP/1.1\r\nHost: a\r\nContent-Length: 100000\r\n\r\n" + new string('x', 99_999));

        var refused = await connection.ReadResponseAsync();

        Assert.Equal((408, "request_timeout"), (refused.Status, refused.Error.Code));
        Assert.Null(gateway.Service["a"]);
    }

    [Fact]
    public async Task An_oversized_request_with_an_Expect_header_gets_413_instead_of_100_Continue()
    {
        await using var gateway = await TestGateway.StartAsync();
        await using var connection = await gateway.ConnectAsync();
        await connection.WriteAsync($"PUT {Hello} HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nContent-Length: 2000000\r\n\r\n");
        Assert.Equal(413, (await connection.ReadResponseAsync()).Status);

        await using var second = await gateway.ConnectAsync();
        await second.WriteAsync($"PUT {Hello} HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nContent-Length: 5\r\n\r\n");
        Assert.Equal(100, (await second.ReadResponseAsync()).Status);
        await second.WriteAsync("world");
        Assert.Equal(200, (await second.ReadResponseAsync()).Status);
    }

    [Fact]
    public async Task A_client_that_uploads_an_oversized_value_can_read_the_413_response()
    {
        await using var gateway = await TestGateway.StartAsync(options => options with { MaxValueBytes = 1000 });

        using var response = await gateway.Client.PutAsync(Hello, new ByteArrayContent(new byte[3_000_000]));

        Assert.Equal(413, (int)response.StatusCode);
        Assert.Equal("value_too_large", (await response.ReadErrorAsync()).Code);
    }

    [Fact]
    public async Task An_endless_chunked_body_is_cut_off_at_the_limit()
    {
        await using var gateway = await TestGateway.StartAsync(options => options with { MaxValueBytes = 100_000 });
        await using var connection = await gateway.ConnectAsync();
        await connection.WriteAsync($"PUT {Hello} HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n");
        var chunk = Encoding.ASCII.GetBytes("2710\r\n" + new string('x', 10_000) + "\r\n");
        for (var sent = 0; sent < 11; sent++)
        {
            await connection.WriteAsync(chunk);
        }

        var response = await connection.ReadResponseAsync(); // and the body has not ended yet
        Assert.Equal((413, "close"), (response.Status, response.Headers["connection"]));
        Assert.Equal(0, gateway.Service.Calls);
    }

    [Fact]
    public async Task A_value_exactly_at_the_limit_is_accepted_with_or_without_chunking()
    {
        await using var gateway = await TestGateway.StartAsync(options =>
            options with { MaxValueBytes = 1000, Settings = options.Settings with { MaxQueuedBytes = 1000 } });
        await using var connection = await gateway.ConnectAsync();

        Assert.Equal(200, (await connection.SendAsync("PUT", Hello, body: new string('x', 1000))).Status);
        Assert.Equal(413, (await connection.SendAsync("PUT", Hello, body: new string('x', 1001))).Status);
        Assert.Equal(
            200,
            (await connection.SendAsync(
                "PUT", Hello, "Transfer-Encoding: chunked\r\n\r\n3e8\r\n" + new string('y', 1000) + "\r\n0\r\n")).Status);
        Assert.Equal(
            413,
            (await connection.SendAsync(
                "PUT", Hello, "Transfer-Encoding: chunked\r\n\r\n3e9\r\n" + new string('y', 1001) + "\r\n0\r\n")).Status);
    }

    [Fact]
    public async Task A_truncated_body_changes_nothing_and_logs_no_error()
    {
        await using var gateway = await TestGateway.StartAsync();
        foreach (var header in new[] { "Content-Length: 10", "Transfer-Encoding: chunked" })
        {
            await using var connection = await gateway.ConnectAsync();
            await connection.WriteAsync($"PUT {Hello} HTTP/1.1\r\nHost: a\r\n{header}\r\n\r\n3\r\nab");
            connection.FinishWriting();

            Assert.Matches("^($|HTTP/1.1 400)", await connection.ReadToEndAsync());
        }

        await using (var connection = await gateway.ConnectAsync())
        {
            await connection.WriteAsync($"PUT {Hello} HTTP/1.1\r\nHost: a\r\nContent-Length: 10\r\n\r\nabc");
            connection.Reset();
        }

        Assert.Equal(200, (await gateway.SendAsync("GET", "/health/live")).Status);
        Assert.Equal(0, gateway.Service.Calls);
        Assert.Empty(gateway.Log.Lines);
    }

    [Theory]
    [InlineData("zz\r\n")]
    [InlineData("-1\r\n")]
    [InlineData("ffffffffffffffffffff\r\n")]
    [InlineData("3\r\nabcdef\r\n")]
    public async Task A_malformed_chunk_is_a_bad_request(string chunk)
    {
        await using var gateway = await TestGateway.StartAsync();
        await using var connection = await gateway.ConnectAsync();

        await connection.WriteAsync($"PUT {Hello} HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n{chunk}");

        var response = await connection.ReadResponseAsync();
        Assert.Equal((400, "bad_request", "close"), (response.Status, response.Error.Code, response.Headers["connection"]));
        Assert.Empty(gateway.Log.Lines);
    }

    [Fact]
    public async Task Concurrent_request_bodies_share_a_byte_quota_and_release_it()
    {
        await using var gateway = await TestGateway.StartAsync(options =>
            options with { MaxValueBytes = 6000, Settings = options.Settings with { MaxQueuedBytes = 10_000 } });
        var release = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var entered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        gateway.Service.Before = () =>
        {
            entered.SetResult();
            return release.Task;
        };
        await using var first = await gateway.ConnectAsync();
        var pending = first.SendAsync("PUT", Hello, body: new string('a', 6000));
        await entered.Task.WaitAsync(TimeSpan.FromSeconds(10));

        var busy = await gateway.SendAsync("PUT", Hello, body: new string('b', 4001));
        var busyChunked = await gateway.SendAsync(
            "PUT", Hello, "Transfer-Encoding: chunked\r\n\r\nfa1\r\n" + new string('c', 4001) + "\r\n0\r\n");
        gateway.Service.Before = null;
        var small = await gateway.SendAsync("PUT", "/v1/storage/key/small", body: new string('d', 4000));
        release.SetResult();
        Assert.Equal(200, (await pending).Status);
        var after = await gateway.SendAsync("PUT", Hello, body: new string('e', 6000));

        Assert.Equal((429, "busy", "1"), (busy.Status, busy.Error.Code, busy.Headers["retry-after"]));
        Assert.Equal((429, "busy"), (busyChunked.Status, busyChunked.Error.Code));
        Assert.Equal((200, 200), (small.Status, after.Status));
    }

    [Fact]
    public async Task A_request_releases_its_quota_before_the_response_even_on_failure()
    {
        await using var gateway = await TestGateway.StartAsync(options =>
            options with { MaxValueBytes = 6000, Settings = options.Settings with { MaxQueuedBytes = 6000 } });
        for (var i = 0; i < 30; i++)
        {
            var fails = i % 2 == 0;
            gateway.Service.Before = fails ? () => throw new InvalidOperationException("planted") : null;
            Assert.Equal(fails ? 500 : 200, (await gateway.SendAsync("PUT", Hello, body: new string('a', 6000))).Status);
        }
    }

    [Fact]
    public async Task An_unfinished_body_releases_its_quota_when_the_connection_closes()
    {
        await using var gateway = await TestGateway.StartAsync(options =>
            options with { MaxValueBytes = 6000, Settings = options.Settings with { MaxQueuedBytes = 6000 } });
        await using (var connection = await gateway.ConnectAsync())
        {
            await connection.WriteAsync($"PUT {Hello} HTTP/1.1\r\nHost: a\r\nContent-Length: 6000\r\nExpect: 100-continue\r\n\r\n");
            Assert.Equal(100, (await connection.ReadResponseAsync()).Status); // the server waits for the body
            Assert.Equal(429, (await gateway.SendAsync("PUT", Hello, body: "v")).Status);
        }

        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(10));
        while ((await gateway.SendAsync("PUT", Hello, body: "v")).Status != 200)
        {
            deadline.Token.ThrowIfCancellationRequested();
        }
    }

    [Fact]
    public async Task An_unexpected_request_body_is_skipped()
    {
        await using var gateway = await TestGateway.StartAsync();
        await using var connection = await gateway.ConnectAsync();

        Assert.Equal(204, (await connection.SendAsync("GET", Hello, body: "GET /smuggled HTTP/1.1\r\n\r\n")).Status);
        Assert.Equal(204, (await connection.SendAsync("DELETE", Hello, body: "GET /smuggled HTTP/1.1\r\n\r\n")).Status);
        Assert.Equal(404, (await connection.SendAsync("POST", "/nothing", body: "GET /smuggled HTTP/1.1\r\n\r\n")).Status);
        Assert.Equal(200, (await connection.SendAsync("GET", "/health/live")).Status);
    }

    [Theory]
    [InlineData("PUT / HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n")]
    [InlineData("PUT / HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\nContent-Length: 6\r\n\r\nhello")]
    [InlineData("GET / HTTP/1.1\r\n\r\n")]
    [InlineData("GET /v1/storage/key/\u00e9 HTTP/1.1\r\nHost: a\r\n\r\n")]
    [InlineData("GET /v1/storage/key/%00 HTTP/1.1\r\nHost: a\r\n\r\n")]
    [InlineData("nonsense\r\n\r\n")]
    public async Task Malformed_HTTP_is_refused_and_the_connection_is_closed(string request)
    {
        await using var gateway = await TestGateway.StartAsync();
        await using var connection = await gateway.ConnectAsync();

        await connection.WriteAsync(request);

        Assert.Matches("^HTTP/1.1 (400|405)", await connection.ReadToEndAsync());
        Assert.Equal(0, gateway.Service.Calls);
    }
}
