using System.Formats.Tar;
using System.IO.Compression;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Released;

/// <summary>An archive with the working directories of stopped nodes, each named after its node, and other files.</summary>
internal static class DataArchive
{
    private const int LargestWindow = 24;
    private const int Quality = 9;

    public static async Task UnpackAsync(string archive, string directory)
    {
        await using var file = File.OpenRead(archive);
        await using var tar = new BrotliStream(file, CompressionMode.Decompress);
        await TarFile.ExtractToDirectoryAsync(tar, directory, overwriteFiles: false);
    }

    public static Task PackAsync(string archive, IEnumerable<NodeUnderTest> nodes, IEnumerable<string> otherFiles)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(archive)!);
        return File.WriteAllBytesAsync(archive, Pack(nodes, otherFiles));
    }

    private static byte[] Pack(IEnumerable<NodeUnderTest> nodes, IEnumerable<string> otherFiles)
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

            foreach (var file in otherFiles)
            {
                writer.WriteEntry(file, Path.GetFileName(file));
            }
        }

        var packed = new byte[BrotliEncoder.GetMaxCompressedLength((int)tar.Length)];
        return BrotliEncoder.TryCompress(tar.GetBuffer().AsSpan(0, (int)tar.Length), packed, out var length, Quality, LargestWindow)
            ? packed[..length]
            : throw new InvalidOperationException("the data cannot be packed");
    }
}
