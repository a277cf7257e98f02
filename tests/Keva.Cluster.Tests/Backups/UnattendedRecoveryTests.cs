using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Backups;

/// <summary>The files, tokens and restarts that the simulator's stories of recoveries leave out.</summary>
public sealed class UnattendedRecoveryTests(ITestOutputHelper output) : IDisposable
{
    private const string Token = "keva_of-the-test";

    private readonly TemporaryDirectory files = new();

    private static string FirstTokens =>
        $"security.first-tokens=admin={Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(Token)))}";

    public void Dispose() => files.Dispose();

    [FactOnLinux]
    public async Task A_founder_waits_beside_its_backups_and_restores_them_when_its_file_says_so()
    {
        await using var cluster = new ClusterUnderTest(output, size: 1);
        var node = cluster.Add("db1", cluster.Nodes[0]);
        var desired = files.Sub("desired.toml");
        string[] settings =
            [FirstTokens, "membership.founders=db1", $"membership.desired-state={desired}", $"backup.directory={files.Path}"];
        await File.WriteAllTextAsync(desired, "members = 1");
        node.Start(settings);
        await SucceedAsync(node, "kv", "set", "a", "1");
        await SucceedAsync(node, "backup", files.Sub("own.backup"));
        var lost = await ClusterIdAsync(node);
        await node.KillAsync();
        node.Wipe();

        node.Start(settings);
        await node.WaitForLogAsync($"recover={lost}");
        await node.DoAsync("cluster", "await-stop", "--working-directory", node.DataDirectory);
        Assert.NotEqual(0, (await node.OperateAsync("cluster", "await-stop", "--working-directory", files.Path)).ExitCode);
        await File.AppendAllTextAsync(desired, $"\nrecover = '{lost}'");

        Assert.Equal("1", (await SucceedAsync(node, "kv", "get", "a")).Trim());
        Assert.Equal(0, (await node.StopAsync()).ExitCode);

        // Without a desired state, the node waits, too.
        node.Wipe();
        node.Start(settings[1], settings[3]);
        await node.WaitUntilNotReadyAsync("keva restore");
        await node.StopAsync();
        node.HasNewClusterOption = true;
        node.Start(settings[1], settings[3]);
        await node.WaitForLogAsync("former_backups");
    }

    [FactOnLinux]
    public async Task A_repair_by_hand_ignores_empty_replacements_and_they_join_afterwards()
    {
        await using var cluster = new ClusterUnderTest(output, settings: [FirstTokens, .. ElectionTimeouts.Quick]);
        var (survivor, wiped) = (cluster.Nodes[0], cluster.Nodes[1..]);
        cluster.StartAll();
        await SucceedAsync(survivor, "kv", "set", "a", "1");
        await Task.WhenAll(wiped.Select(node => node.KillAsync()));
        await survivor.WaitUntilNotReadyAsync("leader");
        Array.ForEach(wiped, node => node.Wipe());
        Array.ForEach(wiped, node => node.Start());
        await Task.WhenAll(wiped.Select(node => node.WaitUntilNotReadyAsync("until the leader adds it")));
        await survivor.StopAsync();

        var repair = await RunAsync(wiped[0], "cluster", "repair", "--working-directory", survivor.DataDirectory, "--yes");

        Assert.Contains("is now the cluster", repair.Output, StringComparison.Ordinal);
        survivor.Start();
        Assert.All(await Task.WhenAll(wiped.Select(node => SucceedAsync(node, "kv", "get", "a"))), text => Assert.Equal("1", text.Trim()));
    }

    [FactOnLinux]
    public async Task An_empty_node_takes_the_main_group_and_a_space_from_its_backup_if_the_survivor_is_stale()
    {
        await using var cluster = new ClusterUnderTest(output, size: 1, settings: ElectionTimeouts.Quick);
        var nodes = AddPods(cluster);
        Array.ForEach(nodes, StartPod);
        await SucceedAsync(nodes[0], "space", "create", "s/");
        await SucceedAsync(nodes[2], "kv", "set", "s/a", "old");
        var lost = await ClusterIdAsync(nodes[0]);
        await nodes[2].StopAsync();
        await SucceedAsync(nodes[0], "kv", "set", "s/a", "new");
        await SucceedAsync(nodes[0], "kv", "set", "a", "new");
        await SucceedAsync(nodes[0], "backup", Path.Combine(BackupsOf(nodes[0]), "own.backup"));

        await LoseAndRecoverAsync(nodes[..2], lost);
        StartPod(nodes[2]);

        await nodes[0].WaitForLogAsync("The recovery takes the space 's/' from the backups of db1");
        Assert.Equal("new", (await SucceedAsync(nodes[2], "kv", "get", "s/a")).Trim());
        Assert.Equal("new", (await SucceedAsync(nodes[2], "kv", "get", "a")).Trim());
    }

    private NodeUnderTest[] AddPods(ClusterUnderTest cluster)
    {
        File.WriteAllText(files.Sub("desired.toml"), "members = 3");
        NodeUnderTest[] nodes = [cluster.Add("db1"), cluster.Add("db2"), cluster.Add("db3")];
        Array.ForEach(nodes, node => node.Seeds = [.. nodes.Select(seed => seed.PeerAddress)]);
        return nodes;
    }

    private string BackupsOf(NodeUnderTest node) => Directory.CreateDirectory(files.Sub(node.Name)).FullName;

    private void StartPod(NodeUnderTest node) => node.Start(
        FirstTokens,
        "membership.founders=db1,db2,db3",
        $"membership.desired-state={files.Sub("desired.toml")}",
        $"backup.directory={BackupsOf(node)}");

    private async Task LoseAndRecoverAsync(NodeUnderTest[] nodes, string lost)
    {
        await Task.WhenAll(nodes.Select(node => node.KillAsync()));
        Array.ForEach(nodes, node => node.Wipe());
        await File.AppendAllTextAsync(files.Sub("desired.toml"), $"\nrecover = '{lost}'");
        Array.ForEach(nodes, StartPod);
    }

    private static async Task<string> ClusterIdAsync(NodeUnderTest node)
    {
        using var shown = JsonDocument.Parse((await RunAsync(node, "cluster", "status", "--format", "json")).Output);
        return shown.RootElement.GetProperty("cluster_id").GetString()!;
    }

    private static Task<ProgramResult> RunAsync(NodeUnderTest node, params string[] command) =>
        KevaProcess.RunAsync([.. command, "--address", node.Url], environment: new Dictionary<string, string> { ["KEVA_TOKEN"] = Token });

    private static async Task<string> SucceedAsync(NodeUnderTest node, params string[] command)
    {
        ProgramResult result = null!;
        await Eventually.BecomesTrueAsync(
            async () => (result = await RunAsync(node, command)).ExitCode == 0,
            $"{node.Name} serves: {string.Join(' ', command)}",
            pause: Eventually.ProgramPollInterval);
        return result.Output;
    }
}
