using System.Diagnostics;
using System.Text.Json;
using Keva.Benchmarks.Hosts;
using Keva.Client;
using Keva.Cluster.Tests.Capacity;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Failures;

/// <summary>Four nodes with TLS on test hosts. The guest has no replica of the space, so it forwards requests and watches.</summary>
[Trait(Tier.Name, Tier.Timed)]
public sealed class BrokenLinkTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const string Space = "space/";

    // On a busy machine, a request must outlast the search for a relay.
    private readonly ClusterUnderTest cluster = new(output, size: 4, settings: RequestTimeouts.Patient, onHosts: true);
    private NodeUnderTest guest = null!;
    private NodeUnderTest leader = null!;

    public async ValueTask InitializeAsync()
    {
        await cluster.UseTlsAsync();
        cluster.StartAll();
        await cluster.WaitUntilReadyAsync();
        await cluster.CreateSpacesAsync(Space);
        guest = cluster.AllBut(await cluster.ReplicasOfAsync(Space)).Single();
        await guest.WriteToAllAsync([Space]);
        await guest.WaitForWholeSpacesAsync();
        leader = await SpaceLeaderAsync();
    }

    public async ValueTask DisposeAsync() => await cluster.DisposeAsync();

    [FactOnHosts]
    public Task A_narrow_link_fails_no_request_and_no_watch() =>
        AssertMaskedAsync(() => cluster.Hosts.Set(guest.Host, leader.Host, LinkFault.Narrow));

    [FactOnHosts]
    [Trait(Tier.Name, Tier.Release)]
    public async Task A_link_that_is_cut_one_way_fails_no_request_and_is_used_again_after_it_heals()
    {
        await AssertMaskedAsync(() => cluster.Hosts.SetOneWay(leader.Host, guest.Host, LinkFault.Cut));

        cluster.Hosts.Heal();
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                await WriteAsync(guest, Space + "back");
                return (await Task.WhenAll(cluster.Nodes.Select(node => node.MetricAsync("keva_network_relayed_connections")))).Sum() == 0;
            },
            "all lanes are direct again");
    }

    [FactOnHosts]
    [Trait(Tier.Name, Tier.Release)]
    public async Task A_node_restarts_behind_a_cut_link_and_survives_the_death_of_its_relay()
    {
        await AssertMaskedAsync(() => cluster.Hosts.Set(guest.Host, leader.Host, LinkFault.Cut));

        await guest.KillAsync();
        guest.Start();
        await guest.WriteToAllAsync([Space, "main/"]);
        await cluster.Nodes.WaitForActorClusterAsync();

        await cluster[await RelayInStatusAsync()].KillAsync();
        await guest.WriteToAllAsync([Space, "main/"]);
    }

    [FactOnHosts]
    [Trait(Tier.Name, Tier.Release)]
    public async Task Neither_a_firewall_that_forgets_connections_nor_a_paused_node_causes_a_relay()
    {
        var clock = Stopwatch.StartNew();
        cluster.Hosts.ForgetConnections();
        await Task.WhenAll(cluster.Nodes.Select(node => node.WriteToAllAsync([Space, "main/"])));
        AssertShortPause(clock);

        leader.Pause();
        await guest.WaitForLogAsync("member_down");
        leader.Resume();
        await guest.WaitUntilMembersServeAsync();
        await leader.WriteToAllAsync([Space, "main/"]);

        Assert.All(cluster.Nodes, node => Assert.DoesNotContain("link_broken", node.Log, StringComparison.Ordinal));
    }

    private static async Task WriteAsync(NodeUnderTest node, string key)
    {
        var answer = await node.Client.SetAsync(key, new byte[20_000]);
        Assert.True(answer.IsSuccess, $"{node.Name}: {answer.Text}");
    }

    private async Task AssertMaskedAsync(Action breakLink)
    {
        using var deadline = new CancellationTokenSource(Eventually.Deadline);
        using var client = new KevaClient(cluster.ClientSide.OptionsFor(guest));
        var since = await client.SetAsync(Space + "start", "", cancellationToken: deadline.Token);
        await using var watch = client.WatchAsync(Space, since, deadline.Token).GetAsyncEnumerator(deadline.Token);
        await WriteAsync(guest, Space + "before");
        Assert.True(await watch.MoveNextAsync());

        // The cluster balances its leaders ten seconds after it has created the space.
        leader = await SpaceLeaderAsync();
        var clock = Stopwatch.StartNew();
        breakLink();
        foreach (var node in cluster.AllBut(guest).Prepend(guest))
        {
            await WriteAsync(node, Space + node.Name);
            await WriteAsync(node, node.Name);
            Assert.True(await watch.MoveNextAsync());
            Assert.Equal(Space + node.Name, watch.Current.Key);
        }

        AssertShortPause(clock);
        var relay = await RelayInStatusAsync();
        var status = (await guest.OperateAsync("cluster", "status")).Output;
        output.WriteLine(status);
        Assert.Contains($"through {relay}", status, StringComparison.Ordinal);
    }

    private async Task<NodeUnderTest> SpaceLeaderAsync() => cluster[await Eventually.ResultOfAsync(
        async () => (await guest.SpacesAsync()).Single().TryGetProperty("leader", out var name) ? name.GetString() : null,
        "the guest knows the space's leader")];

    private void AssertShortPause(Stopwatch clock)
    {
        output.WriteLine($"all nodes served after {clock.Elapsed}");
        Assert.InRange(clock.Elapsed, TimeSpan.Zero, TimeLimit.OfSeconds(5));
    }

    private Task<string> RelayInStatusAsync() => Eventually.ResultOfAsync(
        async () => JsonSerializer.Deserialize<JsonElement>((await guest.OperateAsync("cluster", "status", "--format", "json")).Output)
            .GetProperty("warnings").EnumerateArray()
            .Where(warning => warning.GetProperty("node").ValueEquals(guest.Name) && warning.GetProperty("code").ValueEquals("link_broken"))
            .SelectMany(warning => warning.GetProperty("detours").EnumerateArray())
            .Where(detour => detour.GetProperty("peer").ValueEquals(leader.Name))
            .Select(detour => detour.GetProperty("relay").GetString())
            .SingleOrDefault(),
        "status names the broken link and its relay",
        pause: Eventually.ProgramPollInterval);
}
