using System.Security.Cryptography.X509Certificates;
using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Repairs;
using Keva.Tests;
using static Keva.Cluster.Tests.DiskErrors.DiskSteps;

namespace Keva.Cluster.Tests.DiskErrors;

/// <summary>A command whose disk fails once does all its work, or ends with a clear error and leaves the earlier data whole.</summary>
public abstract class CommandDiskErrorTests(ITestOutputHelper output, bool isWhole) : IDisposable
{
    private static readonly string[] Keys = [.. KeysOf("main"), .. KeysOf(Space)];

    private readonly ITestOutputHelper output = output;
    private readonly DiskSweep sweep = new(output, isWhole);
    private readonly TemporaryDirectory originals = new();

    public void Dispose()
    {
        originals.Dispose();
        GC.SuppressFinalize(this);
    }

    [FactIfProgram(DiskSweep.Compiler)]
    public async Task A_disk_error_never_leaves_a_partial_file_in_place_of_the_old_backup()
    {
        var older = originals.Sub("older");
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        await FillAsync(cluster);
        var node = cluster.Nodes[0];
        await node.DoAsync("backup", older);

        // The command also syncs after each mebibyte.
        await node.WriteAsync(Enumerable.Range(0, 60).Select(BulkLoad.KeyOf));
        await node.StopAsync();
        await sweep.RunAsync("/", "/nightly.new", async disk =>
        {
            // A node sends only one backup at a time.
            await using var sender = NodeIn(disk.Copy(node.DataDirectory, "node"));
            await sender.AssertStartsWithAsync(Keys);
            await BackUpAsync(disk, "--address", sender.Url);
        });
        await sweep.RunAsync("/nightly", "/nightly.new", disk =>
            BackUpAsync(disk, "--working-directory", disk.Copy(node.DataDirectory, "node")));

        async Task BackUpAsync(FailingDisk disk, params string[] source)
        {
            var backup = disk.PathOf("nightly");
            File.Copy(older, backup);
            var result = await disk.RunAsync(["backup", backup, .. source]);
            await AssertSucceedsAsync("backup", "check", backup);
            Assert.Equal(disk.HasFailed, result.ExitCode != 0);
            Assert.Equal(!disk.HasFailed || disk.Fault?.File == "/", new FileInfo(backup).Length > new FileInfo(older).Length);
            Assert.False(File.Exists(backup + ".new"));
        }
    }

    [FactIfProgram(DiskSweep.Compiler)]
    public async Task A_backup_to_redirected_standard_output_reports_disk_errors()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        await FillAsync(cluster);
        await cluster.Nodes[0].DoAsync("backup", "/dev/null");
        await cluster.Nodes[0].StopAsync();

