using System.Net;
using System.Threading.Channels;
using Keva.Client;
using Keva.Client.Requests.Writes;

namespace Keva.Tests.Client;

/// <summary>The client sends the calls for spaces and parts to their leaders.</summary>
public sealed class LeaderRoutingTests : IDisposable
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly string[] Keys = [.. Enumerable.Range(0, 60).SelectMany(n => new[] { $"user:{n}", $"shop/{n}", $"app/{n}" })];

    private readonly FakeSpreadCluster nodes = new();

    public void Dispose() => nodes.Dispose();

    [Fact]
    public async Task The_client_skips_leader_routing_if_the_cluster_has_a_single_group()
    {
        nodes.IsSpread = false;
        await using var keva = await ConnectAsync();

        await AtOnceAsync(key => keva.SetAsync(key, "1"));
        Assert.All(nodes.Requests, seen => Assert.Equal(seen.Method == HttpMethod.Post, seen.IsBatch));
        await AtOnceAsync(key => keva.GetAsync(key));

        await keva.LatestDiscovery;
        Assert.Equal(0, nodes.Searches);
        Assert.Contains(nodes.Calls, call => call.Keys.Length > 1);
        Assert.All(nodes.Requests, seen => Assert.Equal("door", seen.Host));
    }

    [Fact]
    public async Task Each_group_gets_its_own_batches_at_its_leader()
    {
        await using var keva = await ConnectAsync();

        Assert.All(await AtOnceAsync(key => keva.SetAsync(key, "1")), revision => Assert.Equal(7, revision));
        Assert.Equal(Keys, (await AtOnceAsync(key => keva.GetAsync(key))).Select(entry => entry?.Text), StringComparer.Ordinal);

        Assert.All(nodes.Calls, call => Assert.All(call.Keys, key => Assert.Equal(HostFor(key), call.Host)));
        Assert.All(nodes.Calls, call => Assert.Equal(call.Keys.Length > 1, call.IsBatch));
        Assert.Equal(2 * Keys.Length, nodes.Calls.Sum(call => call.Keys.Length));
        var batches = nodes.Calls.Where(call => call.Keys.Length > 1).Select(call => (nodes.GroupOf(call.Keys[0]), call.Number is null));
        Assert.Equal(2 * nodes.Leaders.Count, batches.Distinct().Count());
        Assert.Equal(1, nodes.Searches);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Every_call_that_needs_a_leader_goes_to_the_leader(bool isOnCallingThread)
    {
        await using var first = await ConnectAsync();
        var keva = (isOnCallingThread ? first.OnCallingThread() : first).WithTimeout(Deadline);

        await keva.TrySetAsync("shop/1", "1", 0);
        await keva.TouchAsync("shop/1", Second);
        await keva.DeleteAsync("shop/1");
        await keva.TransactAsync(new KevaTransaction { Then = [KevaCommand.Increment("shop/1")] });
        await keva.GetAsync("shop/1", KevaConsistency.Lease);
        await keva.GetAsync("shop/1", KevaConsistency.Stale);

        Assert.Equal("host3 host3 host3 host3 host3 door", Hosts());
    }

    [Fact]
    public async Task The_client_acknowledges_to_a_leader_only_the_writes_of_its_group()
    {
        await using var keva = await ConnectAsync();

        foreach (var key in Keys.Concat(Keys))
        {
            await keva.SetAsync(key, "1");
        }

        var reports = nodes.Calls.Where(call => call.Answered.Length > 0).ToArray();
        Assert.Contains(reports, report => report.Host == "host3");
        Assert.All(reports.Where(report => report.Host != "door"), report => Assert.All(
            report.Answered, number => Assert.Equal(report.Host, nodes.Calls.Single(call => call.Number == number).Host)));
    }

    [Fact]
    public async Task The_client_reroutes_writes_after_a_leader_change_and_after_an_unspread()
    {
        await using var keva = await ConnectAsync();
        nodes.Leaders["shop/"] = "host1";

        await SetAndSearchAsync(keva);
        await SetAndSearchAsync(keva);
        nodes.IsSpread = false;
        await SetAndSearchAsync(keva);
        await SetAndSearchAsync(keva);

        Assert.Equal("host3 host1 host1 door", Hosts());
    }

    [Theory]
    [InlineData("/v1/spread", "door")]
    [InlineData("/v1/cluster", "host3")]
    public async Task Calls_do_not_wait_for_a_hanging_leader_discovery(string path, string host)
    {
        var isSwallowed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        nodes.Before = async (seen, cancellation) =>
        {
            if (seen.Host == host && seen.Path == path)
            {
                isSwallowed.TrySetResult();
                await Task.Delay(Timeout.Infinite, cancellation);
            }

            return null;
        };
        await using var keva = nodes.CreateClient();
        await keva.SetAsync("shop/1", "1").WaitAsync(Deadline);
        await isSwallowed.Task.WaitAsync(Deadline);

        await keva.SetAsync("shop/1", "2").WaitAsync(Deadline);
        nodes.Time.Advance(5 * Second);
        await keva.LatestDiscovery.WaitAsync(Deadline);
        await keva.SetAsync("shop/1", "3").WaitAsync(Deadline);

        Assert.Equal("door door door", Hosts());
    }

    [Fact]
    public async Task Behind_a_load_balancer_batches_go_to_the_given_address_and_leader_discovery_backs_off()
    {
        nodes.Before = (seen, _) => seen.Host == "door" ? Answer(null) : throw new HttpRequestException("no route");
        await using var keva = await ConnectAsync();

        for (var i = 0; i < 100; i++)
        {
            await SetAndSearchAsync(keva);
        }

        // After 0, 1, 3, 7, 15, 31, 61 and 91 seconds.
        Assert.Equal(8, nodes.Searches);
        await AtOnceAsync(key => keva.SetAsync(key, "1"));
        Assert.All(nodes.Calls, call => Assert.Equal("door", call.Host));
        Assert.Equal(100 + Keys.Length, nodes.Calls.Sum(call => call.Keys.Length));
        Assert.Contains(nodes.Calls, call => call.IsBatch);
    }

    [Theory]
    [InlineData("host3", "theirs")]
    [InlineData("host2", "ours")]
    public async Task The_client_skips_a_leader_address_at_which_a_different_node_answers(string node, string cluster)
    {
        nodes.Before = (seen, _) => Answer(seen.Host == "host3" ? FakeSpreadCluster.Cluster(node, cluster) : null);
        await using var keva = await ConnectAsync();

        await keva.SetAsync("shop/1", "1");

        Assert.Equal("door", Hosts());
    }

    [Theory]
    [InlineData("https://door:3800", "host3")]
    [InlineData("http://door:3800", "stranger")]
    public async Task Leader_routing_never_downgrades_to_http_or_calls_an_unlisted_node(string given, string leader)
    {
        nodes.Leaders["shop/"] = leader;
        await using var keva = nodes.CreateClient(given);

        await SetAndSearchAsync(keva);
        await SetAndSearchAsync(keva);

        Assert.Equal("door door", Hosts());
        Assert.Equal(2, nodes.Searches);
        Assert.DoesNotContain(nodes.Requests, seen => seen.Host == leader);
    }

    [Fact]
    public async Task If_a_leader_fails_the_same_write_goes_to_the_given_address_until_the_leader_answers_again()
    {
        await using var keva = await ConnectAsync();
        nodes.Before = (seen, _) => seen.Host == "host3" ? throw new HttpRequestException("dead") : Answer(null);

        await SetAndSearchAsync(keva);
        nodes.Before = null;
        nodes.Time.Advance(Second);
        await SetAndSearchAsync(keva);
        await SetAndSearchAsync(keva);

        Assert.Equal("host3 door door host3", Hosts());
        Assert.Single(nodes.Calls.Take(2).Select(call => call.Number).Distinct(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData(HttpStatusCode.NotFound)]
    [InlineData(HttpStatusCode.ServiceUnavailable)]
    [InlineData(HttpStatusCode.OK)]
    public async Task Writes_succeed_through_the_given_address_if_the_layout_cannot_be_read(HttpStatusCode status)
    {
        nodes.Before = (seen, _) => Answer(seen.Path == "/v1/spread" ? FakeNodeHandler.Refusal(status, "\"") : null);
        await using var keva = await ConnectAsync();

        Assert.All(await AtOnceAsync(key => keva.SetAsync(key, "1")), revision => Assert.Equal(7, revision));

        Assert.All(nodes.Requests, seen => Assert.Equal(("door", seen.Method == HttpMethod.Post), (seen.Host, seen.IsBatch)));
        Assert.Equal(1, nodes.Searches);
    }

    /// <summary>Otherwise a stopped space would hold up the calls for other keys.</summary>
    [Fact]
    public async Task A_client_that_may_use_only_its_given_address_still_keeps_the_batches_of_each_group_apart()
    {
        await using var keva = nodes.CreateClient(discovers: false);
        await keva.GetAsync("shop/0");
        await keva.LatestDiscovery.WaitAsync(Deadline);

        await AtOnceAsync(key => keva.SetAsync(key, "1"));
        await AtOnceAsync(key => keva.GetAsync(key));

        Assert.Contains(nodes.Calls, call => call.IsBatch);
        Assert.All(nodes.Calls, call => Assert.Single(call.Keys.Select(nodes.GroupOf).Distinct(StringComparer.Ordinal)));
        Assert.All(nodes.Requests, seen => Assert.Equal("door", seen.Host));
        Assert.Equal(1, nodes.Searches);
    }

    [Fact]
    public async Task After_a_refused_batch_the_client_discovers_leaders_and_resends_each_write_as_a_new_request()
    {
        // Only the refusal can tell the client of the layout, because no other answer is marked as routed.
        nodes.Before = (seen, _) => Answer(seen.Method == HttpMethod.Put ? FakeNodeHandler.Json("""{"revision":7}""") : null);
        await using var keva = nodes.CreateClient();

        await AtOnceAsync(key => keva.SetAsync(key, "1"));
        await keva.LatestDiscovery.WaitAsync(Deadline);

        var served = nodes.Calls.Where(call => call.Path != EntrySender.Path).SelectMany(call => call.Keys);
        Assert.Equal(Keys.Order(StringComparer.Ordinal), served.Order(StringComparer.Ordinal), StringComparer.Ordinal);
        Assert.Distinct(nodes.Calls.Select(call => call.Number).OfType<string>(), StringComparer.Ordinal);
        Assert.Equal(1, nodes.Searches);

        // The pause after a refusal does not hold for the new layout.
        nodes.Requests.Clear();
        await AtOnceAsync(key => keva.SetAsync(key, "2"));
        Assert.Contains(nodes.Calls, call => call.Path == EntrySender.Path);
    }

    [Fact]
    public async Task A_retried_batch_keeps_its_first_key_even_if_the_write_to_that_key_was_cancelled()
    {
        await using var keva = await ConnectAsync();
        using var cancellation = new CancellationTokenSource();
        var gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var areQueued = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        nodes.Before = async (seen, _) =>
        {
            if (seen is { IsBatch: true, Host: "host3" })
            {
                await cancellation.CancelAsync();
                throw new HttpRequestException("the connection broke");
            }

            // Only one request ends at first, so the waiting writes form one batch.
            await (seen.Keys is ["shop/0"] ? areQueued.Task : seen.Method == HttpMethod.Put ? gate.Task : Task.CompletedTask);
            return null;
        };
        var first = Enumerable.Range(0, 4).Select(number => keva.SetAsync($"shop/{number}", "1")).ToArray();
        var cancelled = keva.SetAsync("shop/a", "1", cancellationToken: cancellation.Token);
        var kept = keva.SetAsync("shop/b", "1");

        areQueued.SetResult();

        Assert.Equal(7, await kept.WaitAsync(Deadline));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        var retry = nodes.Calls.Single(call => call.Host == "door");
        Assert.Equal(["shop/a", "shop/b"], retry.Keys);
        gate.SetResult();
        await Task.WhenAll(first).WaitAsync(Deadline);
    }

    [Fact]
    public async Task The_record_of_a_cancelled_write_is_reported_to_the_leader_of_its_group()
    {
        await using var keva = await ConnectAsync();
        var arrived = Channel.CreateUnbounded<FakeSpreadCluster.RecordedRequest>();
        nodes.Before = async (seen, cancellation) =>
        {
            arrived.Writer.TryWrite(seen);
            await Task.Delay(seen.Method == HttpMethod.Put ? Timeout.InfiniteTimeSpan : TimeSpan.Zero, cancellation);
            return null;
        };
        string[] keys = ["app/1", "shop/1", "user:1"];
        foreach (var key in keys)
        {
            using var cancel = new CancellationTokenSource();
            var set = keva.SetAsync(key, "1", cancellationToken: cancel.Token);
            await NextAsync(seen => seen.Method == HttpMethod.Put);
            await cancel.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => set);
        }

        var expected = nodes.Calls.Select(write => (write.Host, write.Number)).ToArray();
        using var deadline = new CancellationTokenSource(Deadline);
        while (!expected.All(Reports().Contains))
        {
            nodes.Time.Advance(Second);
            await Task.Delay(TimeSpan.FromMilliseconds(1), deadline.Token);
        }

        Assert.Equal(keys.Select(HostFor), expected.Select(write => write.Host), StringComparer.Ordinal);

        IEnumerable<(string Host, string? Number)> Reports() =>
            nodes.Requests.SelectMany(seen => seen.Answered.Select(number => (seen.Host, (string?)number)));

        async Task NextAsync(Func<FakeSpreadCluster.RecordedRequest, bool> isWanted) =>
            await arrived.Reader.ReadAllAsync().FirstAsync(isWanted).AsTask().WaitAsync(Deadline);
    }

    private static Task<HttpResponseMessage?> Answer(HttpResponseMessage? response) => Task.FromResult(response);

    private string HostFor(string key) => nodes.GroupOf(key) is { Length: > 0 } group ? nodes.Leaders[group] : "door";

    private string Hosts() => string.Join(' ', nodes.Calls.Select(call => call.Host));

    /// <summary>Returns a client that has ended its first search. The calls so far are forgotten.</summary>
    private async Task<KevaClient> ConnectAsync()
    {
        var keva = nodes.CreateClient();
        await keva.GetAsync("shop/0");
        await keva.LatestDiscovery.WaitAsync(Deadline);
        var others = nodes.Requests.Except(nodes.Calls).ToList();
        nodes.Requests.Clear();
        others.ForEach(nodes.Requests.Enqueue);
        return keva;
    }

    /// <summary>Lets a second pass, writes a key of the space, and waits for the search that the answer may have started.</summary>
    private async Task SetAndSearchAsync(KevaClient keva)
    {
        nodes.Time.Advance(Second);
        await keva.SetAsync("shop/1", "1").WaitAsync(Deadline);
        await keva.LatestDiscovery.WaitAsync(Deadline);
    }

    /// <summary>Makes a call for each key. No node answers before all calls have begun, so the calls share requests.</summary>
    private async Task<T[]> AtOnceAsync<T>(Func<string, Task<T>> call)
    {
        var (before, gate) = (nodes.Before, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        nodes.Before = async (seen, cancellation) =>
        {
            await gate.Task;
            return before is null ? null : await before(seen, cancellation);
        };
        var calls = Keys.Select(call).ToArray();
        gate.SetResult();
        return await Task.WhenAll(calls).WaitAsync(Deadline);
    }
}
