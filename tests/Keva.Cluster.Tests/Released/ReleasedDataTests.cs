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
        await using var cluster = new ClusterUnderTest(output, directoryOf: data.Sub, settings: ElectionTimeouts.Quick);
        var keys = groups.SelectMany(group => group.Keys).Append(new ExpectedKey(ReleasedData.DeletedSpace + "key", null, 0)).ToList();

        // The first node has written the backup, so only the other two have the last writes in their journals.
        await OneNodeMissing.StartAsync(cluster, cluster.Nodes[0], () => AssertAllIsThereAsync(cluster, groups, keys));
        await AssertAllIsThereAsync(cluster, groups, keys);
        Assert.Equal(
            groups.Select(group => group.Prefix).Where(prefix => prefix.Length > 0).Order(StringComparer.Ordinal),
            await SpacesOfAsync(cluster.Nodes[0]));

        // With one Raft group, revisions rise by one. With several, all groups share one order, which continues above all of them.
        var last = keys.Max(key => key.Revision);
        foreach (var group in groups)
        {
            var key = group.Prefix + "written by today's program";
            byte[] value = [1, 2, 3];
            var written = new ExpectedKey(key, value, (await cluster.Nodes[0].Client.SetAsync(key, value)).Revision);
            Assert.InRange(written.Revision, last + 1, groups.Count == 1 ? last + 1 : long.MaxValue);
            last = written.Revision;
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

    private static async Task<IEnumerable<string?>> SpacesOfAsync(NodeUnderTest node) =>
        (await node.Client.SendAsync(HttpMethod.Get, "/v1/spaces")).Json.GetProperty("spaces").EnumerateArray()
            .Select(space => space.GetProperty("prefix").GetString())
            .Order(StringComparer.Ordinal);

    private static Task AssertAllIsThereAsync(ClusterUnderTest cluster, IReadOnlyList<ReleasedGroup> groups, List<ExpectedKey> keys) =>
        Task.WhenAll(cluster.Running.Select(async node =>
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
