using System.Buffers.Binary;
using System.Text;

namespace Keva.Cluster.Tests.Harness;

/// <summary>Damages the journal of a stopped node in place, and keeps copies to restore the original files.</summary>
internal sealed class DamagedJournal : IDisposable
{
    private readonly TemporaryDirectory copies = new();
    private readonly string directory;

    private DamagedJournal(NodeUnderTest node)
    {
        directory = node.DataDirectory;
        foreach (var file in Directory.GetFiles(directory))
        {
            File.Copy(file, copies.Sub(Path.GetFileName(file)));
        }
    }

    /// <summary>The file that the error message must name.</summary>
    public string FilePath => Path.Combine(directory, "journal.db");

    private string LogPath => FilePath + "-wal";

    /// <summary>Changes one bit of a row. The node must have stopped gracefully, which leaves all rows in the main file.</summary>
    /// <param name="node">The node that owns the journal.</param>
    /// <param name="needle">A text that is in the row.</param>
    public static DamagedJournal WithFlippedBit(NodeUnderTest node, string needle)
    {
        var damaged = new DamagedJournal(node);
        var bytes = File.ReadAllBytes(damaged.FilePath);
        var at = bytes.AsSpan().LastIndexOf(Encoding.ASCII.GetBytes(needle));
        Assert.True(at >= 0, $"'{needle}' is in {damaged.FilePath}");
        bytes[at] ^= 0x20;
        File.WriteAllBytes(damaged.FilePath, bytes);
        return damaged;
    }

    /// <summary>Cuts the last transactions off the write-ahead log. The node must have died while that log was in use.</summary>
    public static DamagedJournal WithTailCutOff(NodeUnderTest node, int transactions)
    {
        var damaged = new DamagedJournal(node);
        var ends = TransactionEnds(File.ReadAllBytes(damaged.LogPath));
        Assert.True(ends.Count > transactions, $"there are only {ends.Count} transactions in {damaged.LogPath}");
        using var log = File.OpenWrite(damaged.LogPath);
        log.SetLength(ends[^(transactions + 1)]);
        return damaged;
    }

    public void Restore()
    {
        foreach (var file in Directory.GetFiles(copies.Path))
        {
            File.Copy(file, Path.Combine(directory, Path.GetFileName(file)), overwrite: true);
        }
    }

    public void Dispose() => copies.Dispose();

    /// <summary>
    /// The end offsets of the transactions in SQLite's write-ahead log since its last reset. The log starts with a header that contains the
    /// page size and a salt. Frames follow, each with a header and a page. Frames with a different salt predate the reset. The last frame
    /// of a transaction contains the new database size. (https://sqlite.org/fileformat2.html#walformat)
    /// </summary>
    private static List<int> TransactionEnds(byte[] log)
    {
        const int HeaderSize = 32;
        const int FrameHeaderSize = 24;
        var pageSize = BinaryPrimitives.ReadInt32BigEndian(log.AsSpan(8));
        var salt = log.AsSpan(16, 8);
        var ends = new List<int>();
        for (var frame = HeaderSize; frame + FrameHeaderSize + pageSize <= log.Length; frame += FrameHeaderSize + pageSize)
        {
            if (!log.AsSpan(frame + 8, 8).SequenceEqual(salt))
            {
                break;
            }

            if (BinaryPrimitives.ReadInt32BigEndian(log.AsSpan(frame + 4)) != 0)
            {
                ends.Add(frame + FrameHeaderSize + pageSize);
            }
        }

        return ends;
    }
}
