using Keva.Store;
using Keva.Store.Spaces;

namespace Keva.Node.Placement.Removals;

/// <summary>
/// Below command version 11, finds the marks of removals that an operator has given up, so that their members can get replicas again. This
/// class uses monotonic time. With a short time to live, a new leader whose clock is ahead would expire the mark of a running removal.
/// </summary>
internal sealed class LeavingMarkExpiry
{
    private static readonly TimeSpan MaxAge = TimeSpan.FromMinutes(2);

    private Dictionary<LeavingMark, TimeSpan> firstSeen = [];

    /// <summary>Call this regularly on every node. Returns a mark that nobody has renewed for a long time; null if there is none.</summary>
    public LeavingMark? FindExpired(SpaceTable table, TimeSpan now)
    {
        firstSeen = table.Marks.ToDictionary(mark => mark, mark => firstSeen.GetValueOrDefault(mark, now));
        return table.Marks.Where(mark => now - firstSeen[mark] >= MaxAge).Cast<LeavingMark?>().FirstOrDefault();
    }
}
