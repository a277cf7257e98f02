using System.Globalization;

namespace Keva.Node.Base.Contracts;

/// <summary>
/// How far a watch has come. In one Raft group, that is a revision: <c>12</c>. Over several groups, it is the revision of group 0, and then
/// each space's group with its revision: <c>12,3:40,5:41</c>.
/// </summary>
internal sealed record WatchCursor(long Revision, IReadOnlyDictionary<uint, long> Spaces)
{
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
