using System.Collections.Immutable;
using System.Globalization;

namespace Keva.Node.Contracts;

/// <summary>
/// How far a watch has come. In one Raft group, that is a revision: <c>12</c>. Over several groups, it is the revision of group 0, and then
/// each space's group with its revision: <c>12,3:40,5:41</c>.
/// </summary>
/// <remarks>
/// If all groups share one order, a revision is enough. A watch that resumes from an older cursor names the groups in which it is still
/// ahead of that revision, always including group 0: <c>12,0:12,3:40</c>.
/// </remarks>
internal sealed record WatchCursor(long Revision, IReadOnlyDictionary<uint, long> Spaces)
{
    /// <summary>The watch has all changes of all groups up to this revision.</summary>
    public long Common => Spaces.ContainsKey(0) ? Revision : Spaces.Values.Append(Revision).Min();

    /// <summary>The revision of each group that the cursor names; null for a plain revision.</summary>
    public IReadOnlyDictionary<uint, long>? ByGroup => Spaces.Count == 0
        ? null
        : new SortedDictionary<uint, long>(Spaces.ToDictionary()) { [0] = Spaces.GetValueOrDefault(0u, Revision) };

    public static WatchCursor? At(long? revision) => revision is { } known ? new(known, ImmutableDictionary<uint, long>.Empty) : null;

    public static WatchCursor? Parse(ReadOnlySpan<char> text)
    {
        var parts = text.Split(',');
        var spaces = new Dictionary<uint, long>();
        if (!parts.MoveNext() || !long.TryParse(text[parts.Current], NumberStyles.None, CultureInfo.InvariantCulture, out var first))
        {
            return null;
        }

        while (parts.MoveNext())
        {
            var part = text[parts.Current];
            var colon = part.IndexOf(':');
            if (colon < 0
                || !uint.TryParse(part[..colon], NumberStyles.None, CultureInfo.InvariantCulture, out var group)
                || !long.TryParse(part[(colon + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out var revision)
                || !spaces.TryAdd(group, revision))
            {
                return null;
            }
        }

        return new WatchCursor(first, spaces);
    }
}
