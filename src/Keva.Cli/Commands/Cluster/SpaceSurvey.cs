using System.Globalization;
using Keva.Cli.Connection;
using Keva.Client.Operations;

namespace Keva.Cli.Commands.Cluster;

/// <summary>
/// The state of the spaces that the caller may see. Spaces are key prefixes with a Raft group of their own.
/// </summary>
internal sealed class SpaceSurvey(IReadOnlyList<KevaSpace> spaces)
{
    private const int MaxLines = 5;

    public static async Task<SpaceSurvey> CollectAsync(NodeConnection node, CancellationToken cancellation) =>
        new(await node.Keys.Operations.GetSpacesAsync(cancellation));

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

    private static bool IsHealthy(KevaSpace space) => space.Health is { HasQuorum: true, Problems.Count: 0 };
}
