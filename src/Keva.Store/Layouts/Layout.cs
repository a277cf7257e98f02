using Keva.Store.Spaces;

namespace Keva.Store.Layouts;

/// <summary>Keys that are on their way to another home. Nobody reads, writes or expires them: they are closed.</summary>
internal sealed record Slice(KeyInterval Keys, Home From, Home To)
{
    /// <summary>Closes all keys while a backup is restored. The keys keep their homes, and only the restore opens them again.</summary>
    public static readonly Slice ForRestore = new(KeyInterval.UserKeys, Home.Main, Home.Main);

    /// <summary>Closes all keys while a layout is in doubt. No key moves to its home: that only distinguishes it from a restore.</summary>
    public static readonly Slice ForDoubt = new(KeyInterval.UserKeys, Home.Main, Home.Spread(parts: 1));

    public bool IsRestore => From == To;

    public IEnumerable<string> Groups => From.Groups.Union(To.Groups, StringComparer.Ordinal);
}

/// <summary>
/// Says which Raft group has each key. Group 0 stores the latest layout. Each group that takes part in a move stores a copy in its own
/// state, and serves a key only if that copy allows it. A group's copy may be old, but never about that group's own keys.
/// </summary>
/// <param name="Number">Rises with each change. A group accepts no lower number than it has.</param>
/// <param name="Homes">Where the keys are.</param>
/// <param name="Rules">Where the keys should be.</param>
internal sealed record Layout(long Number, HomeMap Homes, LayoutRules Rules)
{
    public Slice? Slice { get; init; }

    /// <summary>Why the move cannot continue; empty if nothing is in its way.</summary>
    public string Obstacle { get; init; } = "";

    public long KeysMoved { get; init; }

    /// <summary>An estimate of how many keys the move has in all.</summary>
    public long KeysToMove { get; init; }

    /// <summary>
    /// Whether group 0 was recovered from a survivor, so that other groups may have a later layout. Until all groups have shown theirs,
    /// the number does not change.
    /// </summary>
    public bool IsInDoubt { get; init; }

    public bool IsSettled => Slice is null && !IsInDoubt && !Pending.Any();

    /// <summary>The ranges whose home is not the wanted one, in order.</summary>
    public IEnumerable<Slice> Pending => Homes.Ranges.SelectMany(range => Rules.Map.In(range.Keys)
        .Where(wanted => wanted.Home != range.Home)
        .Select(wanted => new Slice(wanted.Keys, range.Home, wanted.Home)));

    /// <summary>The names of all groups that have keys, or are about to.</summary>
    public IEnumerable<string> Groups => Homes.Groups.Union(Rules.Map.Groups, StringComparer.Ordinal);

    /// <summary>The layout of a cluster that has stored none: each space has its prefix.</summary>
    public static Layout FromSpaces(IEnumerable<string> spaces)
    {
        var rules = new LayoutRules(spaces.Select(space => new LayoutRule(space, Home.In(space))));
        return new Layout(0, rules.Map, rules);
    }

    public string OwnerOf(ReadOnlySpan<byte> key) => SystemKeys.Contains(key) ? RaftGroup.MainName : Homes.At(key).OwnerOf(key);

    /// <summary>The group that has all possible keys with the prefix; null if they are in several homes or stems.</summary>
    public string? OwnerOfAll(ReadOnlyMemory<byte> prefix) => Homes.At(prefix.Span) is var home
        && Homes.IsAll(KeyInterval.ForPrefix(prefix), home) && (!home.IsSpread || home.StemLengthOf(prefix.Span) is not null)
            ? home.OwnerOf(prefix.Span)
            : null;

    /// <summary>Whether the keys are in group 0, and are wanted there.</summary>
    public bool StaysInMain(KeyInterval keys) => Homes.IsAll(keys, Home.Main) && Rules.Map.IsAll(keys, Home.Main);

    /// <summary>The ranges in which the group has keys by this layout, and whose home the other layout changes.</summary>
    public IEnumerable<KeyInterval> RangesChangedBy(Layout other, string group) => Homes.Ranges
        .Where(range => range.Home.Groups.Contains(group, StringComparer.Ordinal))
        .SelectMany(range => other.Homes.In(range.Keys).Where(later => later.Home != range.Home))
        .Select(range => range.Keys);

    /// <summary>Whether keys have moved into the group between the earlier layout and this one.</summary>
    public bool HasBroughtKeys(string group, Layout earlier) => earlier.Number < Number && HasMoreKeys(group, earlier);

    /// <summary>Whether the group has keys by this layout that another group has by the other layout.</summary>
    public bool HasMoreKeys(string group, Layout other) => Homes.Ranges
        .Where(range => range.Home.Groups.Contains(group, StringComparer.Ordinal))
        .Any(range => other.Homes.In(range.Keys).Any(before => !range.Home.AddsNoKeys(group, before.Home)));

    /// <summary>The prefixes under which the group has keys. The empty prefix stands for any key.</summary>
    public IEnumerable<string> PrefixesOf(string group) => Homes.Ranges
        .Where(range => range.Home.Groups.Contains(group, StringComparer.Ordinal))
        .Select(range => Rules.All.LastOrDefault(rule => rule.Keys.Contains(range.Keys.Start.Span) && rule.Home.IsSpread)?.Prefix ?? "")
        .Select(prefix => group.EndsWith('/') ? group : prefix)
        .Distinct(StringComparer.Ordinal);

    public bool IsClosed(ReadOnlySpan<byte> key) =>
        Slice?.Keys.Contains(key) == true || (IsInDoubt && !SystemKeys.Contains(key) && Homes.At(key) != Rules.Map.At(key));

    public bool IsAnyClosed(KeyInterval keys) =>
        Slice?.Keys.Intersect(keys).IsEmpty == false || (IsInDoubt && Pending.Any(pending => !pending.Keys.Intersect(keys).IsEmpty));

    /// <summary>The next layout, in which the slice stays where it was. A restore continues.</summary>
    public Layout Reopened() => this with { Number = Number + 1, Slice = Slice is { IsRestore: true } ? Slice : null };

    /// <summary>
    /// This layout for a group that may have missed later ones. Any of the group's keys may have moved, and the later layout would delete
    /// a write to such a key. So all keys are closed.
    /// </summary>
    public Layout InDoubt() => this with { IsInDoubt = true, Slice = Slice is { IsRestore: true } ? Slice : Slice.ForDoubt };

    public Layout Closing(Slice slice) => this with { Number = Number + 1, Slice = slice };

    public Layout Switched(long keys) =>
        Reopened() with { Homes = Homes.With(Slice!.Keys, Slice.To), KeysMoved = KeysMoved + keys, Obstacle = "" };

    /// <summary>The next layout after an empty space was created.</summary>
    public Layout WithSpace(string prefix)
    {
        var rule = new LayoutRule(prefix, Home.In(prefix));
        return Reopened() with { Homes = Homes.With(rule.Keys, rule.Home), Rules = new LayoutRules(Rules.All.Append(rule)) };
    }

    /// <summary>The next layout after a space was deleted. Its keys belong to group 0 again.</summary>
    public Layout WithoutSpace(string prefix) => Reopened() with
    {
        Homes = HomeMap.Of(Homes.Ranges.Select(range => range.Home.Group == prefix ? range with { Home = Home.Main } : range)),
        Rules = new LayoutRules(Rules.All.Select(rule => rule.Home.Group == prefix ? rule with { Home = Home.Main } : rule)),
    };
}
