using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Keva.Cluster.Tests.Harness;
using Xunit.Abstractions;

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
        using var shown = JsonDocument.Parse((await RunAsync(node, "cluster", "status", "--format", "json")).Output);
        var lost = shown.RootElement.GetProperty("cluster_id").GetString();
        await node.KillAsync();
        node.Wipe();

        node.Start(settings);
        await node.WaitForLogAsync($"recover={lost}");
        await node.DoAsync("cluster", "await-stop", "--working-directory", node.DataDirectory);
        Assert.NotEqual(0, (await node.OperateAsync("cluster", "await-stop", "--working-directory", files.Path)).ExitCode);
        await File.AppendAllTextAsync(desired, $"\nrecover = '{lost}'");

        Assert.Equal("1", (await SucceedAsync(node, "kv", "get", "a")).Trim());
        Assert.Equal(0, (await node.StopAsync()).ExitCode);

        // Without a desired state, the node forms an empty cluster, as it always has.
        node.Wipe();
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
