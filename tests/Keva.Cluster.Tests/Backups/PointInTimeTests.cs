using System.Globalization;
using Keva.Cluster.Tests.Capacity;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;
using static Keva.Cluster.Tests.Backups.ChangeSteps;

namespace Keva.Cluster.Tests.Backups;

/// <summary>Nodes with <c>backup.changes</c> lose all their data, and the backup directory has any moment.</summary>
public sealed class PointInTimeTests(ITestOutputHelper output) : IDisposable
{
    private readonly TemporaryDirectory directory = new();
    private readonly TemporaryDirectory backups = new();

    public void Dispose()
    {
        directory.Dispose();
        backups.Dispose();
    }

    [Fact]
    [Trait(Tier.Name, Tier.Timed)]
    public Task Any_moment_has_exactly_its_transfers_and_a_total_loss_costs_at_most_two_seconds() =>
        RunStoryAsync(nodes: 3, clients: 4, kills: 1, moments: 4, quiet: TimeSpan.FromSeconds(3));

    [Fact]
    [Trait(Tier.Name, Tier.Search)]
    public Task Twenty_moments_of_64_clients_on_five_failing_nodes_are_right() =>
        RunStoryAsync(nodes: 5, clients: 64, kills: 6, moments: 20, quiet: TimeSpan.FromMinutes(1));

    [Fact]
    public async Task A_stopped_node_has_saved_its_last_write_and_every_kind_of_restore_takes_the_directory()
    {
        await using var old = await ClusterUnderTest.StartAsync(output, size: 1, settings: SettingsFor(backups.Path));
        var node = old.Nodes[0];
        await node.WaitUntilChangesAreSavedAsync();
        await old.CreateSpacesAsync("shop/");
        await node.WriteToAllAsync(["shop/"]);
        Assert.Matches(@"changes +saved \d s ago by host1; a restore can go back \d+ s", await node.DoAsync("cluster", "status"));
        Assert.InRange(await node.MetricAsync("keva_backup_changes_reach_seconds"), 0, 600);
        Assert.True((await node.Client.SetAsync("greeting", "last")).IsSuccess);
        await node.StopAsync();
        Assert.Empty(Directory.GetFiles(backups.Path, "*.new"));

        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        var restored = cluster.Nodes[0];
        string[] restore = ["restore", backups.Path, "--until", "latest"];
        await restored.DoAsync([.. restore, "--spread"]);
        Assert.Equal("last", (await restored.Client.GetAsync("greeting")).Text);
        await restored.DoAsync("space", "delete", "shop/", "--yes");
        await restored.DoAsync([.. restore, "--space", "shop/"]);
        Assert.Equal("x", (await restored.Client.GetAsync("shop/probe")).Text);
        foreach (var options in new[] { ["--missing"], new[] { "--missing", "--prefix", "greet" } })
        {
            Assert.True((await restored.Client.DeleteAsync("greeting")).IsSuccess);
            Assert.Contains("restored 1 key;", await restored.DoAsync([.. restore, .. options]), StringComparison.Ordinal);
        }
    }

    [FactIfMayMount]
    public async Task A_full_directory_ends_the_changes_with_a_warning_and_stops_no_request()
    {
        using var disk = new SmallDisk(mebibytes: 8);
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, settings: SettingsFor(disk.Path));
        var node = cluster.Nodes[0];
        await node.WaitUntilChangesAreSavedAsync();

        for (var write = 0; write < 20; write++)
        {
            Assert.True((await node.Client.SetAsync("large", new byte[512 << 10])).IsSuccess);
        }

