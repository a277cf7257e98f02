using System.Formats.Tar;
using System.Globalization;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using Keva.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Keva.Cluster.Tests.Released;

/// <summary>A key that must exist. If the value is null, the key must not exist.</summary>
internal sealed record ExpectedKey(string Key, byte[]? Value, long Revision);

/// <summary>
/// The working directories that a release leaves when its three nodes are killed after a number of writes. The last writes are in the
/// journals only. The expected content follows from the writes, which are the same for every release.
/// </summary>
internal static class ReleasedData
{
    public const string FileName = "data.tar.br";

    private const int Keys = 3000;
    private const int KeysInTail = 200;
    private const int LargestWindow = 24;
    private const int Quality = 9;

    /// <summary>Every key that was ever written, as it was in the end.</summary>
    public static IReadOnlyList<ExpectedKey> Expected { get; } =
        [.. Body()
            .Concat(Tail())
            .Select((write, i) => new ExpectedKey(write.Key, write.Value, i + 1))
            .GroupBy(write => write.Key, StringComparer.Ordinal)
            .Select(writes => writes.Last())];

    /// <summary>The revision of the store after all writes.</summary>
    public static long LastRevision { get; } = Expected.Max(key => key.Revision);

    /// <summary>Unpacks each node's working directory into a subdirectory named after the node.</summary>
    public static async Task UnpackAsync(string archive, string directory)
    {
        await using var file = File.OpenRead(archive);
        await using var tar = new BrotliStream(file, CompressionMode.Decompress);
        await TarFile.ExtractToDirectoryAsync(tar, directory, overwriteFiles: false);
    }

    /// <summary>Creates the working directories with the current build, and packs them.</summary>
    public static async Task LeaveAsync(ITestOutputHelper output, string archive)
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: ["journal.checkpoint-interval=30s"]);
        await WriteAsync(cluster, Body());
        await Eventually.BecomesTrueAsync(
            async () => (await Task.WhenAll(cluster.Nodes.Select(node => node.Client.SendAsync(HttpMethod.Get, "/metrics"))))
                .All(metrics => metrics.Text.Contains("\nkeva_disk_checkpoint_lag_entries 0\n", StringComparison.Ordinal)),
            "all nodes have written a checkpoint");
        await WriteAsync(cluster, Tail());
        await Task.WhenAll(cluster.Nodes.Select(node => node.KillAsync()));
        Directory.CreateDirectory(Path.GetDirectoryName(archive)!);
        await File.WriteAllBytesAsync(archive, Pack(cluster.Nodes));
    }

    private static async Task WriteAsync(ClusterUnderTest cluster, IEnumerable<(string Key, byte[]? Value)> writes)
    {
        // Write sequentially, so that the revision of each write is predictable.
        var client = (await cluster.LeaderAsync()).Client;
        foreach (var (key, value) in writes)
        {
            var answer = value is null ? await client.DeleteAsync(key) : await client.SetAsync(key, value);
            Assert.True(answer.IsSuccess, answer.ToString());
        }
    }

    private static byte[] Pack(IEnumerable<NodeUnderTest> nodes)
    {
        // Put similar files next to each other, so that they fall within the compression window.
        var files = nodes.SelectMany(node =>
            Directory.GetFiles(node.DataDirectory).Select(path => (Path: path, Name: Path.GetFileName(path), Node: node.Name)))
            .OrderBy(file => file.Name, StringComparer.Ordinal).ThenBy(file => file.Node, StringComparer.Ordinal);
        using var tar = new MemoryStream();
        using (var writer = new TarWriter(tar, leaveOpen: true))
        {
            foreach (var file in files)
            {
                writer.WriteEntry(file.Path, $"{file.Node}/{file.Name}");
            }
        }

        var packed = new byte[BrotliEncoder.GetMaxCompressedLength((int)tar.Length)];
        return BrotliEncoder.TryCompress(tar.GetBuffer().AsSpan(0, (int)tar.Length), packed, out var length, Quality, LargestWindow)
            ? packed[..length]
            : throw new InvalidOperationException("the data cannot be packed");
    }

    /// <summary>Writes values from empty to over a thousand bytes, deletes a seventh of the keys, and adds edge-case keys.</summary>
    private static IEnumerable<(string Key, byte[]? Value)> Body()
    {
        for (var i = 0; i < Keys; i++)
        {
            var digest = SHA256.HashData(Encoding.ASCII.GetBytes(i.ToString(CultureInfo.InvariantCulture)));
            yield return (Numbered(i), [.. Enumerable.Repeat(digest, i % 40).SelectMany(bytes => bytes)]);
        }

        for (var i = 0; i < Keys; i += 7)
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
