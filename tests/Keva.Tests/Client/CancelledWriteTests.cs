using System.Collections.Concurrent;
using Keva.Client;
using Keva.Client.Requests;
using Keva.Tests.Node.Fronts.Http;

namespace Keva.Tests.Client;

/// <summary>A caller who has cancelled a set may write the key again. So the client must not send the cancelled set once more.</summary>
public sealed class CancelledWriteTests : IDisposable
{
    /// <summary>How many sets the client sends individually before it starts to batch further sets.</summary>
    private const int AtOnce = 4;

    /// <summary>After a larger batch, the client would keep only one request in flight for some milliseconds.</summary>
    private const int Batched = CallBatcher<WaitingCall>.BusyCalls - 1;

    private readonly CancellationTokenSource cancel = new();
    private readonly TaskCompletionSource areAllAsked = new();
    private readonly TaskCompletionSource isBatchSent = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource areLastInFlight = new();
    private readonly ConcurrentQueue<string> transactions = new();
    private int lastInFlight;

    public void Dispose() => cancel.Dispose();

    [Fact]
    public async Task A_cancelled_set_is_left_out_of_the_retried_batch()
    {
        using var nodes = CreateNodes();
        await using var keva = nodes.CreateClient("http://host1:3800,http://host2:3800", new ManualTime());

        var sets = SetTogether(keva, number => number == 10);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => sets[10]);
        Assert.All(await Task.WhenAll(sets.Where((_, number) => number != 10)), revision => Assert.True(revision > 0));
        Assert.Equal([true, false], transactions.Select(body => body.Contains("key10", StringComparison.Ordinal)));
        Assert.All(transactions, body => Assert.Contains("key11", body, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_retried_batch_keeps_its_first_key_even_if_the_client_knows_no_layout()
    {
        using var nodes = CreateNodes();
        await using var keva = nodes.CreateClient("http://host1:3800,http://host2:3800", new ManualTime());

        var sets = SetTogether(keva, number => number == AtOnce);

        await Task.WhenAll(sets.Where((_, number) => number != AtOnce));
        Assert.StartsWith("""{"then":[{"cmd":"get","key":"key4"}""", transactions.Last(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_batch_is_not_retried_if_all_its_sets_are_cancelled()
    {
        using var nodes = CreateNodes();
        await using var keva = nodes.CreateClient("http://host1:3800,http://host2:3800", new ManualTime());

        var sets = SetTogether(keva, number => number >= AtOnce);
        await Task.WhenAll(sets[..AtOnce]);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => sets[^1]);

        // These sets can all be in flight at once only after the batch request has ended.
        await Task.WhenAll(Enumerable.Range(0, AtOnce).Select(number => keva.SetAsync($"last{number}", "1")));
        Assert.Single(transactions);
    }

    /// <summary>The cluster must not apply the other sets of the batch a second time, but their callers need the answer.</summary>
    [Fact]
    public async Task A_retried_batch_returns_the_original_revision_if_its_cancelled_set_was_already_applied()
    {
        await using var gateway = await TestGateway.StartAsync();
        using var real = new HttpMessageInvoker(new SocketsHttpHandler { UseProxy = false });
        using var network = new FakeNodeHandler(async (request, cancellation) =>
        {
            var isShared = request.Method == HttpMethod.Post;
            await HoldAsync(request);
            var answer = await real.SendAsync(request, cancellation);
            if (isShared && !cancel.IsCancellationRequested)
            {
                await cancel.CancelAsync();
                throw new HttpRequestException("the connection broke");
            }

            return answer;
        });
        await using var keva = network.CreateClient($"http://127.0.0.1:{gateway.Port},http://localhost:{gateway.Port}", new ManualTime());

        var sets = SetTogether(keva, number => number == 10);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => sets[10]);
        await Task.WhenAll(sets.Where((_, number) => number != 10));
        for (var i = AtOnce; i < sets.Length; i++)
        {
            var entry = await keva.GetAsync($"key{i}");
            Assert.Equal(await sets[AtOnce], entry?.Revision);
        }
    }

    /// <summary>Leaves the first transaction without an answer, and cancels.</summary>
    private FakeNodeHandler CreateNodes() => new(async (request, cancellation) =>
    {
        await HoldAsync(request);
        if (request.Method == HttpMethod.Put)
        {
            if (request.RequestUri!.AbsolutePath.Contains("last", StringComparison.Ordinal))
            {
                if (Interlocked.Increment(ref lastInFlight) == AtOnce)
                {
                    areLastInFlight.SetResult();
                }

                await areLastInFlight.Task.WaitAsync(cancellation);
            }

            return FakeNodeHandler.Json("""{"revision":1}""");
        }

        transactions.Enqueue(await request.Content!.ReadAsStringAsync(CancellationToken.None));
        if (transactions.Count > 1)
        {
            return FakeNodeHandler.Json("""{"succeeded":true,"revision":2,"results":[]}""");
        }

        await cancel.CancelAsync();
        throw new HttpRequestException("the connection broke");
    });

    /// <summary>
    /// Lets only one of the individual sets end before the batch is sent. Each request that ends takes the waiting sets from the queue, so
    /// two requests that end together could split the batch.
    /// </summary>
    private Task HoldAsync(HttpRequestMessage request)
    {
        if (request.Method == HttpMethod.Post)
        {
            isBatchSent.TrySetResult();
        }

        return request.RequestUri!.AbsolutePath.EndsWith("/key0", StringComparison.Ordinal) ? areAllAsked.Task : isBatchSent.Task;
    }

    /// <summary>The client sends the first sets individually, and the remaining sets as a batch.</summary>
    private Task<long>[] SetTogether(KevaClient keva, Func<int, bool> isCancelled)
    {
        var sets = Enumerable.Range(0, AtOnce + Batched)
            .Select(number => keva.SetAsync($"key{number}", "1", cancellationToken: isCancelled(number) ? cancel.Token : default))
            .ToArray();
        areAllAsked.SetResult();
        return sets;
    }
}
