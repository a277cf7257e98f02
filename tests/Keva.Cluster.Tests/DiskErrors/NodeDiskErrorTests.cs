using System.Net;
using System.Security.Cryptography;
using Keva.Cluster.Tests.Backups;
using Keva.Cluster.Tests.Capacity;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;
using static Keva.Cluster.Tests.DiskErrors.DiskSteps;

namespace Keva.Cluster.Tests.DiskErrors;

/// <summary>A node whose disk fails once ends with a clear error or goes on, and keeps all that it has acknowledged.</summary>
public abstract class NodeDiskErrorTests(ITestOutputHelper output, bool isWhole) : IDisposable
{
    private static readonly string[] ShortLog = ["raft.retained-log-entries=0", "journal.checkpoint-interval=100ms"];

    private readonly DiskSweep sweep = new(output, isWhole);
    private readonly TemporaryDirectory originals = new();

    public void Dispose()
    {
        originals.Dispose();
        GC.SuppressFinalize(this);
    }

    [FactIfProgram(DiskSweep.Compiler)]
    public Task A_new_node_starts_again_after_an_error_in_its_first_run() =>
        sweep.RunAsync("/", "/node/node.json.new", disk => StartAndWriteAsync(disk, earlier: []));

    [FactIfProgram(DiskSweep.Compiler)]
    public async Task A_killed_node_keeps_its_keys_after_an_error_in_its_next_run()
    {
        await using var original = NodeIn(originals.Path);
        await original.StartReadyAsync();
        await original.WriteAsync(KeysOf("old"));
        await original.KillAsync();

        await sweep.RunAsync("/", "/node/journal.db-wal", disk =>
        {
            disk.Copy(original.DataDirectory, "node");
            return StartAndWriteAsync(disk, KeysOf("old"));
        });
    }

    [FactIfProgram(DiskSweep.Compiler)]
    [Trait(Builds.Name, Builds.Both)]
    public async Task A_disk_error_during_a_checkpoint_loses_no_keys_although_the_log_is_trimmed()
    {
        await using var original = NodeIn(originals.Path, settings: ShortLog);
        await original.StartReadyAsync();
        await original.WriteAsync(KeysOf("old"));
        await WaitForCheckpointAsync(original);
        await original.StopAsync();

        await sweep.RunAsync("/node/checkpoint", "/node/checkpoint.db-wal", async disk =>
        {
            await using var node = NodeIn(disk.Copy(original.DataDirectory, "node"), settings: ShortLog);
            var keys = KeysOf("old").ToList();
            await node.RunOnAsync(disk, async () =>
            {
                await WriteNewKeysAsync(node, keys);
                await WaitForCheckpointAsync(node);
            });
            await node.AssertStartsWithAsync(keys);
        });
    }

    [FactIfProgram(DiskSweep.Compiler)]
    public async Task A_node_catches_up_after_an_error_in_a_received_snapshot()
    {
        string[] settings = [.. ShortLog, "membership.voters=1"];
        await using var ahead = NodeIn(originals.Sub("ahead"), "host1", settings);
        await using var behind = NodeIn(originals.Sub("behind"), "host2", settings);
        await ahead.StartReadyAsync();
        await ahead.WriteAsync(KeysOf("old"));
        behind.Seeds = [ahead.PeerAddress];
        await behind.AssertStartsWithAsync(KeysOf("old"));
        await behind.StopAsync();
        await ahead.WriteAsync(KeysOf("new"));
        await BulkLoad.RunAsync([ahead.UserPort], connections: 1, count: 350, "x"u8.ToArray());
        await ahead.WaitUntilLogIsTrimmedPastAsync(behind);
        await ahead.StopAsync();

        await sweep.RunAsync("/node/", "/node/checkpoint.incoming.db", async disk =>
        {
            await using var leader = NodeIn(disk.Copy(ahead.DataDirectory, "leader"), ahead.Name, "membership.voters=1");
            await using var node = NodeIn(disk.Copy(behind.DataDirectory, "node"), behind.Name, "membership.voters=1");
            await leader.StartReadyAsync();
            node.Seeds = [leader.PeerAddress];
            await node.RunOnAsync(disk, () => node.WaitUnlessEndedAsync(
                async () => (await node.Client.GetStaleAsync("new1")).Status == HttpStatusCode.OK, "has the snapshot"));
            await node.AssertStartsWithAsync([.. KeysOf("old"), .. KeysOf("new")]);
        });
    }

