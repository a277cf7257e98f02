using System.Diagnostics;
using System.Text.Json;
using Keva.Benchmarks.Hosts;
using Keva.Client;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Clients;

/// <summary>The first two of five addresses fail, and the first of them has been the leader.</summary>
[Trait(Tier.Name, Tier.Timed)]
public sealed class FindMajorityTests(ITestOutputHelper output)
{
    [FactOnHosts]
    public Task Clients_and_commands_pass_two_nodes_that_are_cut_off() => RunAsync(async (cluster, bad) =>
    {
        using var http = new HttpClient(cluster.ClientSide.CreateHandler());
        using var watch = await http.GetAsync(new Uri(bad[1].Url + "/v1/storage/watch?prefix=n"), HttpCompletionOption.ResponseHeadersRead);
        cluster.Hosts.SetAround(LinkFault.Cut, bad[0].Host, bad[1].Host);
        var events = watch.Content.ReadAsStringAsync();
        Failed.SetResult();

        // The node itself ends the watch of a client that sends no probes.
        Assert.StartsWith("id: ", await events.WaitAsync(Eventually.Deadline), StringComparison.Ordinal);
        Assert.NotEqual(0, (await cluster.ClientSide.RunAsync("health", "--address", AddressesOf(cluster, bad))).ExitCode);
    });

    [FactOnHosts]
    public Task Clients_and_commands_pass_two_nodes_that_take_no_connection() => RunAsync((cluster, bad) =>
    {
        cluster.Hosts.SetAround(LinkFault.Cut, bad[0].Host, bad[1].Host);
        Array.ForEach(bad, node => cluster.Hosts.Set(cluster.Hosts.Client, node.Host, LinkFault.Cut));
        return Task.CompletedTask;
    });

    [FactOnHosts]
    public Task Clients_and_commands_pass_two_nodes_that_never_answer() => RunAsync((_, bad) =>
    {
        Array.ForEach(bad, node => node.Pause());
        return Task.CompletedTask;
    });

    /// <summary>Lets the clients begin while the fault's own checks still run.</summary>
    private TaskCompletionSource Failed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private static string AddressesOf(ClusterUnderTest cluster, NodeUnderTest[] bad) =>
        ClientSide.AddressesOf([.. bad, .. cluster.AllBut(bad)]);

    private async Task RunAsync(Func<ClusterUnderTest, NodeUnderTest[], Task> fail)
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 5, settings: ElectionTimeouts.Quick, onHosts: true);
        var leader = await cluster.LeaderAsync();
        NodeUnderTest[] bad = [leader, cluster.AllBut(leader)[0]];
        await using var writer = Connect();
        await using var watcher = Connect();
        await using var holder = Connect();
        await using var held = await holder.AcquireLockAsync("lock");
        await writer.IncrementAsync("n");
        var changes = watcher.WatchAsync("n", since: 0).GetAsyncEnumerator();
        Assert.Equal("1", await NextChangeAsync());

        var fault = fail(cluster, bad);
        await Task.WhenAny(fault, Failed.Task);
        var sinceFault = Stopwatch.StartNew();
        var change = InTimeAsync("the watch", NextChangeAsync);
        await Task.WhenAll(InTimeAsync("the client's write", () => writer.IncrementAsync("n")), KevaAsync("kv", "incr", "n"), change);

        Assert.Equal(("2", "3"), (await change, await NextChangeAsync()));
        await changes.DisposeAsync();
        await fault;
        Assert.Equal("3", await KevaAsync("kv", "get", "n"));
        var status = JsonSerializer.Deserialize<JsonElement>(await KevaAsync("cluster", "status", "--format", "json"));
        Assert.Contains(status.GetProperty("leader").GetString(), cluster.AllBut(bad).Select(node => node.Name), StringComparer.Ordinal);
        await Eventually.BecomesTrueAsync(
            () => held.TimeLeft > TimeSpan.Zero && held.TimeLeft + sinceFault.Elapsed > new KevaLockOptions().TimeToLive,
            "the lock is renewed after the fault");
        Assert.Null(await writer.TryAcquireLockAsync("lock"));

        KevaClient Connect() => new(cluster.ClientSide.OptionsFor([.. bad, .. cluster.AllBut(bad)]));

        async Task<string?> NextChangeAsync() =>
            await changes.MoveNextAsync().AsTask().WaitAsync(Eventually.Deadline) ? changes.Current.Text : null;

        async Task<string> KevaAsync(params string[] command)
        {
            var result = await InTimeAsync(
                string.Join(' ', command), () => cluster.ClientSide.RunAsync([.. command, "--address", AddressesOf(cluster, bad)]));
            Assert.True(result.ExitCode == 0, result.Errors);
            return result.Output;
        }
    }

    private async Task<T> InTimeAsync<T>(string what, Func<Task<T>> call)
    {
        var time = Stopwatch.StartNew();
        var result = await call();
        output.WriteLine($"{what}: {time.Elapsed}");
        Assert.InRange(time.Elapsed, TimeSpan.Zero, TimeLimit.OfSeconds(5));
        return result;
    }
}
