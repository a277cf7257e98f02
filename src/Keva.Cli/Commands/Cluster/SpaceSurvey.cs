using System.Globalization;
using Keva.Api;
using Keva.Client;
using Keva.Client.Operations;

namespace Keva.Cli.Commands.Cluster;

/// <summary>
/// The state of the spaces that the caller may see. Spaces are key prefixes with a Raft group of their own.
/// </summary>
internal sealed class SpaceSurvey(IReadOnlyList<KevaSpace> spaces)
{
    private const int MaxLines = 5;

    /// <summary>Asks the node for the spaces. If the node's release does not support spaces, the result is empty.</summary>
    public static async Task<SpaceSurvey> CollectAsync(NodeConnection node, CancellationToken cancellation)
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

    /// <summary>One line for each space that has a problem, the worst first. If there are many, the last line counts the rest.</summary>
    public IEnumerable<string> Problems
    {
        get
        {
            var unhealthy = spaces.Where(space => !IsHealthy(space)).OrderBy(space => space.Health.HasQuorum == true).ToArray();
            var lines = unhealthy.Take(MaxLines).Select(space => $"{space.Prefix}: {space.Health.Sentence}");
            return unhealthy.Length <= MaxLines
                ? lines
                : lines.Append(string.Create(CultureInfo.InvariantCulture, $"and {unhealthy.Length - MaxLines} more (keva space list)"));
        }
    }

    /// <summary>Sums up the spaces for a cluster whose nodes do not do that themselves, because they have an older release.</summary>
    public SpaceSummary Summarize() => spaces.Count == 0 ? SpaceSummary.None : new SpaceSummary
    {
        Count = spaces.Count,
        Whole = spaces.Count(IsHealthy),
        WithoutQuorum = spaces.Count(space => space.Health.HasQuorum == false),
        Unknown = spaces.Count(space => space.Health.HasQuorum is null),
        Spare = spaces.Min(space => space.Health.HasQuorum switch { true => space.Health.Survives, false => -1, null => 0 }),
        Needed =
        [
            .. spaces.SelectMany(space => space.Members.Except(space.Health.MayStop, StringComparer.Ordinal))
                .Distinct(StringComparer.Ordinal),
        ],
    };

    private static bool IsHealthy(KevaSpace space) => space.Health is { HasQuorum: true, Problems.Count: 0 };
}
