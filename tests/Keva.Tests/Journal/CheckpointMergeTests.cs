using Keva.Journal.Checkpoints;
using Keva.Tests.Journal.Support;
using static Keva.Tests.Journal.Support.CheckpointSamples;

namespace Keva.Tests.Journal;

/// <summary>How records become blocks, and how changes get into them.</summary>
public sealed class CheckpointMergeTests
{
    private const int BlockBytes = 1000;

    private static string[] Keys(IEnumerable<CopiedBlock> blocks) =>
        [.. blocks.SelectMany(block => block.Decode()).Select(record => System.Text.Encoding.UTF8.GetString(record.Key.Span))];

    private static CheckpointChange[] Many(int count, int valueLength) =>
        [.. Enumerable.Range(0, count).Select(i => Put($"key{i:D4}", new string('v', valueLength)))];

    [Theory]
    [InlineData(0)]
    [InlineData(127)]
    [InlineData(128)]
    [InlineData(long.MaxValue)]
    [InlineData(-1)]
    public void A_record_is_read_as_it_was_written(long revision)
    {
        var record = new CheckpointRecord(new byte[] { 1, 2 }, new byte[300], revision, revision / 3, revision / 7);
        var empty = new CheckpointRecord(Array.Empty<byte>(), Array.Empty<byte>(), 1, 1, revision);

        var block = Merge(new CheckpointMerge(BlockBytes), [], [new(empty.Key, empty), new(record.Key, record)]).Single();

        Assert.Equal([Describe(empty), Describe(record)], block.Decode().Select(Describe));
    }

    [Fact]
    public void A_merge_applies_puts_and_deletes_and_the_last_change_of_a_key_wins()
    {
        var merge = new CheckpointMerge(BlockBytes);
        var before = Merge(merge, [], [Put("b", "1"), Put("d", "1"), Put("f", "1"), Put("fa", "1")]).Single();

        var after = Merge(
            merge,
            before.Bytes,
            [Delete("a"), Put("a", "2"), Delete("b"), Put("c", "2"), Put("d", "2"), Delete("e"), Put("f", "2"), Delete("f"), Put("g", "")])
            .Single();

        string[] expected =
        [
            Describe(Put("a", "2").Record!.Value), Describe(Put("c", "2").Record!.Value), Describe(Put("d", "2").Record!.Value),
            Describe(Put("fa", "1").Record!.Value), Describe(Put("g", "").Record!.Value),
        ];
        Assert.Equal(expected, after.Decode().Select(Describe));
    }

    [Fact]
    public void Deleting_all_records_leaves_no_block()
    {
        var merge = new CheckpointMerge(BlockBytes);
        var before = Merge(merge, [], [Put("a", "1"), Put("b", "1")]).Single();

        Assert.Empty(Merge(merge, before.Bytes, [Delete("a"), Delete("b")]));
    }

    [Fact]
    public void An_oversized_block_is_split_evenly()
    {
        var blocks = Merge(new CheckpointMerge(BlockBytes), [], Many(12, 90));

        Assert.Equal(2, blocks.Count);
        Assert.All(blocks, block => Assert.Equal(6, block.RecordCount));
        Assert.Equal("key0006"u8.ToArray(), blocks[1].FirstKey);
        Assert.Equal(12, Keys(blocks).Length);
    }

    [Fact]
    public void Blocks_at_the_end_of_the_key_range_are_filled_before_splitting()
    {
        var blocks = Merge(new CheckpointMerge(BlockBytes), [], Many(12, 90), isEndOfKeys: true);

        Assert.Equal([9, 3], blocks.Select(block => block.RecordCount));
    }

    [Fact]
    public void A_record_longer_than_a_block_gets_its_own_block()
    {
        var blocks = Merge(
            new CheckpointMerge(BlockBytes), [], [Put("a", "1"), Put("b", new string('v', 5000)), Put("c", "1"), Put("d", "1")]);

        Assert.Equal([1, 1, 2], blocks.Select(block => block.RecordCount));
        Assert.Equal(["a", "b", "c", "d"], Keys(blocks));
    }

    [Fact]
    public void The_first_key_counts_towards_the_block_size()
    {
        var merge = new CheckpointMerge(BlockBytes);
        merge.Begin(new byte[400]);
        merge.Add(new byte[400], [], new OrderedChanges(Many(9, 90)), 0, 9);

        Assert.All(TakeAll(merge), block => Assert.InRange(block.FirstKey.Length + block.Bytes.Length, 1, BlockBytes));
    }

    [Fact]
    public void A_merge_limits_the_size_of_the_neighbour_unless_the_small_block_is_empty()
    {
        var merge = new CheckpointMerge(BlockBytes);
        merge.Begin([]);
        merge.Add([], [], new OrderedChanges(Many(9, 90)), 0, 9);
        Assert.False(merge.IsSmall);

        merge.Begin([]);
        merge.Add([], [], new OrderedChanges(Many(1, 90)), 0, 1);
        Assert.True(merge.IsSmall);
        Assert.InRange(merge.MaxNeighbourBytes, 700, BlockBytes - 100);

        merge.Begin([]);
        Assert.True(merge.IsSmall);
        Assert.Equal(int.MaxValue, merge.MaxNeighbourBytes);
    }

    [Fact]
    public void Two_neighbouring_blocks_merge_into_one()
    {
        var merge = new CheckpointMerge(BlockBytes);
        var left = Merge(merge, [], [Put("a", "1"), Put("b", "1")]).Single();
        var right = Merge(merge, [], [Put("d", "1"), Put("e", "1")]).Single();
        var delta = new OrderedChanges([Put("c", "2"), Delete("e"), Put("f", "2")]);
        merge.Begin([]);

        Assert.Equal(2, merge.Add([], left.Bytes, delta, 0, 1));
        Assert.Equal(2, merge.Add("d"u8, right.Bytes, delta, 1, 3));

        Assert.Equal(["a", "b", "c", "d", "f"], Keys([TakeAll(merge).Single()]));
    }

    [Fact]
    public void A_malformed_block_is_refused()
    {
        var merge = new CheckpointMerge(BlockBytes);
        var a = Merge(merge, [], [Put("a", "1")]).Single().Bytes;
        var b = Merge(merge, [], [Put("b", "1")]).Single().Bytes;

        Assert.True(IsBlock("a"u8, [.. a, .. b]));
        Assert.False(IsBlock([], []));
        Assert.False(IsBlock([], [.. b, .. a])); // in the wrong order
        Assert.False(IsBlock([], [.. a, .. a])); // doubled
        Assert.False(IsBlock("aa"u8, [.. a, .. b])); // before the first key
        Assert.False(IsBlock([], [.. a, .. b[..^1]])); // cut off
        Assert.False(IsBlock([], [.. a, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x01])); // an enormous length
    }

    private static bool IsBlock(ReadOnlySpan<byte> firstKey, byte[] bytes)
    {
        var isDecoded = CheckpointBlock.TryDecode(firstKey, bytes, []);
        var isMerged = new CheckpointMerge(BlockBytes).Add(firstKey, bytes, new OrderedChanges([]), 0, 0) > 0;
        Assert.Equal(isDecoded, isMerged);
        return isDecoded;
    }
}
