using System.Text;
using Keva.Journal.Checkpoints;

namespace Keva.Tests.Journal.Support;

/// <summary>A block with memory of its own.</summary>
internal sealed record CopiedBlock(byte[] FirstKey, byte[] Bytes, int RecordCount)
{
    public List<CheckpointRecord> Decode()
    {
        var records = new List<CheckpointRecord>();
        Assert.True(CheckpointBlock.TryDecode(FirstKey, Bytes, records), "a block that was made can be read");
        Assert.Equal(RecordCount, records.Count);
        return records;
    }
}

/// <summary>Helpers that create and compare the parts of a checkpoint.</summary>
internal static class CheckpointSamples
{
    public static CheckpointChange Put(string key, string value, long revision = 1) =>
        Put(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value), revision);

    public static CheckpointChange Put(byte[] key, byte[] value, long revision) =>
        new(key, new CheckpointRecord(key, value, revision / 2, revision, revision % 1000));

    public static CheckpointChange Delete(string key) => new(Encoding.UTF8.GetBytes(key), Record: null);

    /// <summary>Every bit of a record in one line.</summary>
    public static string Describe(CheckpointRecord record) =>
        $"{Convert.ToHexString(record.Key.Span)}={Convert.ToHexString(record.Value.Span)} "
        + $"{record.CreateRevision}/{record.ModRevision}/{record.Version}";

    /// <summary>Merges changes into one block, which may be empty, and returns all resulting blocks.</summary>
    public static List<CopiedBlock> Merge(CheckpointMerge merge, byte[] records, CheckpointChange[] changes, bool isEndOfKeys = false)
    {
        merge.Begin([]);
        Assert.NotNull(merge.Add([], records, new OrderedChanges(changes), 0, changes.Length));
        return TakeAll(merge, isEndOfKeys);
    }

    public static List<CopiedBlock> TakeAll(CheckpointMerge merge, bool isEndOfKeys = false)
    {
        var blocks = new List<CopiedBlock>();
        while (merge.TryTake(isEndOfKeys, out var block))
        {
            blocks.Add(new CopiedBlock(block.FirstKey.ToArray(), block.Records.ToArray(), block.RecordCount));
        }

        return blocks;
    }
}