    [FactIfProgram(DiskSweep.Compiler)]
    public Task An_error_in_the_backup_directory_gives_no_wrong_state() => sweep.RunAsync("/backups/", ".changes.new", async disk =>
    {
        var backups = Directory.CreateDirectory(disk.PathOf("backups")).FullName;
        await using var node = NodeIn(disk.PathOf("node"), settings: [.. ChangeSteps.SettingsFor(backups), "backup.interval=4s"]);
        var keys = new List<string>();
        await node.RunOnAsync(disk, async () =>
        {
            // A failure ends the chain, and a later backup must begin a chain that has the next write.
            do
            {
                await node.WaitUntilChangesAreSavedAsync();
                keys.Add($"key{keys.Count}");
                await node.Client.SetAsync(keys[^1], "x");
                await node.WaitUntilEarlierWritesAreSavedAsync();
            }
            while (keys.Count < 2 || Directory.GetFiles(backups, "*.changes").Length == 0);
        });

        var latest = await ChangeSteps.BuildAsync(backups, "latest", disk.PathOf("built"));
        Assert.Equal(keys.Order(StringComparer.Ordinal), latest.Keys.Keys.Where(key => key != "probe"));
    });

    [FactIfProgram(DiskSweep.Compiler)]
    public async Task A_node_keeps_each_gossip_key_that_it_has_confirmed()
    {
        var keys = Enumerable.Range(0, 3).Select(_ => Convert.ToBase64String(RandomNumberGenerator.GetBytes(32))).ToArray();
        var encryption = $"gossip.encrypt-key={keys[0]}";
        await using var original = NodeIn(originals.Path, settings: encryption);
        await original.StartReadyAsync();
        await original.DoAsync("keys", "-install", keys[1]);
        await original.StopAsync();

        await sweep.RunAsync("/node/keyring", "/node/keyring.json.new", async disk =>
        {
            await using var node = NodeIn(disk.Copy(original.DataDirectory, "node"), settings: encryption);
            var isConfirmed = false;
            await node.RunOnAsync(disk, async () => isConfirmed = (await node.OperateAsync("keys", "-install", keys[2])).ExitCode == 0);
            await node.StartReadyAsync();
            var listed = await node.DoAsync("keys", "-list");
            Assert.True(isConfirmed || disk.HasFailed, node.Log);
            Assert.All(isConfirmed ? keys : keys[..2], key => Assert.Contains(key, listed, StringComparison.Ordinal));
        });
    }

    [FactIfProgram(DiskSweep.Compiler)]
    public async Task A_node_warns_if_it_cannot_record_a_token_revocation()
    {
        var adminFile = originals.Sub("admin.token");
        await using var original = NodeIn(originals.Sub("node"));
        await original.StartReadyAsync();
        await original.DoAsync(
            "token", "create", "admin", "--allow", "admin", "--bootstrap", "--working-directory", original.DataDirectory,
            "--output", adminFile);
        var token = (await original.DoAsync("token", "create", "app", "--allow", "read:*", "--token-file", adminFile)).Trim();
        await original.StopAsync();

        await sweep.RunAsync("/node/tokens", "/node/tokens-asked.new", async disk =>
        {
            await using var node = NodeIn(disk.Copy(original.DataDirectory, "node"));
            node.Client.Token = (await File.ReadAllTextAsync(adminFile)).Trim();
            var isRevoked = false;
            await node.RunOnAsync(disk, async () =>
            {
                isRevoked = (await node.OperateAsync("token", "revoke", "app", "--token-file", adminFile)).ExitCode == 0;
                if (isRevoked && new FileInfo(disk.PathOf("node/tokens-asked")).Length == 0)
                {
                    await node.WaitForLogAsync("tokens-asked");
                }
            });
            Assert.Matches("^[0-9]*$", await File.ReadAllTextAsync(disk.PathOf("node/tokens-asked")));
            await node.StartReadyAsync();
            node.Client.Token = isRevoked ? token : null;
            Assert.Equal(HttpStatusCode.Unauthorized, (await node.Client.GetAsync("any")).Status);
        });
    }

    private static async Task StartAndWriteAsync(FailingDisk disk, string[] earlier)
    {
        await using var node = NodeIn(disk.PathOf("node"));
        var keys = earlier.ToList();
        var result = await node.RunOnAsync(disk, () => WriteNewKeysAsync(node, keys));
        if (disk.Fault is (DiskCall.Sync, "/node/journal.db-wal", 1, DiskFault.InputOutput))
        {
            Assert.Equal(1, result.ExitCode);
        }

        await node.AssertStartsWithAsync(keys);
    }

    private static async Task WriteNewKeysAsync(NodeUnderTest node, List<string> acknowledged)
    {
        foreach (var key in KeysOf("new"))
        {
            if (await node.TryWriteAsync(key))
            {
                acknowledged.Add(key);
            }
        }
    }

    private static Task WaitForCheckpointAsync(NodeUnderTest node) => node.WaitUnlessEndedAsync(
        async () => (await node.Client.SendAsync(HttpMethod.Get, "/metrics")).Text
            .Contains("\nkeva_disk_checkpoint_lag_entries 0\n", StringComparison.Ordinal),
        "has all entries in its checkpoint");

    public sealed class Sample(ITestOutputHelper output) : NodeDiskErrorTests(output, isWhole: false);

    [Trait(Tier.Name, Tier.Search)]
    public sealed class Whole(ITestOutputHelper output) : NodeDiskErrorTests(output, isWhole: true);
}
