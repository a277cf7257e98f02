using System.Net;
using Keva.Cluster.Tests.Capacity;
using Keva.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Keva.Cluster.Tests.Released;

/// <summary>A release without a limit on data runs in one cluster with the current build.</summary>
[Trait(Tier.Name, Tier.Release)]
public sealed class StoreLimitUpgradeTests(ITestOutputHelper output)
{
    private const string Former = Releases.Release0_3;

    [FactIfCommit(Former)]
    public async Task An_older_member_returns_507_for_a_full_store_and_stays_consistent_after_evictions()
    {
        string[] limits = ["store.max-bytes=4MiB", "store.evict-prefixes=bulk/"];
        await using var cluster = new ClusterUnderTest(output, settings: FullStoreSteps.ShortLog);
        var (leader, away, older) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        older.Program = await Releases.ProgramOfAsync(Former);
        leader.Start(limits);
        away.Start(limits);
        older.Start();
        await cluster.WaitUntilReadyAsync();
        await cluster.MakeLeaderAsync(leader);
        await Eventually.BecomesTrueAsync(
            async () => (await older.Client.SendAsync(HttpMethod.Get, "/v1/cluster")).Json.GetProperty("health").GetProperty("judged_by")
                .ValueEquals(leader.Name),
            "the older member can read the leader's reports");
        await BulkLoad.RunAsync([older.UserPort], connections: 8, count: 3000, FullStoreSteps.ValueOf(4096));
        await away.StopAsync();

        await FullStoreSteps.UntilRefusedAsync([older], "data/", valueBytes: 4096);

        var refused = await older.Client.SetAsync("more", FullStoreSteps.ValueOf(65_536));
        Assert.Equal((HttpStatusCode.InsufficientStorage, "disk_full"), (refused.Status, refused.Code));
        await older.LockAsync("deploy");
        await leader.WaitUntilLogIsTrimmedPastAsync(away);
        away.Start(limits);
        await away.WaitForLogAsync("Installed the snapshot of entry");
        await cluster.WaitForEqualStatesAsync();

        await older.StopAsync();
        Assert.True((await leader.DeletePrefixAsync("data/")).IsSuccess);
        await BulkLoad.RunAsync([leader.UserPort], connections: 8, count: 3000, FullStoreSteps.ValueOf(4096));
        older.Start();
        await cluster.WaitForEqualStatesAsync();

        // The older release opens the files of the current build.
        await away.StopAsync();
        away.Program = older.Program;
        away.Start();
        await away.WaitUntilReadyAsync();
        await cluster.WaitForEqualStatesAsync();
    }
}
