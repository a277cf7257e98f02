using Keva.Cluster.Tests.Capacity;
using Keva.Cluster.Tests.Harness;
using Keva.Node.Backups.Files;
using Keva.Tests;

namespace Keva.Cluster.Tests.Backups;

/// <summary>Nodes that write backups by themselves.</summary>
public sealed class ScheduledBackupTests(ITestOutputHelper output) : IDisposable
{
    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task Nodes_back_up_spread_keys_into_one_directory_and_a_cluster_that_forms_anew_deletes_none_of_these_backups()
    {
        const int Keys = 300;
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 2, settings: SettingsFor(directory.Path));
        var node = cluster.Nodes[0];
        await BulkLoad.RunAsync([node.UserPort], connections: 4, Keys, "x"u8.ToArray());
        await node.SpreadAsync(parts: 2);
        await Task.WhenAll(cluster.Nodes.Select(one => WaitForBackupsAsync(one, count: 2)));
        Assert.Contains(directory.Path, (await node.OperateAsync("cluster", "status")).Output, StringComparison.Ordinal);
        await Task.WhenAll(cluster.Nodes.Select(one => one.KillAsync()));
        var old = BackupsIn(directory.Path);

        Array.ForEach(cluster.Nodes, one => one.Wipe());
        Array.ForEach(cluster.Nodes, one => one.HasNewClusterOption = true);
        cluster.StartAll();
        await cluster.WaitUntilReadyAsync();
        await Task.WhenAll(cluster.Nodes.Select(one => WaitForBackupsAsync(one, count: 2)));

        Assert.All(old, file => Assert.True(File.Exists(file), file));
        foreach (var one in cluster.Nodes)
        {
            Assert.Equal(Keys, await CountKeysAsync(old.Last(file => file.StartsWith(directory.Sub(one.Name), StringComparison.Ordinal))));
        }
    }

    [FactIfMayMount]
    public async Task A_missing_or_full_directory_raises_a_warning_keeps_the_older_backups_and_stops_no_request()
    {
        using var disk = new SmallDisk(mebibytes: 1);
        var target = Path.Combine(disk.Path, "backups");
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, settings: SettingsFor(target));
        var node = cluster.Nodes[0];
        await AssertWarnsAndServesAsync(node, "does not exist");
        Assert.Contains("does not exist", (await node.OperateAsync("backup", "history", "a")).Errors, StringComparison.Ordinal);
        Directory.CreateDirectory(target);
        await WaitForBackupsAsync(node, count: 1);

        Assert.True((await node.Client.SetAsync("large", new byte[1 << 20])).IsSuccess);
        await AssertWarnsAndServesAsync(node, "No space left");
        var kept = Assert.Single(BackupsIn(target));
        Assert.Equal(1, await CountKeysAsync(kept));

        await node.KillAsync();
        node.Start();
        await node.WaitUntilReadyAsync();
        await AssertWarnsAndServesAsync(node, "No space left");
        Assert.Equal(Path.GetFileName(kept), await StatusAsync(node, "file"));
        Assert.InRange(await node.MetricAsync("keva_backup_age_seconds"), 1, 600);
    }

    [FactIfMayMount(canStall: true)]
    [Trait(Tier.Name, Tier.Release)]
    public async Task A_hung_directory_raises_a_warning_and_delays_neither_requests_nor_the_start_and_stop_of_a_node()
    {
        using var disk = new SmallDisk(mebibytes: 8, canStall: true);
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, settings: SettingsFor(disk.Path));
        var node = cluster.Nodes[0];
        await WaitForBackupsAsync(node, count: 1);
        await node.StopAsync();
        var before = BackupsIn(disk.Path);
        disk.Stall();
        try
        {
            node.Start();
            await node.WaitUntilReadyAsync();
            await AssertWarnsAndServesAsync(node, "does not answer");

            // Linux ends the process only after the stall, because a call on a frozen file system cannot be interrupted.
            node.Process.Send(UnixSignal.Terminate);
            await node.WaitForLogAsync("Stopped");
        }
        finally
        {
            disk.Resume();
        }

        Assert.Equal(0, (await node.Process.WaitForEndAsync()).ExitCode);
        Assert.Equal(before, BackupsIn(disk.Path));
    }

    private static string[] SettingsFor(string target) =>
        [$"backup.directory={target}", "backup.interval=1s", "backup.keep=1", "backup.changes=off", "warnings.low-disk-bytes=0B"];

    private static string[] BackupsIn(string target) => [.. Directory.GetFiles(target, "*.backup").Order(StringComparer.Ordinal)];

    private static async Task<string> StatusAsync(NodeUnderTest node, string property) =>
        (await node.Client.SendAsync(HttpMethod.Get, "/v1/warnings")).Json.TryGetProperty("backup", out var backup)
        && backup.TryGetProperty(property, out var value)
            ? value.GetString()!
            : "";

    private static async Task WaitForBackupsAsync(NodeUnderTest node, int count)
    {
        for (var i = 0; i < count; i++)
        {
            var last = await StatusAsync(node, "file");
            await Eventually.BecomesTrueAsync(async () => await StatusAsync(node, "file") != last, $"{node.Name} writes a backup");
        }
    }

    private static async Task<long> CountKeysAsync(string file)
    {
        await using var stream = File.OpenRead(file);
        using var reader = new BackupReader(stream, file);
        await reader.BeginAsync(CancellationToken.None);
        while (await reader.ReadAsync(CancellationToken.None) is not null)
        {
            // The reader counts the keys.
        }

        return reader.Keys;
    }

    private async Task AssertWarnsAndServesAsync(NodeUnderTest node, string problem)
    {
        await Eventually.BecomesTrueAsync(
            async () => (await StatusAsync(node, "problem")).Contains(problem, StringComparison.Ordinal)
                && (await node.WarningsAsync()).ContainsKey("backup_failing"),
            $"{node.Name} warns: {problem}");
        Assert.True((await node.Client.SetAsync("greeting", problem)).IsSuccess);
        Assert.Equal(problem, (await node.Client.GetAsync("greeting")).Text);
        await node.DoAsync("backup", directory.Sub("requested"));
    }
}
