using System.Text.Json;
using Keva.Benchmarks.Hosts;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Transactions;

/// <summary>Clients transfer between accounts while the cluster grows, the keys move back and forth, and leaders fail.</summary>
internal sealed class TransferStory(ClusterUnderTest cluster, int nodes, int accounts, int clients)
{
    // A large statement beside each account makes many slices, so a move divides the accounts for a while.
    private const int StatementBytes = 32 << 10;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    /// <summary>Harms the node until <paramref name="meanwhile"/> has ended.</summary>
    public delegate Task Fault(NodeUnderTest node, Func<Task> meanwhile);

    private NodeUnderTest Entry => cluster.Nodes[0];

    public static async Task KillAsync(NodeUnderTest node, Func<Task> meanwhile)
    {
        await node.KillAsync();
        await meanwhile();
        node.Start();
    }

    public static async Task PauseAsync(NodeUnderTest node, Func<Task> meanwhile)
    {
        node.Pause();
        await meanwhile();
        node.Resume();
    }

    public async Task CutAsync(NodeUnderTest node, Func<Task> meanwhile)
    {
        cluster.Hosts.SetAround(LinkFault.Cut, node.Host);
        await meanwhile();
        cluster.Hosts.Heal();
    }

    /// <summary>Each fault gets its own move, and hits a part's leader and the main group's leader, which coordinates and moves.</summary>
    public async Task RunAsync(params Fault[] faults)
    {
        var keys = TransferLoad.AccountsBelow(Auditor.Prefix, accounts);
        await using var keva = TransferLoad.Connect(cluster.Nodes);
        var written = await Task.WhenAll(keys.Select(key => keva.SetAsync(key + "/statement", new byte[StatementBytes])));
        await using var auditor = new Auditor(cluster, since: written.Max());
        await using var load = new TransferLoad(cluster.Nodes, keys, clients, Pause);
        await load.WaitForProgressAsync();
        while (cluster.Nodes.Length < nodes)
        {
            var added = cluster.Add($"host{cluster.Nodes.Length + 1}", Entry);
            added.Start();
            await added.WaitUntilReadyAsync(SpaceSteps.MaxWait);
        }

        foreach (var (number, fault) in faults.Index())
        {
            var spreads = number % 2 == 0;
            await BeginMoveAsync(spreads);
            await Task.WhenAll(auditor.CheckBackupAsync(Entry), HarmAsync(fault, spreads ? cluster.LeaderAsync() : PartLeaderAsync()));
            await HarmAsync(fault, spreads ? PartLeaderAsync() : cluster.LeaderAsync());
            await Entry.WaitForEndOfMoveAsync();
            await auditor.CheckBackupAsync(Entry);
        }

        await load.StopAndAssertBalancesAsync(Entry);
        await auditor.WaitForWatchAsync();
        Assert.Equal(cluster.Nodes, cluster.Running);

        async Task HarmAsync(Fault fault, Task<NodeUnderTest> victim)
        {
            await fault(await victim, () => load.WaitForProgressAsync());
            await cluster.WaitUntilReadyAsync();
            await auditor.WaitForListAsync();
        }
    }

    private async Task BeginMoveAsync(bool spreads)
    {
        // The cluster refuses while the parts of the previous move are being deleted.
        var plan = spreads ? JsonSerializer.SerializeToUtf8Bytes(new { parts = 3, force = true }) : null;
        await Eventually.BecomesTrueAsync(
            async () => (await Entry.Client.SendAsync(spreads ? HttpMethod.Put : HttpMethod.Delete, "/v1/spread", plan)).IsSuccess,
            "the cluster takes the plan");
        await Eventually.BecomesTrueAsync(
            async () => !(await Entry.Client.SendAsync(HttpMethod.Get, "/v1/spread")).Json.TryGetProperty("move", out var move)
                || move.GetProperty("keys_moved").GetInt64() > 0,
            "the first accounts have moved",
            SpaceSteps.MaxWait);
    }

    /// <summary>Prefers a node that does not coordinate.</summary>
    private Task<NodeUnderTest> PartLeaderAsync() => Eventually.ResultOfAsync(
        async () =>
        {
            var coordinator = await cluster.LeaderAsync();
            var leaders = (await Entry.SpacesAsync()).Select(part => part.TryGetProperty("leader", out var name) ? name.GetString() : null);
            return leaders.OfType<string>().Select(name => cluster[name]).MinBy(node => node == coordinator);
        },
        "a part has a leader");
}