        await sweep.RunAsync("/", "/nightly", async disk =>
        {
            await using var sender = NodeIn(disk.Copy(cluster.Nodes[0].DataDirectory, "node"));
            await sender.AssertStartsWithAsync(Keys);
            var command = $"keva backup - --address {sender.Url} > nightly";
            var result = await BashCommand.RunAsync(command, disk.PathOf(""), disk.Environment);
            Assert.Equal(disk.HasFailed ? 1 : 0, result.ExitCode);
            Assert.Equal(disk.HasFailed, result.Errors.Contains("output", StringComparison.Ordinal));
        });
    }

    [FactIfProgram(DiskSweep.Compiler)]
    public async Task After_a_disk_error_a_restore_is_either_complete_or_can_be_repeated()
    {
        var backup = originals.Sub("backup");
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        await FillAsync(cluster);
        await cluster.Nodes[0].DoAsync("backup", backup);

        await sweep.RunAsync("/", "/node/checkpoint.incoming.db", async disk =>
        {
            await using var node = NodeIn(disk.PathOf("node"));
            string[] restore = ["restore", backup, "--working-directory", node.DataDirectory, "--node-identity", node.Name];
            if ((await disk.RunAsync(restore)).ExitCode == 0)
            {
                await node.AssertStartsWithAsync(Keys);
            }
            else
            {
                await AssertSucceedsAsync(restore);
            }
        });
    }

    [FactIfProgram(DiskSweep.Compiler)]
    public async Task A_repeated_repair_keeps_all_keys_after_an_error_in_a_survivors_directory()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 3);
        await FillAsync(cluster);
        await Task.WhenAll(cluster.Nodes.Select(node => node.AssertHasAsync(Keys)));
        await Task.WhenAll(cluster.Nodes.Select(node => node.KillAsync()));
        var original = cluster.Nodes[0];

        await sweep.RunAsync("/", "/node/checkpoint.incoming.db", async disk =>
        {
            await using var node = NodeIn(disk.Copy(original.DataDirectory, "node"));
            string[] repair = ["cluster", "repair", "--yes", "--working-directory", node.DataDirectory, "--address", node.Url];
            var result = await KevaProcess.RunAsync(repair, environment: disk.Environment);

            // The command also exits with 1 after a good step, because the operator must start the node next.
            disk.Finish(result.Output.Contains("is now the cluster", StringComparison.Ordinal) ? result with { ExitCode = 0 } : result);
            await new[] { node }.RepairAsync();
            await node.AssertHasAsync(Keys);
        });
    }

    [FactIfProgram(DiskSweep.Compiler)]
    public async Task A_survivor_keeps_a_backup_of_its_keys_if_a_disk_error_interrupts_rejoining()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        await FillAsync(cluster);
        await cluster.Nodes[0].KillAsync();

        await sweep.RunAsync("/", "/node/node.json.new", async disk =>
        {
            const string recovered = "00000000000000a1";
            var directory = disk.Copy(cluster.Nodes[0].DataDirectory, "node");
            string[] adopt = ["cluster", "recover", "--yes", "--working-directory", directory, "--into", recovered];
            if ((await disk.RunAsync(adopt)).ExitCode != 0)
            {
                await KevaProcess.RunAsync(adopt);
            }

            Assert.Contains(recovered, await File.ReadAllTextAsync(Path.Combine(directory, "node.json")), StringComparison.Ordinal);
            var backup = Assert.Single(Directory.GetFiles(directory, "*.backup"));
            await AssertSucceedsAsync("backup", "check", backup);
            var content = await File.ReadAllTextAsync(backup);
            Assert.All(Keys, key => Assert.Contains(key, content, StringComparison.Ordinal));
        });
    }

    [FactIfProgram(DiskSweep.Compiler)]
    public Task Cert_create_can_be_repeated_after_a_disk_error() => sweep.RunAsync("/", "/certs/ca.pem.new", async disk =>
    {
        string[] create = ["cert", "create", disk.PathOf("certs"), "host1"];
        Assert.Equal((await disk.RunAsync(create)).ExitCode != 0, disk.HasFailed);
        await AssertSucceedsAsync(create);
        AssertKeyMatchesCertificate(disk.PathOf("certs/ca"));
    });

    [FactIfProgram(DiskSweep.Compiler)]
    public async Task A_renewal_leaves_a_key_that_matches_its_certificate()
    {
        await AssertSucceedsAsync("cert", "create", originals.Path, "host1");

        await sweep.RunAsync("/", "/certs/host1.pem.new", async disk =>
        {
            var result = await disk.RunAsync("cert", "create", disk.Copy(originals.Path, "certs"), "host1");
            Assert.Equal(disk.HasFailed, result.ExitCode != 0);
            AssertKeyMatchesCertificate(disk.PathOf("certs/host1"));
        });
    }

    [FactIfProgram(DiskSweep.Compiler)]
    public async Task A_new_token_reaches_its_file_or_the_standard_output()
    {
        var adminFile = originals.Sub("admin.token");
        await using var node = NodeIn(originals.Sub("node"));
        await node.StartReadyAsync();
        await node.DoAsync(
            "token", "create", "admin", "--allow", "admin", "--bootstrap", "--working-directory", node.DataDirectory,
            "--output", adminFile);

        await sweep.RunAsync("/", "/token", async disk =>
        {
            var file = disk.PathOf("token");
            var result = await disk.RunAsync(
                "token", "create", $"t{Guid.NewGuid():n}", "--allow", "read:*", "--output", file,
                "--address", node.Url, "--token-file", adminFile);
            Assert.Equal(disk.HasFailed, result.ExitCode != 0);
            Assert.Equal(disk.HasFailed, !File.Exists(file));
            var token = disk.HasFailed ? result.Output : await File.ReadAllTextAsync(file);
            using var client = new NodeClient(node.Url) { Token = token.Trim() };
            Assert.True((await client.GetAsync("any")).IsSuccess);
        });
    }

    private static void AssertKeyMatchesCertificate(string name)
    {
        using var pair = X509Certificate2.CreateFromPemFile(name + ".pem", name + ".key");
        Assert.True(pair.HasPrivateKey);
    }

    private static async Task FillAsync(ClusterUnderTest cluster)
    {
        await cluster.CreateSpacesAsync(Space);
        await cluster.Nodes[0].WriteAsync(Keys);
    }

    public sealed class Sample(ITestOutputHelper output) : CommandDiskErrorTests(output, isWhole: false);

    [Trait(Tier.Name, Tier.Search)]
    public sealed class Whole(ITestOutputHelper output) : CommandDiskErrorTests(output, isWhole: true);
}
