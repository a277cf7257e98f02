using System.Collections.Immutable;
using Keva.Store.Spaces;

namespace Keva.Store;

/// <summary>All spaces of a cluster, in the order of their prefixes. No space contains another one.</summary>
public sealed class SpaceTable
{
    public static readonly SpaceTable Empty = new([], [], []);

    private readonly ImmutableArray<SpaceSeed> seeds;

    private SpaceTable(ImmutableArray<Space> all, ImmutableArray<LeavingMark> marks, ImmutableArray<SpaceSeed> seeds) =>
        (All, Marks, Leaving, this.seeds) = (all, marks, [.. marks.Select(mark => mark.Node)], seeds);

    public ImmutableArray<Space> All { get; }

    /// <summary>
    /// The ids of members that are about to leave the cluster. They get no new replicas of spaces, and their existing replicas move to
    /// other members.
    /// </summary>
    public ImmutableArray<ulong> Leaving { get; }

    /// <summary>The records behind <see cref="Leaving"/>.</summary>
    internal ImmutableArray<LeavingMark> Marks { get; }

    public bool IsEmpty => All.IsEmpty;

    /// <summary>The space that contains the key; null if the key is in group 0.</summary>
    public Space? Find(ReadOnlySpan<byte> key)
    {
        // Most clusters have no spaces.
        if (All.IsEmpty)
        {
            return null;
        }

        var next = CountUpTo(key);
        return next > 0 && key.StartsWith(All[next - 1].Prefix.Span) ? All[next - 1] : null;
    }

    /// <summary>The spaces that overlap the given prefix: either the spaces under that prefix, or the one space that contains it.</summary>
    public IEnumerable<Space> Overlapping(ReadOnlyMemory<byte> prefix) =>
        All.Where(space => space.Prefix.Span.StartsWith(prefix.Span) || prefix.Span.StartsWith(space.Prefix.Span));

    /// <summary>Whether a key of the interval could belong to a space.</summary>
    internal bool Overlaps(KeyInterval keys) => !keys.IsEmpty
        && (Find(keys.Start.Span) is not null
            || (CountUpTo(keys.Start.Span) is var next && next < All.Length && keys.EndsAfter(All[next].Prefix.Span)));

    internal SpaceTable With(Space space) => new(All.Insert(CountUpTo(space.Prefix.Span), space), Marks, seeds);

    internal SpaceTable With(LeavingMark mark) => new(All, Marks.Add(mark), seeds);

    internal SpaceTable Without(LeavingMark mark) => new(All, Marks.Remove(mark), seeds);

    /// <summary>The seed of the space; null if the space does not wait for its data.</summary>
    internal SpaceSeed? SeedOf(Space space) => seeds.FirstOrDefault(seed => seed.Group == space.Group);

    internal SpaceTable With(SpaceSeed seed) => new(All, Marks, seeds.Add(seed));

    internal SpaceTable Without(SpaceSeed seed) => new(All, Marks, seeds.RemoveAll(other => other.Group == seed.Group));

    internal SpaceTable Without(ReadOnlySpan<byte> prefix)
    {
        var at = CountUpTo(prefix) - 1;
        StoreInvariant.Check(at >= 0 && All[at].Prefix.Span.SequenceEqual(prefix), "a space that ends was there");
        return new SpaceTable(All.RemoveAt(at), Marks, seeds);
    }

    /// <summary>How many spaces have a prefix that sorts at or before the key.</summary>
    private int CountUpTo(ReadOnlySpan<byte> key)
    {
        var (low, high) = (0, All.Length);
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (All[middle].Prefix.Span.SequenceCompareTo(key) <= 0)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return low;
    }
}
