using System.Collections.Immutable;
using Keva.Store.Layouts;
using Keva.Store.Versions;

namespace Keva.Store.Spaces;

/// <summary>
/// All spaces and parts of a cluster, in the order of their names. No space contains another one. In the state of a space or a part, the
/// table has only that group's copy of the layout, and the group's own record once the group has ended.
/// </summary>
internal sealed class SpaceTable
{
    public static readonly SpaceTable Empty = new();

    private ImmutableArray<Space> prefixed = [];
    private Dictionary<string, Space> byName = new(StringComparer.Ordinal);
    private ImmutableArray<SpaceRefill> refills = [];
    private Layout? ofPrefixes;
    private int holds;

    private SpaceTable()
    {
    }

    public ImmutableArray<Space> All { get; private set; } = [];

    /// <summary>
    /// The ids of members that are about to leave the cluster. They get no new replicas of spaces, and their existing replicas move to
    /// other members.
    /// </summary>
    public ImmutableArray<ulong> Leaving { get; private set; } = [];

    /// <summary>The records behind <see cref="Leaving"/>.</summary>
    internal ImmutableArray<LeavingMark> Marks { get; private set; } = [];

    /// <summary>The groups that have ended after their keys had left, each with a revision after which it has changed no key.</summary>
    internal ImmutableSortedDictionary<string, long> Emptied { get; private set; } =
        ImmutableSortedDictionary.Create<string, long>(StringComparer.Ordinal);

    /// <summary>The prefixes that have versions. Their keys must stay in group 0.</summary>
    internal VersionRules VersionRules { get; private set; } = VersionRules.None;

    /// <summary>The layout in the group's state. Null until keys are first moved: before that, each space has its prefix.</summary>
    internal Layout? StoredLayout { get; private set; }

    /// <summary>In group 0's table: says which group has each key.</summary>
    internal Layout Layout => StoredLayout ?? (ofPrefixes ??= Layout.FromSpaces(prefixed.Select(space => space.Name)));

    /// <summary>The revision of the layout's record, for conditional changes.</summary>
    internal long LayoutRevision { get; private set; }

    /// <summary>The name of the group whose state this is. Valid only with a <see cref="StoredLayout"/>.</summary>
    internal string Self { get; private set; } = "";

    /// <summary>Whether a backup keeps the next slice from beginning (<see cref="SystemKeys.MoveHold"/>).</summary>
    internal bool IsMoveHeld => holds > 0;

    public bool IsEmpty => All.IsEmpty;

    private bool HasEnded => Self.Length > 0 && !IsEmpty;

    /// <summary>The space whose prefix the key has; null if there is none.</summary>
    public Space? Find(ReadOnlySpan<byte> key)
    {
        // Most clusters have no spaces.
        if (prefixed.IsEmpty)
        {
            return null;
        }

        var next = CountUpTo(prefixed, key);
        return next > 0 && key.StartsWith(prefixed[next - 1].Prefix.Span) ? prefixed[next - 1] : null;
    }

    /// <summary>The spaces that overlap the given prefix: either the spaces under that prefix, or the one space that contains it.</summary>
    public IEnumerable<Space> Overlapping(ReadOnlyMemory<byte> prefix) =>
        prefixed.Where(space => space.Prefix.Span.StartsWith(prefix.Span) || prefix.Span.StartsWith(space.Prefix.Span));

    /// <summary>The space or part with this name; null for group 0's empty name, or if there is none.</summary>
    internal Space? Named(string name) => byName.GetValueOrDefault(name);

    /// <summary>Null if the table lacks that group.</summary>
    internal RaftGroup? FindGroup(string name) => name == RaftGroup.MainName || byName.ContainsKey(name) ? GroupNamed(name) : null;

    /// <summary>If the table lacks that group, returns group 0, which refuses keys that it does not have.</summary>
    internal RaftGroup GroupNamed(string name) => new(Named(name));

    internal IEnumerable<RaftGroup> Groups => All.Select(space => new RaftGroup(space)).Prepend(RaftGroup.Main);

    /// <summary>In group 0's table: the group that has the key.</summary>
    internal RaftGroup OwnerOf(ReadOnlySpan<byte> key) => StoredLayout is null ? new(Find(key)) : GroupNamed(StoredLayout.OwnerOf(key));

    /// <summary>Whether the group whose state this is may read and write the key.</summary>
    internal bool Serves(ReadOnlySpan<byte> key) => StoredLayout is null
        ? Find(key) is null
        : SystemKeys.Contains(key) || (!HasEnded && !StoredLayout.IsClosed(key) && StoredLayout.OwnerOf(key) == Self);

    /// <summary>Whether this group has all possible keys with the prefix, and may read and write them.</summary>
    internal bool ServesAll(ReadOnlyMemory<byte> prefix) => StoredLayout is null
        ? !Overlapping(prefix).Any()
        : SystemKeys.Contains(prefix.Span)
            || (!HasEnded && !StoredLayout.IsAnyClosed(KeyInterval.ForPrefix(prefix)) && StoredLayout.OwnerOfAll(prefix) == Self);

    /// <summary>Whether the keys have this home, and this group may read and write its share of them.</summary>
    internal bool Serves(HomeRange range) => StoredLayout is null
        ? IsEmpty && !range.Home.IsSpread
        : !HasEnded && !StoredLayout.IsAnyClosed(range.Keys) && StoredLayout.Homes.IsAll(range.Keys, range.Home);

