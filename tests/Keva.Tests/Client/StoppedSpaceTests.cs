using System.Net;

namespace Keva.Tests.Client;

/// <summary>The client batches calls, but a space that has stopped must not hold up the calls for other keys.</summary>
public sealed class StoppedSpaceTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task Pending_calls_to_a_stopped_space_do_not_block_calls_for_other_keys()
    {
        var isOver = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var nodes = new FakeNodeHandler(async (request, cancellation) =>
        {
            var body = request.Content is null ? "" : await request.Content.ReadAsStringAsync(cancellation);
            await ($"{request.RequestUri}{body}".Contains("dead", StringComparison.Ordinal) ? isOver.Task : Task.CompletedTask);
            var results = body.Split("\"cmd\"").Skip(1).Select(_ => """{"val":"1","revision":7}""");
            return request.Method == HttpMethod.Get
                ? new HttpResponseMessage(HttpStatusCode.NoContent) { Headers = { { "Keva-Node", "host1" } } }
                : FakeNodeHandler.Json($$"""{"revision":7,"results":[{{string.Join(',', results)}}]}""");
        });
        await using var keva = nodes.CreateClient(timeout: 2 * Deadline);
        var stuckReads = Enumerable.Range(0, 10).Select(number => keva.GetAsync($"dead/{number}")).ToArray();
        var stuckWrites = Enumerable.Range(0, 4).Select(number => keva.SetAsync($"dead/{number}", "1")).ToArray();

        Task[] healthy = [keva.GetAsync("live/1"), keva.GetAsync("live/2"), keva.GetAsync("flat"), keva.SetAsync("live/1", "1")];
        await Task.WhenAll(healthy).WaitAsync(Deadline);

        Task[] stuck = [.. stuckReads, .. stuckWrites];
        Assert.DoesNotContain(stuck, call => call.IsCompleted);
        isOver.SetResult();
        await Task.WhenAll(stuck).WaitAsync(Deadline);
    }
}
