using System.Text.Json.Nodes;
using Keva.Node.Http.Routes.Keys;

namespace Keva.Tests.Node.Http;

public sealed class BatchEndpointTests
{
    private const string Count = """{"then":[{"cmd":"incr","key":"count"}]}""";
    private const string CountOnce = """{"idempotency_key":" a.1 ","then":[{"cmd":"incr","key":"count"}]}""";
    private const string ReadTwice = """{"then":[{"cmd":"get","key":"a"},{"cmd":"get","key":"a"}]}""";

    [Fact]
    public async Task A_transaction_happens_once_whether_it_is_repeated_in_a_batch_or_alone()
    {
        await using var gateway = await TestGateway.StartAsync();

        var first = await RunAsync(gateway, CountOnce);
        var regrouped = await RunAsync(gateway, $"{Count}\n{CountOnce}");
        using var repetition = new StringContent(Count, null, "application/json") { Headers = { { "Idempotency-Key", "a.1" } } };
        using var alone = await gateway.Client.PostAsync(TransactionEndpoint.Path, repetition);

        var answer = await alone.Content.ReadAsStringAsync();
        Assert.Equal([answer, answer], new[] { first[0], regrouped[1] }.Select(line => line["body"]!.ToJsonString()));
        Assert.Equal("2"u8.ToArray(), gateway.Service["count"]);
    }

    [Fact]
    public async Task A_wrong_line_fails_alone_and_empty_lines_do_not_count()
    {
        await using var gateway = await TestGateway.StartAsync();
        var withoutKey = CountOnce.Replace("a.1", "", StringComparison.Ordinal);

        var lines = await RunAsync(gateway, $"\uFEFF{Count}\r\n\r\n{{\n{withoutKey}\n{Count}\n");

        Assert.Equal([200, 400, 400, 200], lines.Select(line => (int)line["status"]!));
    }

    [Theory]
    [InlineData(Count, 128)]
    [InlineData(ReadTwice, 64)]
    public async Task A_batch_beyond_a_limit_is_refused_as_a_whole(string line, int most)
    {
        await using var gateway = await TestGateway.StartAsync();
        var full = string.Join('\n', Enumerable.Repeat(line, most));

        var refusal = await gateway.SendAsync("POST", BatchEndpoint.Path, body: $"{full}\n{line}");

        Assert.Equal((400, 0), (refusal.Status, gateway.Service.Calls));
        Assert.Equal(most, (await RunAsync(gateway, full)).Length);
    }

    [Fact]
    public async Task A_slow_transaction_holds_up_no_other_answer_however_long_that_is()
    {
        await using var gateway = await TestGateway.StartAsync();
        var value = new string('v', 200_000);
        await gateway.SendAsync("PUT", "/v1/storage/key/a", body: value);
        var (slow, calls) = (new TaskCompletionSource(), 0);
        gateway.Service.Before = () => ++calls == 1 ? slow.Task : Task.CompletedTask;
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        using var request = new HttpRequestMessage(HttpMethod.Post, BatchEndpoint.Path);
        request.Content = new StringContent($"{Count}\n{ReadTwice}");

        using var response = await gateway.Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, deadline.Token);
        using var reader = new StreamReader(await response.Content.ReadAsStreamAsync());
        var early = JsonNode.Parse((await reader.ReadLineAsync(deadline.Token))!)!;
        slow.SetResult();
        var late = JsonNode.Parse(await reader.ReadToEndAsync(deadline.Token))!;

        Assert.Equal((1, value, 0), ((int)early["index"]!, (string)early["body"]!["results"]![1]!["val"]!, (int)late["index"]!));
    }

    private static async Task<JsonNode[]> RunAsync(TestGateway gateway, string body)
    {
        using var content = new StringContent(body);
        using var response = await gateway.Client.PostAsync(BatchEndpoint.Path, content);
        var lines = (await response.Content.ReadAsStringAsync()).TrimEnd('\n').Split('\n');
        return [.. lines.Select(line => JsonNode.Parse(line)!).OrderBy(line => (int)line["index"]!)];
    }
}
