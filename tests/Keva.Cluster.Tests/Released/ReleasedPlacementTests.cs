using System.Text.Json;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Released;

/// <summary>
/// Four nodes of 1.3.0 were killed at a low command version, while a replica of a space was on its way to the fourth node. That node was
/// paused, so that the move could not end. The last writes are in the journals only.
/// </summary>
public sealed class ReleasedPlacementTests(ITestOutputHelper output) : IDisposable
{
    private const string Release = "1.3.0";
    private const string Space = "s/";
    private const string RecordedName = "recorded.json";

    private readonly TemporaryDirectory data = new();

    public void Dispose() => data.Dispose();

    [Fact]
    public async Task A_cluster_finishes_the_move_of_a_replica_that_began_at_command_version_10()
    {
        var recorded = await UnpackAsync("replica-move-at-version-10.tar.br");
        await using var cluster = new ClusterUnderTest(output, size: 4, ElectionTimeouts.Quick, data.Sub);
        await StartWithoutReceiverAsync(cluster, recorded);

        await AssertMovedAsync(cluster, recorded);
    }

    [Fact]
    public async Task An_operator_finishes_a_removal_that_began_at_command_version_6()
    {
        var recorded = await UnpackAsync("removal-at-version-6.tar.br");
        await using var cluster = new ClusterUnderTest(output, size: 4, ElectionTimeouts.Quick, data.Sub);
        await StartWithoutReceiverAsync(cluster, recorded);
        var leaving = cluster[recorded.From];
        var others = cluster.AllBut(leaving);

        await Eventually.BecomesTrueAsync(
            async () => (await others[0].OperateAsync("cluster", "remove", leaving.Name)).ExitCode == 0 || !leaving.IsRunning,
            $"{leaving.Name} is removed",
            SpaceSteps.MaxWait,
            Eventually.ProgramPollInterval);

        await Eventually.BecomesTrueAsync(() => !leaving.IsRunning, "the removed node ends");
        await others.WaitForMembersAsync(others, voters: 3);
        await AssertMovedAsync(cluster, recorded);
    }

    private static Task StartWithoutReceiverAsync(ClusterUnderTest cluster, Recorded recorded)
    {
        var reader = cluster.AllBut(cluster[recorded.To], cluster[recorded.From])[0];
        return OneNodeMissing.StartAsync(
            cluster,
            cluster[recorded.To],
            () => ExpectedKey.AssertAllAsync(reader, recorded.Keys, key => OneNodeMissing.ReadAsync(reader, key)));
    }

    private static async Task AssertMovedAsync(ClusterUnderTest cluster, Recorded recorded)
    {
        var receiver = cluster[recorded.To];
        await receiver.WaitForWholeSpacesAsync();
        await receiver.WaitUntilOwnReplicasServeAsync();
        Assert.Equal(cluster.AllBut(cluster[recorded.From]).ToHashSet(), (await cluster.ReplicasOfAsync(Space)).ToHashSet());

        await receiver.WriteToAllAsync(["", Space]);
        foreach (var node in cluster.Running)
        {
            await ExpectedKey.AssertAllAsync(node, recorded.Keys, key => node.Client.GetAsync(key));
        }

        var overwritten = recorded.Keys.Where(key => key.Key.StartsWith(Space, StringComparison.Ordinal)).MaxBy(key => key.Revision)!;
        Assert.True((await receiver.Client.SetAsync(overwritten.Key, "new")).Revision > overwritten.Revision);
    }

    private async Task<Recorded> UnpackAsync(string file)
    {
        await DataArchive.UnpackAsync(Releases.PathOf(Release, file), data.Path);
        return JsonSerializer.Deserialize<Recorded>(await File.ReadAllTextAsync(data.Sub(RecordedName)))!;
    }

    /// <param name="Keys">Every key that was ever written, as it was in the end.</param>
    /// <param name="From">The node that gives up its replica.</param>
    /// <param name="To">The node that gets the replica.</param>
    private sealed record Recorded(IReadOnlyList<ExpectedKey> Keys, string From, string To);
}
