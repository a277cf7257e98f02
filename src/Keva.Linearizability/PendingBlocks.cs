namespace Keva.Linearizability;

/// <summary>
/// The blocks that the search must still add to its linearization. A <see cref="Block"/> is a group of operations that take effect
/// together. The pending blocks form two doubly linked lists, one ordered by their start and one by their end. Removing a block and
/// restoring it takes constant time, if blocks are restored in the reverse order ("dancing links").
/// </summary>
internal sealed class PendingBlocks
{
    private readonly IReadOnlyList<Block> blocks;
    private readonly LinkedOrder byStart;
    private readonly LinkedOrder byEnd;
    private readonly ulong[] placed;

    /// <param name="blocks">The blocks, ordered by their start. The number of a block is its position in this list.</param>
    public PendingBlocks(IReadOnlyList<Block> blocks)
    {
        this.blocks = blocks;
        byStart = new LinkedOrder(Enumerable.Range(0, blocks.Count).ToArray());
        byEnd = new LinkedOrder(Enumerable.Range(0, blocks.Count).OrderBy(number => blocks[number].End).ToArray());
        placed = new ulong[(blocks.Count + 63) / 64];
    }

    public int PlacedCount { get; private set; }

    public bool IsEmpty => PlacedCount == blocks.Count;

    /// <summary>
    /// The earliest end time of any pending block. A block that starts after this time must come after the block with this end time.
    /// </summary>
    public long EarliestEnd => blocks[byEnd.First].End;

    public void Take(int number)
    {
        byStart.Remove(number);
        byEnd.Remove(number);
        placed[number / 64] |= 1UL << (number % 64);
        PlacedCount++;
    }

    public void PutBack(int number)
    {
        byStart.Restore(number);
        byEnd.Restore(number);
        placed[number / 64] &= ~(1UL << (number % 64));
        PlacedCount--;
    }

    /// <summary>
    /// Copies the blocks that may come next, ordered by their start. A block may come next if no other pending block has to precede it.
    /// </summary>
    public void CopyCandidatesTo(List<int> candidates)
    {
        candidates.Clear();
        var earliest = byEnd.First;
        var limit = blocks[earliest].End;
        for (var number = byStart.First; number < blocks.Count && blocks[number].Start <= limit; number = byStart.After(number))
        {
            candidates.Add(number);
        }

        // A block's Start is its latest invocation and its End is its earliest completion, so Start can be later than End. The loop above
        // misses such a block even if it has the earliest End. The block is still a candidate, unless another block ends before its Start.
        if (blocks[earliest].Start > limit)
        {
            var other = byEnd.After(earliest);
            if (other == blocks.Count || blocks[earliest].Start <= blocks[other].End)
            {
                candidates.Add(earliest);
            }
        }
    }

    /// <summary>
    /// Encodes the set of placed blocks as a few 64-bit words: the number of the first block that is not placed, and a bit for each block
    /// from there to the last placed one.
    /// </summary>
    public void AppendPlacedTo(List<ulong> words)
    {
        var first = byStart.First;
        words.Add((ulong)first);
        var beyond = PlacedCount - first;
        var word = first / 64;
        var bits = placed[word] & (ulong.MaxValue << (first % 64));
        while (beyond > 0)
        {
            words.Add(bits);
            beyond -= System.Numerics.BitOperations.PopCount(bits);
            bits = beyond > 0 ? placed[++word] : 0;
        }
    }

    /// <summary>A doubly linked list of the block numbers 0 to n - 1 in a given order. The number n is the sentinel.</summary>
    private sealed class LinkedOrder
    {
        private readonly int[] next;
        private readonly int[] previous;

        public LinkedOrder(int[] order)
        {
            next = new int[order.Length + 1];
            previous = new int[order.Length + 1];
            var last = order.Length;
            foreach (var number in order)
            {
                next[last] = number;
                previous[number] = last;
                last = number;
            }

            next[last] = order.Length;
            previous[order.Length] = last;
        }

        public int First => next[^1];

        public int After(int number) => next[number];

        public void Remove(int number)
        {
            next[previous[number]] = next[number];
            previous[next[number]] = previous[number];
        }

        public void Restore(int number)
        {
            next[previous[number]] = number;
            previous[next[number]] = number;
        }
    }
}
