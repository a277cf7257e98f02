using System.Net;
using System.Text;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Http;

/// <summary>Keys that have expired while their cluster did not run.</summary>
public sealed class ExpiryDuringDowntimeTests(ITestOutputHelper output)
{
    private const int Keys = 60_000;
    private const int KeysInTransaction = 120;

    private static readonly TimeSpan TimeToLive = TimeSpan.FromSeconds(8);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task After_an_outage_no_request_finds_an_overdue_key(bool isPause)
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, RequestTimeouts.Patient);
        var node = cluster.Nodes[0];
        foreach (var numbers in Enumerable.Range(0, Keys).Chunk(KeysInTransaction))
        {
            var sets = numbers.Select(number => $$"""{"cmd":"set","key":"k{{number}}","val":"5","ttl":"{{TimeToLive.Seconds}}s"}""");
            Assert.True((await TransactAsync(node, string.Join(',', sets))).IsSuccess);
        }

        await (isPause ? PauseAsync(node) : RestartAsync(node));

        // The keys that were written last are removed last.
        var read = node.Client.GetAsync($"k{Keys - 1}");
        var renewed = node.Client.SendAsync(HttpMethod.Patch, $"/v1/storage/key/k{Keys - 2}?ttl=1h");
        var counted = TransactAsync(node, $$"""{"cmd":"incr","key":"k{{Keys - 3}}"}""");
        Assert.Equal(HttpStatusCode.NoContent, (await read).Status);
        Assert.Equal(HttpStatusCode.NoContent, (await renewed).Status);
        Assert.Equal("1", (await counted).Json.GetProperty("results")[0].GetProperty("val").GetString());
    }

    private static Task<Answer> TransactAsync(NodeUnderTest node, string commands) =>
        node.Client.SendAsync(HttpMethod.Post, "/v1/storage/txn", Encoding.UTF8.GetBytes($$"""{"then":[{{commands}}]}"""));

    private static async Task PauseAsync(NodeUnderTest node)
    {
        node.Pause();
        await Task.Delay(TimeToLive + TimeSpan.FromSeconds(1));
        node.Resume();
    }

    private static async Task RestartAsync(NodeUnderTest node)
    {
        await node.KillAsync();
        await Task.Delay(TimeToLive);
        node.Start();
        await node.WaitUntilReadyAsync();
    }
}
