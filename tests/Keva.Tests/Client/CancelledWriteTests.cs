using Keva.Client;
using Keva.Client.Requests;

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
    private int batches;
    private int lastInFlight;

    public void Dispose() => cancel.Dispose();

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
        Assert.Equal(1, batches);
    }

    /// <summary>Leaves the batch without an answer, and cancels.</summary>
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

        Interlocked.Increment(ref batches);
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
