using System.Globalization;
using Keva.Cli.Commands.Cluster;
using Keva.Client;
using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Order;
using Keva.Store.Commands;

namespace Keva.Cluster.Tests.Members;

/// <summary>A new or restored cluster has every feature, unless the operator chooses a lower command version.</summary>
public sealed class NewClusterTests(ITestOutputHelper output)
{
    [Fact]
    public async Task A_new_cluster_counts_and_watches_all_keys_of_all_groups_while_a_node_is_down()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: ElectionTimeouts.Quick);
        var node = cluster.Nodes[0];
        await cluster.CreateSpacesAsync("s/");
        await node.KillAndDetectAsync(cluster.Nodes[2]);
        await node.WriteToAllAsync(["", "s/"]);
        await using var watcher = await RawHttpWatcher.FromNowAsync([node], "");
        await using var keva = new KevaClient(node.Url);

        Assert.Equal((1, 1), (await keva.IncrementAsync("n"), await keva.IncrementAsync("s/n")));

        await Eventually.BecomesTrueAsync(
            () => watcher.Received.Count(change => change.Key is "n" or "s/n") == 2, "the watch has both increments");
        Assert.Equal(CommandVersions.Latest, await VersionAsync(node));
    }

    [Fact]
    public async Task Nodes_with_a_seed_list_form_their_cluster_at_the_latest_version()
    {
        await using var cluster = new ClusterUnderTest(output, size: 0, ["membership.bootstrap-expect=2"]);
        var (first, second) = (cluster.Add("host1"), cluster.Add("host2"));
        first.Seeds = second.Seeds = [first.PeerAddress, second.PeerAddress];
        cluster.StartAll();
        await cluster.WaitUntilReadyAsync();

        Assert.Equal(CommandVersions.Latest, await VersionAsync(second));
    }

    [Fact]
    public async Task A_cluster_keeps_the_lowest_command_version_of_its_founders_until_it_is_upgraded()
    {
        await using var cluster = new ClusterUnderTest(output, size: 2, ElectionTimeouts.Quick);
        var (first, second) = (cluster.Nodes[0], cluster.Nodes[1]);
        first.Start();
        second.Start("cluster.command-version=9");
        await cluster.WaitUntilReadyAsync();
        await second.KillAsync();
        second.Start();
        await second.WaitUntilReadyAsync();
        await first.WaitUntilMembersServeAsync();

        Assert.Equal((9, 9), (await VersionAsync(first), await VersionAsync(second)));
        await Eventually.BecomesTrueAsync(
            async () => (await StatusAsync(first)).Contains("It adds: spread keys;", StringComparison.Ordinal),
            "status names the first missing feature",
            pause: Eventually.ProgramPollInterval);

        await first.DoAsync("cluster", "upgrade");

        Assert.Equal((CommandVersions.Latest, CommandVersions.Latest), (await VersionAsync(first), await VersionAsync(second)));
        Assert.DoesNotContain("cluster upgrade", await StatusAsync(first), StringComparison.Ordinal);
    }

    [Fact]
    public void The_advice_names_a_feature_for_each_command_version()
    {
        Assert.Null(UpgradeAdvice.For(CommandVersions.Latest));
        Assert.Distinct(Enumerable.Sequence(CommandVersions.Automatic, CommandVersions.Latest, step: 1).Select(UpgradeAdvice.For));
    }

    [Theory]
    [InlineData(null)]
    [InlineData(6)]
    public async Task A_restored_cluster_has_the_latest_version_unless_an_option_chooses_another(int? chosen)
    {
        using var directory = new TemporaryDirectory();
        await BackUpSpaceAsync(directory, NotUpgraded.Setting);

        var restore = await RestoreAsync(directory, chosen?.ToString(CultureInfo.InvariantCulture));

        Assert.True(restore.ExitCode == 0, restore.Errors);
        await using var restored = await ClusterUnderTest.StartAsync(output, size: 1, directoryOf: _ => directory.Sub("restored"));
        await using var keva = new KevaClient(restored.Nodes[0].Url);
        Assert.Equal(7, (await keva.GetJsonAsync<int>("s/key"))!.Value);
        Assert.Equal(chosen ?? CommandVersions.Latest, await VersionAsync(restored.Nodes[0]));
    }

    [Fact]
    public async Task A_restore_refuses_a_version_that_is_unknown_or_too_low_for_the_backup()
    {
        using var directory = new TemporaryDirectory();
        await BackUpSpaceAsync(directory);

        foreach (var (version, reason) in new[] { ("5", "from 6"), ("999", "from 6"), ("new", "from 6"), ("11", "version 12") })
        {
            var refused = await RestoreAsync(directory, version);
            Assert.NotEqual(0, refused.ExitCode);
            Assert.Contains(reason, refused.Errors, StringComparison.Ordinal);
            Assert.False(Directory.Exists(directory.Sub("restored")));
        }
    }

    private static Task<ProgramResult> RestoreAsync(TemporaryDirectory directory, string? version)
    {
        string[] option = version is null ? [] : ["--command-version", version];
        return KevaProcess.RunAsync(
            ["restore", directory.Sub("backup"), "--working-directory", directory.Sub("restored"), "--node-identity", "host1", .. option]);
    }

    private static async Task<string> StatusAsync(NodeUnderTest node) =>
        (await node.OperateAsync("cluster", "status", "--format", "json")).Output;

    private static async Task<int> VersionAsync(NodeUnderTest node)
    {
        // After a linearizable read, the node knows the committed configuration.
        await node.Client.GetAsync("any");
        return (await node.Client.SendAsync(HttpMethod.Get, "/v1/cluster")).Json.GetProperty("command_version").GetInt32();
    }

    private async Task BackUpSpaceAsync(TemporaryDirectory directory, params string[] settings)
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, settings);
        await cluster.CreateSpacesAsync("s/");
        Assert.True((await cluster.Nodes[0].Client.SetAsync("s/key", "7")).IsSuccess);
        await cluster.Nodes[0].DoAsync("backup", directory.Sub("backup"));
    }
}