        await node.WaitForLogAsync("The saved changes end at revision");
        await Eventually.BecomesTrueAsync(async () => (await node.WarningsAsync()).ContainsKey("changes_stopped"), "the node warns");
        await node.WaitUntilChangesAreSavedAsync();
        await WaitForRevisionAsync(disk.Path, (await node.Client.SetAsync("greeting", "hello")).Revision);
        Assert.Equal("hello", (await BuildAsync(disk.Path, "latest", directory.Sub("built"))).Keys["greeting"]);
    }

    private async Task RunStoryAsync(int nodes, int clients, int kills, int moments, TimeSpan quiet)
    {
        string[] settings = [.. SettingsFor(backups.Path), "backup.interval=30s", "backup.keep=100", .. ElectionTimeouts.Quick];
        await using var cluster = await ClusterUnderTest.StartAsync(output, nodes, settings);
        await Task.WhenAll(cluster.Nodes.Select(node => node.WaitUntilChangesAreSavedAsync()));
        await using var bank = new Bank(cluster);
        bank.Start(clients);
        await bank.WaitForTransfersAsync(20 * clients);
        await cluster.Nodes[0].SpreadAsync(parts: 3);
        foreach (var victim in Enumerable.Range(1, kills).Select(number => cluster.Nodes[number % nodes]))
        {
            await victim.KillAsync();
            await bank.WaitForTransfersAsync(20 * clients);
            victim.Start();
            await victim.WaitUntilReadyAsync();
            await victim.WaitUntilChangesAreSavedAsync();
        }

        await cluster.Nodes[0].WaitForEndOfMoveAsync();
        var quietFrom = DateTimeOffset.UtcNow;
        await Eventually.BecomesTrueAsync(
            () => bank.Answered.Any(transfer => transfer.Begun > quietFrom + quiet), "a quiet time passes", quiet + Eventually.Deadline);
        var lostAt = DateTimeOffset.UtcNow;
        await Task.WhenAll(cluster.Nodes.Select(node => node.KillAsync()));
        await bank.StopAsync();
        Array.ForEach(cluster.Nodes, node => node.Wipe());

        var latest = await BuildAsync(backups.Path, "latest", directory.Sub("latest"));
        bank.Check(latest.Revision, latest.Keys);
        var lost = bank.Answered.Where(transfer => transfer.Revision > latest.Revision).Min(transfer => (DateTimeOffset?)transfer.Answered);
        output.WriteLine($"{bank.Answered.Count()} transfers; the loss costs {lostAt - lost}");
        Assert.False(lostAt - lost > TimeLimit.OfSeconds(2), $"the loss costs {lostAt - lost}");
        await CheckMomentsAsync(bank, moments, latest.Revision);
        await RestoreAsync(cluster.Nodes[0], latest.Keys);
    }

    private async Task CheckMomentsAsync(Bank bank, int count, long latest)
    {
        var saved = bank.Answered.Where(transfer => transfer.Revision < latest).OrderBy(transfer => transfer.Revision).ToArray();
        foreach (var (number, transfer) in new Random(1).GetItems(saved, count).Index())
        {
            var isByTime = number % 2 == 1;
            var until = isByTime
                ? transfer.Begun.UtcDateTime.ToString("o", CultureInfo.InvariantCulture)
                : transfer.Revision!.Value.ToString(CultureInfo.InvariantCulture);
            var (revision, keys) = await BuildAsync(backups.Path, until, directory.Sub("moment"));
            bank.Check(revision, keys);
            Assert.True(isByTime || revision == transfer.Revision);
            Assert.DoesNotContain(bank.Answered, other => isByTime && other.Begun > transfer.Begun && other.Revision <= revision);
        }
    }

    private async Task RestoreAsync(NodeUnderTest lost, Dictionary<string, string> keys)
    {
        await using var node = new NodeUnderTest(lost.Name, configFile: null, lost.DataDirectory, []);
        var restored = await KevaProcess.RunAsync(
            "restore", backups.Path, "--until", "latest", "--working-directory", node.DataDirectory, "--node-identity", node.Name);
        Assert.True(restored.ExitCode == 0, restored.Errors);
        Assert.Contains("keva spread", restored.Output, StringComparison.Ordinal);
        node.Start();
        await node.WaitUntilReadyAsync();
        foreach (var (key, value) in keys.Take(20))
        {
            Assert.Equal(value, (await node.Client.GetAsync(key)).Text);
        }
    }
}
