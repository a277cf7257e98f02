using Keva.Node.Base.Text;
using Keva.Node.Health;

namespace Keva.Node.Telemetry.Warnings;

/// <summary>Warns if a space lacks a replica, or accepts no writes. Every node checks all spaces.</summary>
internal sealed class SpaceRule : IWarningRule
{
    // How long the problem must last before the warning. Electing a leader takes less time than this.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private Dictionary<uint, ConditionTimer> spaces = [];

    public string Code => "space_at_risk";

    public Finding? Evaluate(NodeMeasurements measurements)
    {
        // A node that waits for a higher command version takes part in no space, so it knows nothing about their health.
        if (measurements.View.VersionWait is not null)
        {
            return null;
        }

        spaces =
            measurements.Spaces.ToDictionary(space => space.Group, space => spaces.GetValueOrDefault(space.Group) ?? new ConditionTimer());
        var atRisk =
            measurements.Spaces.Where(space => spaces[space.Group].Update(!space.IsHealthy, measurements.Now) >= Timeout).ToArray();
        if (atRisk.Length == 0)
        {
            return null;
        }

        var worstFirst = atRisk.OrderBy(space => space.Spare).Select(space => space.Prefix);
        return new Finding(
            $"{string.Join("; ", SpaceAdvice.ProblemsOf(SpaceSummaries.Summarize(measurements.Spaces)))}: "
            + $"{NameList.JoinSpaces(worstFirst)}.",
            $"To do: {string.Join("; ", new HealthAdvice(measurements.Health).Steps)}.");
    }
}
