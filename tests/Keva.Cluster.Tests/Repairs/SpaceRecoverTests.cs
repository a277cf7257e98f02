using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Keva.Cluster.Tests.Harness;
using Keva.Node.Backups.Files;

namespace Keva.Cluster.Tests.Repairs;

/// <summary>
/// A cluster with spaces loses a majority of its nodes, and an operator brings it back with the commands of docs/operations/BACKUP.md. No
/// node has all keys, and the survivors have different parts of them.
/// </summary>
public sealed class SpaceRecoverTests(ITestOutputHelper output) : IDisposable
{
    private const int WritesBeforePause = 20;

    private static readonly string[] Spaces = ["a/", "b/", "c/"];

    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task Recovery_keeps_every_acknowledged_write_that_any_survivor_had()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 5, settings: ElectionTimeouts.Quick);
        var members = new Dictionary<string, string[]>(StringComparer.Ordinal);
        foreach (var space in Spaces)
        {
            members[space] = await CreateSpaceAsync(cluster.Nodes[0], space);
        }

        var survivors = ChooseSurvivors(cluster, members);
        var acknowledged = await WriteUntilAllDieAsync(cluster, late: survivors[1]);
        foreach (var lost in cluster.AllBut(survivors))
        {
            lost.Wipe();
        }

        var inspections = await Task.WhenAll(survivors.Select(async node => (Node: node, Look: await RecoverAsync(node, expected: 2))));
        var backups = await Task.WhenAll(survivors.Select(async node => (Node: node, File: await BackUpAsync(node))));
        var survived = (await Task.WhenAll(backups.Select(backup => KeysAsync(backup.File))))
            .SelectMany(keys => keys)
            .ToHashSet(StringComparer.Ordinal);

        var first =
            inspections.MaxBy(one => (one.Look.GetProperty("last_term").GetInt64(), one.Look.GetProperty("last_index").GetInt64())).Node;
        var recovered = await RecoverAsync(first, expected: 0, "--yes");
        var own = recovered.GetProperty("spaces_backup").GetString();
        Assert.Equal(await KeysAsync(backups.Single(backup => backup.Node == first).File), await KeysAsync(own!));
        await RestartAsync(cluster, first, survivors.Single(node => node != first), recovered.GetProperty("new_cluster").GetString()!);
        output.WriteLine(await first.DoAsync("space", "rebuild", "--yes"));
        await first.WaitForWholeSpacesAsync();

        var all = directory.Sub("after.backup");
        Assert.Equal(0, (await first.OperateAsync("backup", all)).ExitCode);
        var present = await KeysAsync(all);
        Assert.Empty(acknowledged.Where(survived.Contains).Except(present, StringComparer.Ordinal));
        Assert.All(Spaces.Append("k"), prefix => Assert.Contains(present, key => key.StartsWith(prefix, StringComparison.Ordinal)));
        output.WriteLine($"{acknowledged.Count} writes were acknowledged, {survived.Count} keys survived, {present.Length} are there");
    }

    [Fact]
    public async Task A_space_without_a_majority_is_restored_from_its_survivor_while_the_cluster_serves()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 5, settings: ElectionTimeouts.Quick);
        var members = (await CreateSpaceAsync(cluster.Nodes[0], "a/")).Select(name => cluster[name]).ToArray();
        var (survivor, lost) = (members[0], members[1..]);
        Assert.True((await survivor.Client.SetAsync("a/1", "a/1")).IsSuccess);
        Assert.True((await survivor.Client.GetAsync("a/1")).IsSuccess);
        await Task.WhenAll(lost.Select(node => node.KillAsync()));
        Array.ForEach(lost, node => node.Wipe());

        await survivor.StopAsync();
        var file = await BackUpAsync(survivor);
        survivor.Start();
        var other = cluster.AllBut(members)[0];
        await Eventually.BecomesTrueAsync(async () => (await other.Client.SetAsync("k", "k")).IsSuccess, "the cluster goes on");
        Assert.Contains("add --yes", (await other.OperateAsync("space", "delete", "a/", "--force")).Errors, StringComparison.Ordinal);
        await OperateAsync(other, "space", "delete", "a/", "--force", "--yes");
        await CreateSpaceAsync(other, "a/");
        await OperateAsync(other, "restore", file, "--space", "a/");

        foreach (var node in cluster.AllBut(lost))
        {
            Assert.Equal("a/1", (await node.Client.GetAsync("a/1")).Text);
        }
    }

    private static async Task OperateAsync(NodeUnderTest node, params string[] command)
    {
        var result = await node.OperateAsync(command);
        Assert.True(result.ExitCode == 0, $"{string.Join(' ', command)}: {result.Errors}");
    }

    /// <summary>The two nodes that together have a replica of every space. If possible, both have one of the same space.</summary>
    private static NodeUnderTest[] ChooseSurvivors(ClusterUnderTest cluster, Dictionary<string, string[]> members)
    {
        var pairs = cluster.Nodes.SelectMany(one =>
            cluster.Nodes.Where(other => string.CompareOrdinal(one.Name, other.Name) < 0).Select(other => new[] { one, other }));
        return pairs
            .Where(pair => members.Values.All(names => pair.Any(node => names.Contains(node.Name))))
            .MaxBy(pair => members.Values.Count(names => pair.All(node => names.Contains(node.Name))))!;
    }

    /// <summary>
    /// Writes new keys everywhere, and kills all nodes in the middle of that. One of them has stood still before, so it lacks the last
    /// keys. Returns the keys whose writes were acknowledged.
    /// </summary>
    private static async Task<ConcurrentBag<string>> WriteUntilAllDieAsync(ClusterUnderTest cluster, NodeUnderTest late)
    {
        var acknowledged = new ConcurrentBag<string>();
        var nodes = cluster.AllBut(late);
        var writers = Spaces.Append("k").Select((prefix, i) => WriteAsync(nodes[i], prefix, acknowledged)).ToArray();
        await WaitForWritesAsync(acknowledged, WritesBeforePause);
        late.Pause();
        await WaitForWritesAsync(acknowledged, MaxCountPerPrefix(acknowledged) + WritesBeforePause);
        await Task.WhenAll(cluster.Nodes.Select(node => node.KillAsync()));
        await Task.WhenAll(writers);
        return acknowledged;
    }

    /// <summary>Waits until there are so many writes with each prefix.</summary>
    private static Task WaitForWritesAsync(ConcurrentBag<string> acknowledged, int count) => Eventually.BecomesTrueAsync(
        () => Spaces.Append("k").All(prefix => acknowledged.Count(key => key.StartsWith(prefix, StringComparison.Ordinal)) >= count),
        $"each space has {count} keys");

    private static int MaxCountPerPrefix(ConcurrentBag<string> acknowledged) =>
        acknowledged.CountBy(key => key[0]).Max(count => count.Value);

    private static async Task WriteAsync(NodeUnderTest node, string prefix, ConcurrentBag<string> acknowledged)
    {
        try
        {
            for (var i = 0; ; i++)
            {
                var key = string.Create(CultureInfo.InvariantCulture, $"{prefix}{i}");
                if ((await node.Client.SetAsync(key, key)).IsSuccess)
                {
                    acknowledged.Add(key);
                }
            }
        }
        catch (HttpRequestException)
        {
            // The node is dead.
        }
    }

    /// <summary>Creates the space. On a busy machine, its first election may take longer than the request waits.</summary>
    private static async Task<string[]> CreateSpaceAsync(NodeUnderTest node, string prefix)
    {
        var created = await Eventually.ResultOfAsync(
            async () => await node.Client.SendAsync(HttpMethod.Put, $"/v1/spaces/{prefix}") is { IsSuccess: true } answer ? answer : null,
            $"{prefix} is a space");
        return [.. created.Json.GetProperty("members").EnumerateArray().Select(name => name.GetString()!)];
    }

    private static async Task<JsonElement> RecoverAsync(NodeUnderTest node, int expected, params string[] more)
    {
        var shown = await KevaProcess.RunAsync(
            ["cluster", "recover", "--working-directory", node.DataDirectory, "--format", "json", .. more]);
        Assert.True(shown.ExitCode == expected, shown.Errors);
        using var document = JsonDocument.Parse(shown.Output);
        return document.RootElement.Clone();
    }

    /// <summary>Starts the recovered node, the other survivor with its replicas, and a node with an empty directory.</summary>
    private static async Task RestartAsync(ClusterUnderTest cluster, NodeUnderTest first, NodeUnderTest second, string newCluster)
    {
        first.Start();
        await first.WaitUntilReadyAsync();
        await RecoverAsync(second, expected: 0, "--into", newCluster, "--yes");
        NodeUnderTest[] nodes = [first, second, cluster.Nodes.First(node => !Directory.Exists(node.DataDirectory))];
        foreach (var node in nodes[1..])
        {
            node.Seeds = [first.PeerAddress];
            node.Start();
            await node.WaitUntilReadyAsync();
        }

        await nodes.WaitForMembersAsync(nodes, voters: 3);
        await first.WriteToAllAsync(await SpacesWithMajorityAsync(first));
    }

    /// <summary>The spaces of which both survivors have a replica. They need no rebuild.</summary>
    private static async Task<IEnumerable<string>> SpacesWithMajorityAsync(NodeUnderTest node) => (await node.SpacesAsync())
        .Where(space => !space.TryGetProperty("removed", out var removed) || removed.GetArrayLength() < 2)
        .Select(space => space.GetProperty("prefix").GetString()!);

    private static async Task<string[]> KeysAsync(string file)
    {
        await using var stream = File.OpenRead(file);
        using var reader = new BackupReader(stream, file);
        await reader.BeginAsync(default);
        var keys = new List<string>();
        while (await reader.ReadAsync(default) is { } records)
        {
            foreach (var record in records)
            {
                Assert.True(record.Key.EndsWith("probe"u8) || record.Key.SequenceEqual(record.Value));
                keys.Add(Encoding.UTF8.GetString(record.Key));
            }
        }

        return [.. keys];
    }

    private async Task<string> BackUpAsync(NodeUnderTest node)
    {
        var file = directory.Sub($"{node.Name}.backup");
        var backup = await KevaProcess.RunAsync("backup", file, "--working-directory", node.DataDirectory);
        Assert.True(backup.ExitCode == 0, backup.Errors);
        return file;
    }
}
