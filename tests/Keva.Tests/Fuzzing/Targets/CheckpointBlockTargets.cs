using Keva.Journal.Checkpoints;
using Keva.Tests.Fuzzing.Engine;
using Keva.Tests.Journal.Support;

namespace Keva.Tests.Fuzzing.Targets;

/// <summary>Checkpoint blocks with a valid checksum, whose records may be invalid.</summary>
internal static class CheckpointBlockTargets
{
    private const int BlockBytes = 100;

    public static IEnumerable<FuzzTarget> All() =>
    [
        new FuzzTarget("checkpoint block", ReadBlock, Corpus)
        {
            Covers = ["CheckpointBlock.TryDecode", "EncodedRecord.TryReadKey", "EncodedRecord.TryDecode", "CheckpointMerge.Add"],
        },
    ];

    private static IEnumerable<byte[]> Corpus() =>
        new[] { 1, 3, 12 }.Select(count =>
        {
            var changes = Enumerable.Range(0, count)
                .Select(i => CheckpointSamples.Put($"key{i:D2}", new string('v', i * 7), i * 100_000L))
                .ToArray();
            return CheckpointSamples.Merge(new CheckpointMerge(10_000), [], changes).Single().Bytes;
        });

    private static FuzzOutcome ReadBlock(byte[] input, FuzzMeter meter)
    {
        var records = new List<CheckpointRecord>();
        bool isBlock;
        using (meter.Measure())
        {
            isBlock = CheckpointBlock.TryDecode([], input, records);
        }

        // Merging parses only the keys. So it accepts every block that decoding accepts, and possibly more.
        var merge = new CheckpointMerge(BlockBytes);
        var count = merge.Add([], input, new OrderedChanges([]), 0, 0);
        if (!isBlock)
        {
            return FuzzOutcome.Refused(count is null ? "keys" : "numbers");
        }

        FuzzCheck.That(count == records.Count, "merging finds the records that decoding finds");
        var changes = records.Select(record => new CheckpointChange(record.Key, record)).ToArray();
        var again = CheckpointSamples.Merge(merge, input, changes).SelectMany(block => block.Decode());
        FuzzCheck.That(
            records.Select(CheckpointSamples.Describe).SequenceEqual(again.Select(CheckpointSamples.Describe)),
            "what is written again is the same");
        return FuzzOutcome.Accepted;
    }
}
