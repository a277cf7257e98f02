using System.Net;
using System.Security.Cryptography;
using Keva.Cluster.Tests.Capacity;
using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Order;
using Keva.Tests.Node.Telemetry;

namespace Keva.Cluster.Tests.DiskErrors;

/// <summary>Disks that fill up and later have free space again.</summary>
public sealed class DiskFullTests(ITestOutputHelper output)
{
    // Disk space for the journal and the checkpoint of what is written until the disk is full, and for the journal's reserve.
    private const int DiskMebibytes = 256;
    private static readonly string[] Settings =
    [
        "journal.checkpoint-interval=300ms", "journal.retry-interval=200ms",
        // The production defaults.
        "journal.wal-bytes=16MiB", "journal.reserve-bytes=16MiB",
    ];

    [FactIfMayMount]
    [Trait(Builds.Name, Builds.Both)]
    public async Task A_single_node_with_a_full_disk_serves_only_reads_until_space_is_freed()
    {
        using var disk = new SmallDisk(DiskMebibytes);
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, Settings, _ => Path.Combine(disk.Path, "data"));
        var node = cluster.Nodes[0];
        Assert.True((await node.Client.SetAsync("before", "kept")).IsSuccess);

        var acknowledged = new List<string>();
        disk.Fill();
        var refused = await FillUntilRefusedAsync(node, acknowledged);
        Assert.Equal(HttpStatusCode.InsufficientStorage, refused.Status);
        Assert.Equal("disk_full", refused.Code);
        await node.WaitForLogAsync("The journal takes no writes; this node still serves reads.");
        Assert.Equal("kept", (await node.Client.GetAsync("before")).Text);
        Assert.Equal("kept", (await node.Client.GetStaleAsync("before")).Text);

        // An import waits for space.
        using var files = new TemporaryDirectory();
        var file = files.WriteFile("keys.jsonl", """{"key":"imported","val":"late"}""");
        await using var import = KevaProcess.Start(["import", file, "--address", node.Url]);
        await Eventually.BecomesTrueAsync(() => HasRefusedTransactionAsync(node), "the import has got a 507");

        disk.MakeSpace();
        await Eventually.BecomesTrueAsync(async () => (await node.Client.SetAsync("after", "x")).IsSuccess, "the node takes writes again");
        var imported = await import.WaitForEndAsync();
        Assert.True(imported.ExitCode == 0, imported.Errors);
        Assert.Equal("late", (await node.Client.GetAsync("imported")).Text);
        await node.WaitForLogAsync("The journal takes writes again");
        await AssertAllThereAsync(node, acknowledged);

