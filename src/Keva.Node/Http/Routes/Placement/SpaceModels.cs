using System.Text;
using Keva.Api;
using Keva.Node.Health;
using Keva.Node.Http.Routes.Cluster;
using Keva.Node.Routing;
using Keva.Store.Spaces;

namespace Keva.Node.Http.Routes.Placement;

/// <summary>Builds the answers of <see cref="SpacesEndpoint"/>.</summary>
internal static class SpaceModels
{
    /// <param name="hasAnswered">Whether a member of the space has answered.</param>
    public static SpaceModel ToModel(Space space, SpaceHealth health, bool hasAnswered)
    {
        var known = SpaceMembers.Known(space);
        var removed = Sorted(health.Removed.Where(member => known.IsVoter(member.Id)).Select(member => member.Name));
        var hasSize = health is { Keys: not null, Bytes: not null };
        return new SpaceModel(
            Prefix: Encoding.UTF8.GetString(space.Prefix.Span),
            Leader: hasAnswered ? new ReportedLeader(health.Leader) : null,
            Keys: hasSize ? health.Keys : null,
            Bytes: hasSize ? health.Bytes : null,
            Members: Sorted(known.Members.Select(member => member.Name)),
            Removed: removed.Length > 0 ? removed : null,
            MovingTo: space.IsSettled ? null : Sorted(SpaceMembers.Wanted(space).Members.Select(member => member.Name)),
            IsEnding: space.IsEnding,
            IsLost: health.IsLost,
            IsRestoring: health.IsRestoring,
            Health: HealthModels.ToModel(health));
    }

    private static string[] Sorted(IEnumerable<string> names) => [.. names.Order(StringComparer.Ordinal)];
}
