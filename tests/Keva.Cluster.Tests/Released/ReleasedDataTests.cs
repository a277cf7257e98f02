using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Released;

/// <summary>The current build can still open the data that each release wrote.</summary>
public sealed class ReleasedDataTests(ITestOutputHelper output)
{
    /// <summary>All releases, and the one that is being made.</summary>
    public static TheoryData<string> All => [.. Releases.DirectoriesWithWritten.Select(directory => Path.GetFileName(directory)!)];

    [Theory]
    [MemberData(nameof(All))]
    public async Task A_cluster_opens_the_data_of_each_release_with_all_acknowledged_writes(string release)
    {
        var archive = await Releases.ArchiveAsync(release, ReleasedData.FileName, path => ReleasedData.CreateArchiveAsync(output, path));
        using var data = new TemporaryDirectory();
        var groups = await ReleasedData.UnpackAsync(archive, data.Path);
        await using var cluster = await ClusterUnderTest.StartAsync(output, directoryOf: data.Sub, settings: ElectionTimeouts.Quick);
        var keys = groups.SelectMany(group => group.Keys).Append(new ExpectedKey(ReleasedData.DeletedSpace + "key", null, 0)).ToList();
        await AssertAllIsThereAsync(cluster, groups, keys);

        // Each group continues its own revisions. So the spaces are still spaces.
        foreach (var group in groups)
        {
            var written = new ExpectedKey(group.Prefix + "written by today's program", [1, 2, 3], group.LastRevision + 1);
            Assert.Equal(written.Revision, (await cluster.Nodes[0].Client.SetAsync(written.Key, written.Value!)).Revision);
            keys.Add(written);
        }

        await Task.WhenAll(cluster.Nodes.Select(node => node.KillAsync()));
        cluster.StartAll();
        await cluster.WaitUntilReadyAsync();
        await AssertAllIsThereAsync(cluster, groups, keys);
    }

    [Fact]
    [Trait(Builds.Name, Builds.Both)]
    public async Task The_backup_of_each_release_is_restored_with_all_keys_and_their_revisions()
    {
        var restored = 0;
        foreach (var directory in Releases.Directories)
        {
            using var data = new TemporaryDirectory();
            var groups = await ReleasedData.UnpackAsync(Path.Combine(directory, ReleasedData.FileName), data.Path);
            if (!File.Exists(data.Sub(ReleasedData.BackupName)))
            {
                continue;
            }

            var restore = await KevaProcess.RunAsync(
                "restore", data.Sub(ReleasedData.BackupName), "--working-directory", data.Sub("restored"), "--node-identity", "host1");
            Assert.True(restore.ExitCode == 0, restore.Errors);
            await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, directoryOf: _ => data.Sub("restored"));
            await AssertAllIsThereAsync(cluster, groups, [.. groups.SelectMany(group => group.Keys)]);
            restored++;
        }

        Assert.True(restored > 0 || Releases.Written is not null, "no release has a backup");
    }

    private static Task AssertAllIsThereAsync(ClusterUnderTest cluster, IReadOnlyList<ReleasedGroup> groups, List<ExpectedKey> keys) =>
        Task.WhenAll(cluster.Nodes.Select(async node =>
        {
            // After these reads the node has all acknowledged writes, so the following reads can use its local state.
            foreach (var group in groups)
            {
                await Eventually.BecomesTrueAsync(
                    async () => (await node.Client.GetAsync(group.Keys[0].Key)).IsSuccess, $"{node.Name} serves '{group.Prefix}'");
            }

            await ExpectedKey.AssertAllAsync(node, keys, node.Client.GetStaleAsync);
        }));
}
