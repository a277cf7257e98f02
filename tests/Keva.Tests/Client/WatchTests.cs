using System.Diagnostics;
using System.IO.Pipelines;
using System.Net;
using System.Text;
using Keva.Client;

namespace Keva.Tests.Client;

/// <summary>What happens to a watch when its node, or the client itself, stops serving it.</summary>
public sealed class WatchTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    /// <summary>In both cases the watch's connection stays open, so the client must probe the node to notice the failure.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_idle_watch_fails_over_from_a_node_that_hangs_or_has_lost_the_cluster(bool hangs)
    {
        var clock = new ManualTime();
        using var nodes = new FakeNodeHandler(async (request, cancellation) =>
        {
            var isFirst = request.RequestUri!.Host == "host1";
            if (request.RequestUri.AbsolutePath == "/v1/storage/watch")
            {
                return Events(isFirst ? "id: 7\n\n" : "id: 8\nevent: set\ndata: {\"key\":\"a\",\"revision\":8,\"val\":\"1\"}\n\n");
            }

            await (isFirst && hangs ? Task.Delay(Timeout.Infinite, cancellation) : Task.CompletedTask);
            return isFirst
                ? FakeNodeHandler.Refusal(HttpStatusCode.ServiceUnavailable, "no_leader")
                : FakeNodeHandler.Json("""{"status":"ready"}""");
        });
        await using var keva = nodes.CreateClient("http://host1:3800,http://host2:3800", clock);
        await using var changes = keva.WatchAsync("a").GetAsyncEnumerator();

        var next = changes.MoveNextAsync().AsTask();
        for (var waited = Stopwatch.StartNew(); !next.IsCompleted && waited.Elapsed < Deadline; await Task.Delay(1))
        {
            clock.Advance(TimeSpan.FromMilliseconds(10));
        }

        Assert.True(await next.WaitAsync(TimeSpan.Zero));
        Assert.Equal("1", changes.Current.Text);
    }

    [Fact]
    public async Task Disposing_of_the_client_ends_its_watches_and_long_waits()
    {
        using var nodes = new FakeNodeHandler(async (request, cancellation) =>
        {
            if (request.RequestUri!.AbsolutePath == "/v1/storage/watch")
            {
                return Events("id: 7\n\n");
            }

            if (request.RequestUri.AbsolutePath == "/v1/sessions")
            {
                return FakeNodeHandler.Json("""{"id":"00000000000000000000000000000001"}""");
            }

            await Task.Delay(Timeout.Infinite, cancellation);
            throw new InvalidOperationException();
        });
        var keva = nodes.CreateClient();
        await using var changes = keva.WatchAsync("a").GetAsyncEnumerator();
        Task[] waits =
            [changes.MoveNextAsync().AsTask(), keva.WaitForChangeAsync("a", 0, TimeSpan.FromMinutes(10)), keva.AcquireLockAsync("a")];
        Assert.All(waits, wait => Assert.False(wait.IsCompleted));

        await keva.DisposeAsync();

        foreach (var wait in waits)
        {
            Assert.Contains(
                nameof(KevaClient),
                (await Assert.ThrowsAsync<ObjectDisposedException>(() => wait.WaitAsync(Deadline))).ObjectName,
                StringComparison.Ordinal);
        }
    }

    /// <summary>A stream that begins with these events and never ends.</summary>
    private static HttpResponseMessage Events(string events)
    {
        var pipe = new Pipe();
        _ = pipe.Writer.WriteAsync(Encoding.UTF8.GetBytes(events)).AsTask();
        return FakeNodeHandler.Node(new StreamContent(pipe.Reader.AsStream()));
    }
}