        await node.KillAsync();
        node.Start();
        await node.WaitUntilReadyAsync();
        await AssertAllThereAsync(node, acknowledged);
    }

    [FactIfMayMount]
    public async Task A_leader_with_a_full_disk_hands_over_and_recovers_when_space_is_freed()
    {
        using var disk = new SmallDisk(DiskMebibytes);
        await using var scenario = await FaultScenario.StartAsync(
            output,
            settings: [.. ElectionTimeouts.Quick, .. Settings],
            directoryOf: name => name == "host1" ? Path.Combine(disk.Path, "data") : null);
        var cramped = scenario.Cluster["host1"];

        await scenario.Cluster.MakeLeaderAsync(cramped);
        disk.Fill();
        await scenario.Clients.WriteBallastUntilAsync(
            async () => cramped.Log.Contains("The journal takes no writes", StringComparison.Ordinal)
                && (await scenario.Cluster.Nodes[1].Client.ClusterAsync()).Leader is { } leader && leader != "host1",
            "another node leads");
        await scenario.Clients.WaitForMoreAsync(150);
        await scenario.Clients.AssertAcceptsWritesAsync(cramped);
        Assert.True((await cramped.Client.GetAsync("hot/1")).IsSuccess);

        disk.MakeSpace();
        await cramped.WaitForLogAsync("The journal takes writes again");
        await scenario.AssertConsistentAsync();
    }

    [FactIfMayMount]
    public async Task A_node_whose_disk_has_filled_while_it_was_stopped_starts_and_serves_only_reads_and_deletions()
    {
        using var disk = new SmallDisk(mebibytes: 120);
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, Settings, _ => Path.Combine(disk.Path, "data"));
        var node = cluster.Nodes[0];
        Assert.True((await node.Client.SetAsync("before", "kept")).IsSuccess);
        await node.StopAsync();
        disk.Fill();

        node.Start();
        await node.WaitUntilReadyAsync();

        Assert.Equal("disk_full", (await node.Client.SetAsync("after", "x")).Code);
        Assert.Equal("kept", (await node.Client.GetAsync("before")).Text);
        Assert.True((await node.DeletePrefixAsync("before")).IsSuccess);
    }

    [FactIfMayMount]
    public async Task On_a_full_disk_spread_keys_can_be_listed_and_watched()
    {
        using var disk = new SmallDisk(DiskMebibytes);
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, Settings, _ => Path.Combine(disk.Path, "data"));
        var node = cluster.Nodes[0];
        await node.DoAsync("spread", "--parts", "3", "--yes");
        await node.DoAsync("kv", "set", "a/old", "x");
        disk.Fill();
        Assert.Equal("disk_full", (await FillUntilRefusedAsync(node, [])).Code);

        await using var watcher = await RawHttpWatcher.FromNowAsync([node], "a/");
        await node.DoAsync("kv", "delete", "a/old");

        await Eventually.BecomesTrueAsync(() => watcher.Received is [(_, "a/old")], "the watch has the deletion");
    }

    [FactIfMayMount]
    public Task Deleting_keys_frees_disk_space_after_the_checkpoint_has_filled_the_disk() => FillAndDeleteAsync(Settings);

    [FactIfMayMount]
    public Task Deleting_keys_frees_disk_space_after_the_journal_has_filled_the_disk() =>
        FillAndDeleteAsync([.. Settings, "journal.checkpoint-interval=30s"]);

    private async Task FillAndDeleteAsync(string[] settings)
    {
        using var disk = new SmallDisk(mebibytes: 120);
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, settings, _ => Path.Combine(disk.Path, "data"));
        var node = cluster.Nodes[0];
        Assert.True((await node.Client.SetAsync("before", "kept")).IsSuccess);
        Assert.Equal("disk_full", (await FillUntilRefusedAsync(node, [])).Code);
        await node.KillAsync();
        node.Start();

        await Eventually.BecomesTrueAsync(async () => (await node.DeletePrefixAsync("ballast")).IsSuccess, "the node deletes the keys");

        await node.WaitUntilAcceptsAsync(512 * 1024);
        await Eventually.BecomesTrueAsync(
            () => new DirectoryInfo(node.DataDirectory).GetFiles("*.db").Sum(file => file.Length) < 50 << 20, "the files have shrunk");
        await node.KillAsync();
        node.Start();
        await node.WaitUntilReadyAsync();
        Assert.Equal("kept", (await node.Client.GetAsync("before")).Text);
        Assert.Equal(HttpStatusCode.NoContent, (await node.Client.GetAsync("ballast 1")).Status);
    }

    private static async Task<Answer> FillUntilRefusedAsync(NodeUnderTest node, List<string> acknowledged)
    {
        var value = RandomNumberGenerator.GetBytes(512 * 1024);
        for (var number = 0; number < 2 * DiskMebibytes; number++)
        {
            var answer = await node.Client.SetAsync($"ballast {number}", value);
            if (!answer.IsSuccess && answer.Code != "outcome_unknown")
            {
                return answer;
            }

            if (answer.IsSuccess)
            {
                acknowledged.Add($"ballast {number}");
            }
        }

        throw new InvalidOperationException("the disk did not fill up");
    }

    private static async Task<bool> HasRefusedTransactionAsync(NodeUnderTest node) =>
        PrometheusParser.Parse((await node.Client.SendAsync(HttpMethod.Get, "/metrics")).Text)["keva_http_request_duration_seconds"]
            .Samples.Any(sample => sample["route"] == "/v1/storage/txn" && sample["code"] == "507");

    private static async Task AssertAllThereAsync(NodeUnderTest node, List<string> keys)
    {
        foreach (var key in keys)
        {
            Assert.Equal(512 * 1024, (await node.Client.GetAsync(key)).Body.Length);
        }
    }
}
