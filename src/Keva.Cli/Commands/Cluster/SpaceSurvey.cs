using System.Globalization;
using Keva.Client;
using Keva.Client.Operations;

namespace Keva.Cli.Commands.Cluster;

/// <summary>
/// The state of all spaces, which are key prefixes with a Raft group of their own. Stopping a member is safe only if every space, as well
/// as the cluster, can do without that member.
/// </summary>
internal sealed class SpaceSurvey(IReadOnlyList<KevaSpace> spaces)
{
    /// <summary>Asks the node for the spaces. If the node's release does not support spaces, the result is empty.</summary>
    public static async Task<SpaceSurvey> TakeAsync(NodeConnection node, CancellationToken cancellation)
    {
        try
        {
            return new SpaceSurvey(await node.Keys.Operations.GetSpacesAsync(cancellation));
        }
        catch (KevaException exception) when (exception.Code is "not_found")
        {
            return new SpaceSurvey([]);
        }
    }

    public IReadOnlyList<KevaSpace> Spaces => spaces;

    /// <summary>How many more failures every space tolerates; null if there is no space.</summary>
    public int? Survives => spaces.Count == 0 ? null : spaces.Min(space => space.Health.HasQuorum == true ? space.Health.Survives : 0);

    /// <summary>Whether all replicas of all spaces serve requests.</summary>
    public bool IsHealthy => spaces.All(space => space.Health is { HasQuorum: true, Problems.Count: 0 });

    /// <summary>One line about all spaces, and one for each space that has a problem. Empty if there is no space.</summary>
    public IEnumerable<string> Sentences =>
    [
        .. spaces.Count == 0
            ? []
            : new[] { string.Create(CultureInfo.InvariantCulture, $"{spaces.Count(IsWell)} of {spaces.Count} have all their members") },
        .. spaces.Where(space => !IsWell(space)).Select(space => $"{space.Prefix}: {space.Health.Sentence}"),
    ];

    /// <summary>Whether every space still accepts writes if this member stops.</summary>
    public bool MayStop(string member) =>
        spaces.All(space =>
            !space.Members.Contains(member, StringComparer.Ordinal) || space.Health.MayStop.Contains(member, StringComparer.Ordinal));

    private static bool IsWell(KevaSpace space) => space.Health is { HasQuorum: true, Problems.Count: 0 };
}
