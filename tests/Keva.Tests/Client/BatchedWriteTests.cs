using System.Net;
using Keva.Client;
using Keva.Tests.Node.Http;

namespace Keva.Tests.Client;

/// <summary>The client batches concurrent sets into shared requests.</summary>
public sealed class BatchedWriteTests
{
    private const int Calls = 500;

    [Fact]
    public async Task Batched_sets_each_store_their_value_and_return_their_revision()
    {
        await using var gateway = await TestGateway.StartAsync();
        await using var keva = new KevaClient(gateway.Server.Addresses[0].ToString());
        byte[] bytes = [0, 255, (byte)'"'];

        var texts = Enumerable.Range(0, Calls).Select(number => keva.SetAsync($"text/{number}", $"\"{number}\" ü")).ToArray();
        var binaries = Enumerable.Range(0, Calls)
            .Select(number => keva.SetAsync($"bytes/{number}", bytes, TimeSpan.FromHours(1)))
            .ToArray();
        await Task.WhenAll([.. texts, .. binaries]);

        for (var i = 0; i < Calls; i++)
        {
            var entry = await keva.GetAsync($"text/{i}");
            Assert.Equal(($"\"{i}\" ü", await texts[i]), (entry?.Text, entry?.Revision));
            Assert.Equal(bytes, (await keva.GetAsync($"bytes/{i}"))?.Value.ToArray());
        }

        var page = await keva.ListPageAsync(new KevaRange { Prefix = "bytes/" });
        Assert.All(page.Keys, key => Assert.NotNull(key.TimeToLive));
    }

    /// <summary>Otherwise, a caller could mistake another caller's value for its own.</summary>
    [Fact]
    public async Task Two_sets_of_one_key_never_have_the_same_revision()
    {
        await using var gateway = await TestGateway.StartAsync();
        await using var keva = new KevaClient(gateway.Server.Addresses[0].ToString());

        var revisions = await Task.WhenAll(
            Enumerable.Range(0, Calls).Select(number => keva.SetAsync(number % 2 == 0 ? "a" : $"{number}", $"{number}")));

        Assert.Equal(Calls / 2, revisions.Where((_, number) => number % 2 == 0).Distinct().Count());
        var last = await keva.GetAsync("a");
        var latest = Enumerable.Range(0, Calls).Single(number => number % 2 == 0 && revisions[number] == last!.Revision);
        Assert.Equal($"{latest}", last!.Text);
    }

    [Theory]
    [InlineData(HttpStatusCode.BadRequest, "bad_request")]
    [InlineData(HttpStatusCode.InsufficientStorage, "store_full")]
    public async Task After_both_forms_of_a_batch_are_refused_the_client_sends_sets_unbatched(HttpStatusCode status, string code)
    {
        var batches = 0;
        var areAllAsked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var nodes = new FakeNodeHandler(async (request, _) =>
        {
            if (request.Method == HttpMethod.Put)
            {
                await areAllAsked.Task;
                return FakeNodeHandler.Json("""{"revision":7}""");
            }

            if (!request.Headers.Contains("Keva-Batch"))
            {
                return FakeNodeHandler.Json("""{"succeeded":true,"revision":7,"results":[{"revision":7}]}""");
            }

            Interlocked.Increment(ref batches);
            return FakeNodeHandler.Refusal(status, code);
        });
        await using var keva = nodes.CreateClient();

        for (var i = 0; i < 5; i++)
        {
            var sets = Enumerable.Range(0, 100).Select(number => keva.SetAsync($"{number}", "1")).ToArray();
            areAllAsked.TrySetResult();
            Assert.All(await Task.WhenAll(sets), revision => Assert.Equal(7, revision));
        }

        // Only the batches that were in flight at the same time, each as an entry and as lines.
        Assert.InRange(batches, 2, 8);
    }
}
