using System.Diagnostics;
using System.Net;
using System.Text.Json;
using Keva.Benchmarks.Servers;
using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Repairs;
using Keva.Tests;
using static Keva.Cluster.Tests.Transactions.TransferStory;

namespace Keva.Cluster.Tests.Transactions;

/// <summary>Transactions over several Raft groups during moves, failures and a repair.</summary>
public sealed class TransferTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    [FactOnLinux]
    public async Task Transfers_are_atomic_and_apply_once_while_keys_move_and_leaders_fail()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: ElectionTimeouts.Quick);
        await new TransferStory(cluster, nodes: 4, accounts: 150, clients: 6).RunAsync(KillAsync, PauseAsync);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Timed)]
    public async Task A_dead_part_stops_only_its_own_transactions_and_a_repair_frees_all_keys()
    {
        const int Parts = 5;
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 5, settings: ElectionTimeouts.Quick);
        await cluster.Nodes[0].DoAsync("spread", "--parts", $"{Parts}", "--keep", "outside-", "--yes");

        // A node that stalls during the command gets its replicas later, and those moves would change which parts die.
        await Eventually.BecomesTrueAsync(
            async () => (await cluster.Nodes[0].SpacesAsync()).SelectMany(part => ReportedAdvice.TextsOf(part, "members"))
                .CountBy(name => name, StringComparer.Ordinal).All(replicas => replicas.Value == 3),
            "each node has three replicas",
            SpaceSteps.MaxWait);
        await cluster.Nodes[0].WaitForWholeSpacesAsync();
        var lost = (await cluster.ReplicasOfAsync("part:0"))[..2];
        var survivors = cluster.AllBut(lost);
        var dead = (await survivors[0].SpacesAsync())
            .Where(part => lost.All(node => ReportedAdvice.TextsOf(part, "members").Contains(node.Name)))
            .Select(part => part.GetProperty("prefix").GetString()!)
            .ToHashSet(StringComparer.Ordinal);
        var accounts = TransferLoad.AccountsBelow("account/", 100);
        var healthy = Array.FindAll(accounts, key => !dead.Contains(PartHash.PartOf(key, Parts)));
        await using var load = new TransferLoad(survivors, healthy, clients: 4, TimeLimit.AreEnforced ? TimeSpan.Zero : Pause);

        // These clients need all parts. They are in mid-transfer when the nodes die, and retry until the repair.
        var others = TransferLoad.AccountsBelow("other/", 100);
        await using var blocked = new TransferLoad(survivors, others, clients: 4, Pause);
        var before = await MeasureRateAsync(load);

        await survivors[0].KillAndDetectAsync(lost);
        var refusal = await TouchAsync(survivors[0], healthy[0], accounts.First(key => PartHash.PartOf(key, Parts) == "part:0"));
        var after = await MeasureRateAsync(load);

        output.WriteLine($"{before:0} transfers a second, and {after:0} beside {dead.Count} dead parts; {refusal}");
        Assert.True(!TimeLimit.AreEnforced || after >= before / 2);
        Assert.True(refusal.Status is HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout, refusal.ToString());
        await Eventually.BecomesTrueAsync(
            async () => JsonElement.Parse((await survivors[0].OperateAsync("cluster", "status", "--format", "json")).Output)
                .GetProperty("warnings").EnumerateArray()
                .Where(warning => warning.GetProperty("code").ValueEquals("transactions_blocked"))
                .Any(warning => dead.Any(part => warning.GetRawText().Contains(part, StringComparison.Ordinal))),
            "status names a part that blocks transactions",
            pause: Eventually.ProgramPollInterval);

        output.WriteLine(await survivors.RepairAsync());

        await blocked.WaitForProgressAsync();
        await load.StopAndAssertBalancesAsync(survivors[1]);
        await using var keva = TransferLoad.Connect(survivors);
        await Task.WhenAll(accounts.Zip(others, (one, other) => keva.TransactAsync(TransferLoad.Transfer(one, other, 1))));
    }

    /// <summary>Writes the accounts in one transaction, without changing a balance.</summary>
    private static Task<Answer> TouchAsync(NodeUnderTest node, params string[] accounts) => node.Client.SendAsync(
        HttpMethod.Post,
        "/v1/storage/txn",
        JsonSerializer.SerializeToUtf8Bytes(new { then = accounts.Select(key => new { cmd = "incr", key, val = "0" }) }));

    private static async Task<double> MeasureRateAsync(TransferLoad load)
    {
        await load.WaitForProgressAsync();
        var (count, time) = (load.Count, Stopwatch.StartNew());
        await load.WaitForProgressAsync(more: TimeLimit.AreEnforced ? 1000 : 5);
        return (load.Count - count) / time.Elapsed.TotalSeconds;
    }

    [Collection(nameof(WholeMachine))]
    public sealed class AtFullSize(ITestOutputHelper output)
    {
        [FactOnHosts]
        [Trait(Tier.Name, Tier.Search)]
        public async Task Transfers_of_64_clients_survive_each_fault_on_the_way_to_nine_nodes_and_back()
        {
            await using var cluster = await ClusterUnderTest.StartAsync(output, settings: ElectionTimeouts.Quick, onHosts: true);
            var story = new TransferStory(cluster, nodes: 9, accounts: 1000, clients: 64);
            await story.RunAsync(KillAsync, PauseAsync, story.CutAsync, KillAsync, PauseAsync, story.CutAsync);
        }
    }
}
