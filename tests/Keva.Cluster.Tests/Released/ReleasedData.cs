using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Released;

/// <summary>A Raft group in the data of a release.</summary>
/// <param name="Prefix">The prefix of a space; empty for group 0.</param>
/// <param name="Keys">Every key that was ever written, as it was in the end.</param>
internal sealed record ReleasedGroup(string Prefix, IReadOnlyList<ExpectedKey> Keys);

/// <summary>
/// The working directories that a release leaves when its three nodes are killed after a number of writes, and a backup of that cluster.
/// The last writes are in the journals only. The writes are the same for every release.
/// </summary>
/// <remarks>The archives of 1a7bae7 and 1fd2c0e have no spaces and no backup.</remarks>
internal static class ReleasedData
{
    public const string FileName = "data.tar.br";

    /// <summary>The backup in the archive.</summary>
    public const string BackupName = "cluster.backup";

    /// <summary>A space that was created, filled and deleted again.</summary>
    public const string DeletedSpace = "deleted/";

    // Up to 1.3.0, each Raft group counted its own revisions, so they follow from the writes. This file has a line for each group: the
    // group's revision before the writes, a space character, and the group's prefix.
    private const string GroupsName = "groups.txt";

    // Later releases take their revisions from the clock, and record them in this file.
    private const string KeysName = "keys.json";

    private const int KeysInGroup0 = 3000;
    private const int KeysInSpace = 300;
    private const int KeysInTail = 200;

    private static readonly string[] Spaces = ["cache/", "заказы/"];

    /// <summary>Unpacks each node's working directory into a subdirectory named after the node.</summary>
    /// <returns>The Raft groups in the data.</returns>
    public static async Task<IReadOnlyList<ReleasedGroup>> UnpackAsync(string archive, string directory)
    {
        await DataArchive.UnpackAsync(archive, directory);
        var recorded = Path.Combine(directory, KeysName);
        if (File.Exists(recorded))
        {
            return JsonSerializer.Deserialize<ReleasedGroup[]>(await File.ReadAllTextAsync(recorded))!;
        }

        var groups = Path.Combine(directory, GroupsName);
        return [.. (File.Exists(groups) ? await File.ReadAllLinesAsync(groups) : ["0 "])
            .Select(line => line.Split(' '))
            .Select(parts => GroupOf(parts[1], long.Parse(parts[0], CultureInfo.InvariantCulture)))];
    }

    /// <summary>Creates the working directories and the backup with the program under test, and packs them.</summary>
    public static async Task CreateArchiveAsync(ITestOutputHelper output, string archive)
    {
        await using var cluster = await ClusterUnderTest.StartAsync(
            output, settings: [.. ElectionTimeouts.Quick, "journal.checkpoint-interval=200ms"]);
        var node = cluster.Nodes[0];
        await cluster.CreateSpacesAsync([DeletedSpace, .. Spaces.Select(Uri.EscapeDataString)]);
        Assert.True((await node.Client.SetAsync(DeletedSpace + "key", "value")).IsSuccess);
        Assert.Equal(0, (await node.OperateAsync("space", "delete", DeletedSpace, "--yes")).ExitCode);

        // Group 0 comes last and takes longest. So when its checkpoint is complete, the spaces have written theirs, too.
        string[] prefixes = [.. Spaces, ""];
        var written = prefixes.ToDictionary(prefix => prefix, _ => new List<ExpectedKey>(), StringComparer.Ordinal);
        foreach (var prefix in prefixes)
        {
            written[prefix].AddRange(await WriteAsync(node, prefix, Body(prefix)));
        }

        await Eventually.BecomesTrueAsync(
            async () => (await Task.WhenAll(cluster.Nodes.Select(each => each.Client.SendAsync(HttpMethod.Get, "/metrics"))))
                .All(metrics => metrics.Text.Contains("\nkeva_disk_checkpoint_lag_entries 0\n", StringComparison.Ordinal)),
            "all nodes have written a checkpoint");
        await Task.WhenAll(cluster.Nodes.Select(each => each.StopAsync()));
        Array.ForEach(cluster.Nodes, each => each.Start("journal.checkpoint-interval=1h"));
        await cluster.WaitUntilReadyAsync();
        foreach (var prefix in prefixes)
        {
            written[prefix].AddRange(await WriteAsync(node, prefix, Tail()));
        }

        // A backup makes the node write a checkpoint. The other two nodes keep the last writes in their journals only.
        string[] files = [Path.Combine(cluster.DirectoryPath, BackupName), Path.Combine(cluster.DirectoryPath, KeysName)];
        Assert.Equal(0, (await node.OperateAsync("backup", files[0])).ExitCode);
        await File.WriteAllTextAsync(files[1], JsonSerializer.Serialize(prefixes.Select(prefix => GroupOf(prefix, written[prefix]))));
        await Task.WhenAll(cluster.Nodes.Select(each => each.KillAsync()));
        await DataArchive.PackAsync(archive, cluster.Nodes, files);
    }

    private static ReleasedGroup GroupOf(string prefix, long revisionBefore) => GroupOf(
        prefix, Body(prefix).Concat(Tail()).Select((write, i) => new ExpectedKey(prefix + write.Key, write.Value, revisionBefore + i + 1)));

    private static ReleasedGroup GroupOf(string prefix, IEnumerable<ExpectedKey> writes) =>
        new(prefix, [.. writes.GroupBy(write => write.Key, StringComparer.Ordinal).Select(ofKey => ofKey.Last())]);

    private static async Task<List<ExpectedKey>> WriteAsync(NodeUnderTest node, string prefix, IEnumerable<(string, byte[]?)> writes)
    {
        var written = new List<ExpectedKey>();
        foreach (var (key, value) in writes)
        {
            var answer = value is null ? await node.Client.DeleteAsync(prefix + key) : await node.Client.SetAsync(prefix + key, value);
            Assert.True(answer.IsSuccess, answer.ToString());
            written.Add(new ExpectedKey(prefix + key, value, answer.Revision));
        }

        return written;
    }

    /// <summary>Writes values from empty to over a thousand bytes, deletes a seventh of the keys, and adds edge-case keys.</summary>
    private static IEnumerable<(string Key, byte[]? Value)> Body(string prefix)
    {
        var keys = prefix.Length == 0 ? KeysInGroup0 : KeysInSpace;
        for (var i = 0; i < keys; i++)
        {
            var digest = SHA256.HashData(Encoding.ASCII.GetBytes(i.ToString(CultureInfo.InvariantCulture)));
            yield return (Numbered(i), [.. Enumerable.Repeat(digest, i % 40).SelectMany(bytes => bytes)]);
        }

        for (var i = 0; i < keys; i += 7)
        {
            yield return (Numbered(i), null);
        }

        yield return ("ключ", "значение"u8.ToArray());
        yield return ("empty", []);
        yield return ("a b%2Fc+d", "x\ny"u8.ToArray());
    }

    private static IEnumerable<(string Key, byte[]? Value)> Tail() => Enumerable.Range(0, KeysInTail)
        .Select(i =>
            (string.Create(CultureInfo.InvariantCulture, $"tail{i:d3}"),
                (byte[]?)Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"t{i}"))));

    private static string Numbered(int i) => string.Create(CultureInfo.InvariantCulture, $"k/{i:d4}");
}
