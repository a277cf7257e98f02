using System.Text;
using System.Text.Json;
using Keva.Cluster.Tests.Harness;
using Xunit.Abstractions;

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
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 4, ElectionTimeouts.Quick, data.Sub);

        await AssertMovedAsync(cluster, recorded);
    }

    [Fact]
    public async Task An_operator_finishes_a_removal_that_began_at_command_version_6()
    {
        var recorded = await UnpackAsync("removal-at-version-6.tar.br");
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 4, ElectionTimeouts.Quick, data.Sub);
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

    [Theory]
    [InlineData("replica-move-at-version-10.tar.br", 10)]
    [InlineData("removal-at-version-6.tar.br", 6)]
    public async Task Record(string file, int version)
    {
        if (Releases.Written is null)
        {
            return;
        }

        await using var cluster = await ClusterUnderTest.StartAsync(
            output, size: 4, [FormattableString.Invariant($"cluster.command-version={version}"), "journal.checkpoint-interval=1h"]);
        await cluster.CreateSpacesAsync(Space);
        await cluster.Nodes[0].WaitForWholeSpacesAsync();
        var replicas = await cluster.ReplicasOfAsync(Space);
        var (node, from, to) = (replicas[0], replicas[2], cluster.AllBut(replicas).Single());
        await cluster.MakeLeaderAsync(node);
        var keys = new Dictionary<string, ExpectedKey>(StringComparer.Ordinal);
        await WriteAsync(0, 100);
        await node.DoAsync("backup", Path.Combine(cluster.DirectoryPath, "checkpoints.backup"));
        await WriteAsync(80, 150);

        to.Pause();
        string[] order = version == 6 ? ["cluster", "remove", from.Name] : ["space", "move", Space, "--from", from.Name, "--to", to.Name];
        await using var command = KevaProcess.Start([.. order, "--address", node.Url]);
        await Eventually.BecomesTrueAsync(
            async () => (await node.SpacesAsync())[0].TryGetProperty("moving_to", out _), "the replica moves");
        await WriteAsync(140, 160);
        output.WriteLine((await node.SpacesAsync())[0].ToString());
        var view = (await node.Client.SendAsync(HttpMethod.Get, "/v1/cluster")).Json;
        output.WriteLine(view.GetProperty("health").ToString());
        Assert.Equal(version, view.GetProperty("command_version").GetInt32());
        Assert.True((await node.SpacesAsync())[0].TryGetProperty("moving_to", out _));
        Assert.False(command.HasExited, command.Errors);
        await Task.WhenAll(cluster.Nodes.Select(each => each.KillAsync()));

        var list = Path.Combine(cluster.DirectoryPath, RecordedName);
        await File.WriteAllTextAsync(list, JsonSerializer.Serialize(new Recorded([.. keys.Values], from.Name, to.Name)));
        await DataArchive.PackAsync(Path.Combine(Releases.Written, file), cluster.Nodes, [list]);

        async Task WriteAsync(int first, int end)
        {
            foreach (var prefix in new[] { "", Space })
            {
                for (var number = first; number < end; number++)
                {
                    var key = FormattableString.Invariant($"{prefix}k{number}");
                    var value = number % 7 == 0 && keys.ContainsKey(key) ? null : Encoding.UTF8.GetBytes($"{key} of {first}");
                    var answer = value is null ? await node.Client.DeleteAsync(key) : await node.Client.SetAsync(key, value);
                    Assert.True(answer.IsSuccess, answer.ToString());
                    keys[key] = new ExpectedKey(key, value, answer.Revision);
                }
            }
        }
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
