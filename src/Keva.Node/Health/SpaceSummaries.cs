using Keva.Api;

namespace Keva.Node.Health;

/// <summary>Sums up the health of spaces.</summary>
internal static class SpaceSummaries
{
    public static SpaceSummary Summarize(IReadOnlyList<SpaceHealth> spaces) => spaces.Count == 0 ? SpaceSummary.None : new SpaceSummary
    {
        Count = spaces.Count,
        Parts = spaces.Count(space => SpreadModel.IsPart(space.Prefix)),
        Whole = spaces.Count(space => space.IsHealthy),
        WithoutQuorum = spaces.Count(space => space is { HasMajority: false, IsRestoring: false }),
        Lost = spaces.Count(space => space.IsLost),
        Restoring = spaces.Count(space => space.IsRestoring),
        Unknown = spaces.Count(space => space.HasMajority is null),
        Spare = spaces.Min(space => space.Spare),
        Needed = NamesOf(spaces.SelectMany(space => space.Needed)),
        Missing = NamesOf(spaces.SelectMany(space => space.Missing)),
    };

    private static string[] NamesOf(IEnumerable<MemberHealth> members) =>
        [.. members.Select(member => member.Name).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];
}
