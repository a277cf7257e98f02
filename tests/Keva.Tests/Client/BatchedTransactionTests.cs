using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Net;
using System.Text;
using Keva.Client;
using Keva.Client.Requests.Writes;

namespace Keva.Tests.Client;

/// <summary>What the client does with answers to a batch that a healthy node of this release would not give.</summary>
public sealed class BatchedTransactionTests : IDisposable
{
    private const string Counted = """{"succeeded":true,"revision":7,"results":[{"val":"1","revision":7}]}""";

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    private readonly ManualTime clock = new();
    private readonly ConcurrentQueue<string> batches = new();
    private readonly ConcurrentQueue<(HttpRequestMessage Request, string Body)> alone = new();
    private readonly TaskCompletionSource allWait = new();
    private readonly KevaClient keva;
    private Func<HttpResponseMessage> answerBatch = null!;

    public BatchedTransactionTests() => keva = new FakeNodeHandler(AnswerAsync).CreateClient("http://host1:3800,http://host2:3800", clock);

    public void Dispose() => keva.Dispose();

    [Theory]
    [InlineData(HttpStatusCode.NotFound, true)]
    [InlineData(HttpStatusCode.Forbidden, false)]
    [InlineData(HttpStatusCode.RequestEntityTooLarge, false)]
    public async Task If_a_node_or_a_proxy_refuses_batches_the_calls_go_alone_to_the_same_node(HttpStatusCode status, bool isNode)
    {
        answerBatch = () => isNode ? FakeNodeHandler.Refusal(status, "not_found") : new HttpResponseMessage(status);

        await Task.WhenAll(Share(1000)).WaitAsync(Deadline);

        Assert.InRange(batches.Count, 1, 4);
        Assert.Equal(Enumerable.Repeat("host1", 1000), alone.Select(one => one.Request.RequestUri!.Host));
    }

    [Theory]
    [InlineData("")]
    [InlineData("{\"index\":1,\"status\":200,\"bo")]
    [InlineData("{\"index\":2,\"status\":200,\"body\":{}}\n")]
    [InlineData("<html>\n")]
    public async Task Only_a_call_without_an_answer_is_repeated_with_the_same_key_and_transaction(string rest)
    {
        answerBatch = () => FakeNodeHandler.Json(LineFor(0) + rest);

        await Task.WhenAll(Share(2)).WaitAsync(Deadline);

        var (request, body) = Assert.Single(alone);
        var key = request.Headers.GetValues("Idempotency-Key").Single();
        Assert.Equal($"{{\"idempotency_key\":\"{key}\",{body[1..]}", Assert.Single(batches).Split('\n')[1]);
    }

    [Fact]
    public async Task A_call_ends_with_its_own_line_and_later_writes_follow_its_revision()
    {
        var pipe = new Pipe();
        answerBatch = () => FakeNodeHandler.Node(new StreamContent(pipe.Reader.AsStream()));
        var calls = Share(2);

        await pipe.Writer.WriteAsync(Encoding.UTF8.GetBytes(LineFor(1)));
        await calls[1].WaitAsync(Deadline);
        await keva.SetAsync("later", "1");

        Assert.False(calls[0].IsCompleted);
        Assert.Equal(["7"], Assert.Single(alone).Request.Headers.GetValues("Keva-After"));
        await pipe.Writer.WriteAsync(Encoding.UTF8.GetBytes(LineFor(0)));
        Assert.Equal(1, await calls[0].WaitAsync(Deadline));
    }

    private static string LineFor(int index) => $"{{\"index\":{index},\"status\":200,\"body\":{Counted}}}\n";

    private Task<long>[] Share(int count)
    {
        _ = Task.WhenAll(Enumerable.Range(0, 4).Select(_ => keva.DeleteAsync("first")));
        Task<long>[] calls = [.. Enumerable.Range(0, count).Select(number => keva.IncrementAsync($"count/{number}"))];
        allWait.SetResult();
        return calls;
    }

    private async Task<HttpResponseMessage> AnswerAsync(HttpRequestMessage request, CancellationToken cancellation)
    {
        await allWait.Task;
        if (request.RequestUri!.AbsolutePath == EntrySender.Path)
        {
            return FakeNodeHandler.Refusal(HttpStatusCode.BadRequest, "bad_request");
        }

        var body = request.Content is { } content ? await content.ReadAsStringAsync(cancellation) : "";
        if (request.RequestUri.AbsolutePath == "/v1/storage/batch")
        {
            batches.Enqueue(body);
            return answerBatch();
        }

        if (body.Length > 0)
        {
            alone.Enqueue((request, body));
        }

        return FakeNodeHandler.Json(Counted);
    }
}