    /// <summary>Whether the group may answer with a page of the keys with the prefix.</summary>
    /// <param name="within">The keys up to the end of the page, and the home that the asking node expects.</param>
    /// <param name="isOfSpace">Whether this is the table of a space or a part.</param>
    internal bool ServesPage(ReadOnlySpan<byte> prefix, HomeRange within, bool isOfSpace) =>
        StoredLayout is null ? IsEmpty || (!isOfSpace && Find(prefix) is null) : Serves(within);

    /// <summary>Whether the group can report all changes that a watch of the prefix, or of the one key, needs.</summary>
    internal bool ServesWatch(ReadOnlyMemory<byte> prefix, bool isOfKey)
    {
        if (StoredLayout is null)
        {
            return Find(prefix.Span) is null;
        }

        if (isOfKey)
        {
            return Serves(prefix.Span);
        }

        // A watch of several groups has the whole prefix in group 0. Its router reads the same table, and checks the rest.
        return Self.Length == 0 ? !StoredLayout.IsAnyClosed(KeyInterval.ForPrefix(prefix)) : ServesAll(prefix);
    }

    /// <summary>Whether keys may appear or vanish without a change, because of a restore or a recovery.</summary>
    internal bool IsInRepair => StoredLayout is { IsInDoubt: true } or { Slice.IsRestore: true };

    /// <summary>Whether a group that gets its keys by a move has yet to hear of that move.</summary>
    internal bool AwaitsMove(bool isFilledByMove) => isFilledByMove && StoredLayout is null;

    /// <summary>In the table of a space or a part: says which keys this group has.</summary>
    internal Layout OwnLayout(Space self) => StoredLayout ?? Layout.FromSpaces(self.IsFilledByMove ? [] : [self.Name]);

    /// <summary>In group 0's table: whether a key of the interval could belong to another group, or is on its way there.</summary>
    internal bool Overlaps(KeyInterval keys) => !keys.IsEmpty && (StoredLayout is not null
        ? !Serves(new HomeRange(keys, Home.Main))
        : Find(keys.Start.Span) is not null
            || (CountUpTo(prefixed, keys.Start.Span) is var next && next < prefixed.Length && keys.EndsAfter(prefixed[next].Prefix.Span)));

    /// <summary>Whether both tables differ only in their layouts and holds.</summary>
    internal bool HasSameGroups(SpaceTable other) => All == other.All && Marks == other.Marks && refills == other.refills;

    internal bool HasSameRefills(SpaceTable other) => refills == other.refills;

    internal SpaceTable With(Space space) => WithSpaces(All.Insert(CountUpTo(All, space.Prefix.Span), space));

    internal SpaceTable With(LeavingMark mark) => WithMarks(Marks.Add(mark));

    internal SpaceTable Without(LeavingMark mark) => WithMarks(Marks.Remove(mark));

    /// <summary>The refill of the space; null if the space does not wait for its data.</summary>
    internal SpaceRefill? RefillOf(Space space) => refills.FirstOrDefault(refill => refill.Group == space.Group);

    internal SpaceTable With(SpaceRefill refill) => Copy(copy => copy.refills = refills.Add(refill));

    internal SpaceTable Without(SpaceRefill refill) => Copy(copy => copy.refills = refills.RemoveAll(other => other.Group == refill.Group));

    internal SpaceTable With(string self, Layout? layout, long revision) =>
        Copy(copy => (copy.Self, copy.StoredLayout, copy.LayoutRevision) = (self, layout, revision));

    internal SpaceTable WithEmptied(string name, long? revision) =>
        Copy(copy => copy.Emptied = revision is { } last ? Emptied.SetItem(name, last) : Emptied.Remove(name));

    internal SpaceTable With(VersionRules rules) => Copy(copy => copy.VersionRules = rules);

    internal SpaceTable WithHolds(int change) => Copy(copy => copy.holds += change);

    internal SpaceTable Without(ReadOnlySpan<byte> prefix)
    {
        var at = CountUpTo(All, prefix) - 1;
        StoreInvariant.Check(at >= 0 && All[at].Prefix.Span.SequenceEqual(prefix), "a space that ends was there");
        return WithSpaces(All.RemoveAt(at));
    }

    /// <summary>How many of the spaces have a prefix that sorts at or before the key.</summary>
    private static int CountUpTo(ImmutableArray<Space> spaces, ReadOnlySpan<byte> key)
    {
        var low = 0;
        var high = spaces.Length;
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = spaces[middle].Prefix.Span.SequenceCompareTo(key) <= 0 ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    private SpaceTable WithMarks(ImmutableArray<LeavingMark> marks) =>
        Copy(copy => (copy.Marks, copy.Leaving) = (marks, [.. marks.Select(mark => mark.Node)]));

    private SpaceTable WithSpaces(ImmutableArray<Space> all) => Copy(copy =>
    {
        copy.All = all;
        copy.prefixed = all.RemoveAll(space => space.IsPart);
        copy.ofPrefixes = null;
        copy.byName = new(StringComparer.Ordinal);
        foreach (var space in all)
        {
            copy.byName[space.Name] = space;
        }
    });

    // A table never changes once another object can see it.
    private SpaceTable Copy(Action<SpaceTable> change)
    {
        var copy = (SpaceTable)MemberwiseClone();
        change(copy);
        return copy;
    }
}
