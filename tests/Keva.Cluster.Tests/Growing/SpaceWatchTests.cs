using System.Collections.Concurrent;
using System.Globalization;
using System.Net.Sockets;
using System.Text.Json;
using Keva.Client;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Growing;

/// <summary>Watches on keys of a space, through a node that has no replica of the space.</summary>
public sealed class SpaceWatchTests(ITestOutputHelper output)
{
    [Fact]
    public async Task A_forwarded_watch_delivers_each_change_once_while_replicas_crash_or_stop()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 4, settings: ElectionTimeouts.Quick);
        var guest = await CreateSpaceAsync(cluster);
        var written = 0;
        await WriteAsync();
        await using var program = KevaProcess.Start(["kv", "watch", "cache/", "--address", guest.Url]);
        await using var client = new KevaClient(guest.Url);
        using var stop = new CancellationTokenSource();
        var (byClient, byHand) = (new ConcurrentQueue<int>(), new ConcurrentQueue<int>());
        var listening = Task.WhenAll(ListenAsync(client, byClient, stop.Token), ListenByHandAsync(guest, byHand, stop.Token));
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                await WriteAsync();
                return Heard().All(numbers => numbers.Length > 0);
            },
            "all watches have begun");

        // One of the replicas serves the watches.
        foreach (var member in cluster.AllBut(guest))
        {
            await (member == cluster.AllBut(guest)[1] ? member.StopAsync() : member.KillAsync());
            for (var i = 0; i < 20; i++)
            {
                await WriteAsync();
            }

            await Eventually.BecomesTrueAsync(() => Heard().All(numbers => numbers[^1] == written), $"all watches hear of {written}");
            Assert.All(Heard(), numbers => Assert.Equal(Enumerable.Range(numbers[0], written - numbers[0] + 1), numbers));
            member.Start();
            await member.WaitUntilReadyAsync();
        }

        await stop.CancelAsync();
        await listening;

        int[][] Heard() =>
            [[.. program.Output.Split('\n')[..^1].Select(line => ToNumber(line.Split('\t')[1]))], [.. byClient], [.. byHand]];

        async Task WriteAsync()
        {
            await Eventually.BecomesTrueAsync(
                async () => (await guest.Client.SetAsync("cache/1", $"{written + 1}")).IsSuccess, "the space takes writes");
            written++;
            await guest.Client.SetAsync("other", "not watched");
        }
    }

    [Fact]
    public async Task A_watch_survives_the_creation_of_a_space_but_fails_when_the_space_is_deleted()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output);
        await using var client = new KevaClient(cluster.Nodes[0].Url);

        // Disposing of the client ends the watch. Disposing of an enumerator that still waits would throw, and hide why the test failed.
        var changes = client.WatchAsync("cache/", since: 0).GetAsyncEnumerator();
        await client.SetAsync("cache/1", "before");
        Assert.True(await changes.MoveNextAsync());
        await client.DeleteAsync("cache/1");
        Assert.True(await changes.MoveNextAsync());

        var next = changes.MoveNextAsync();
        Assert.True((await cluster.Nodes[1].Client.SendAsync(HttpMethod.Put, "/v1/spaces/cache/")).IsSuccess);
        await client.SetAsync("cache/1", "in the space");
        Assert.True(await next.AsTask().WaitAsync(Eventually.Deadline));
        Assert.Equal("in the space", changes.Current.Text);

        next = changes.MoveNextAsync();
        Assert.True((await cluster.Nodes[1].Client.SendAsync(HttpMethod.Delete, "/v1/spaces/cache/")).IsSuccess);
        var error = await Assert.ThrowsAsync<KevaException>(() => next.AsTask().WaitAsync(Eventually.Deadline));
        Assert.Equal("compacted", error.Code);
    }

    private static int ToNumber(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    private static async Task ListenAsync(KevaClient client, ConcurrentQueue<int> heard, CancellationToken stop)
    {
        try
        {
            await foreach (var change in client.WatchAsync("cache/", since: null, stop))
            {
                heard.Enqueue(ToNumber(change.Text));
            }
        }
        catch (OperationCanceledException)
        {
            // The test is over.
        }
    }

    /// <summary>Watches through this node alone. If the stream ends, begins another one from the last id.</summary>
    private async Task ListenByHandAsync(NodeUnderTest node, ConcurrentQueue<int> heard, CancellationToken stop)
    {
        using var http = new HttpClient();
        var (since, id) = ("", "");
        for (var streams = 1; !stop.IsCancellationRequested; streams++)
        {
            try
            {
                using var reader = new StreamReader(
                    await http.GetStreamAsync(new Uri($"{node.Url}/v1/storage/watch?prefix=cache/{since}"), stop));
                output.WriteLine($"stream {streams} began at '{since}'");
                while (await reader.ReadLineAsync(stop) is { } line)
                {
                    // The id counts only with the whole event.
                    id = line.StartsWith("id: ", StringComparison.Ordinal) ? $"&since={line[4..]}" : id;
                    since = line.Length == 0 ? id : since;
                    if (line.StartsWith("data: ", StringComparison.Ordinal))
                    {
                        using var change = JsonDocument.Parse(line[6..]);
                        heard.Enqueue(ToNumber(change.RootElement.GetProperty("val").GetString()!));
                    }
                }
            }
            catch (Exception exception)
                when (exception is HttpRequestException or SocketException or IOException or OperationCanceledException)
            {
                // The node serves again soon, or the test is over.
            }
        }
    }

    /// <summary>Creates the space <c>cache/</c>, and returns the node without a replica.</summary>
    private static async Task<NodeUnderTest> CreateSpaceAsync(ClusterUnderTest cluster)
    {
        var created = await cluster.Nodes[0].Client.SendAsync(HttpMethod.Put, "/v1/spaces/cache/");
        Assert.True(created.IsSuccess, created.Text);
        using var space = JsonDocument.Parse(created.Text);
        var members = space.RootElement.GetProperty("members").EnumerateArray().Select(name => name.GetString()!).ToArray();
        Assert.Equal(3, members.Length);
        return cluster.Nodes.Single(node => !members.Contains(node.Name));
    }
}
