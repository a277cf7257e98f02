using Keva.Node.Base.Health;
using Keva.Node.Base.Text;
using Keva.Node.Telemetry.Warnings;

namespace Keva.Node.Platform.Telemetry.Warnings;

/// <summary>Warns if a space lacks a replica, or accepts no writes. Every node checks all spaces.</summary>
internal sealed class SpaceRule : IWarningRule
{
    // How long the problem must last before the warning. Electing a leader takes less time than this.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private Dictionary<uint, Persistence> spaces = [];

    public string Code => "space_at_risk";

    public Finding? Judge(VitalSigns signs)
    {
        spaces = signs.Spaces.ToDictionary(space => space.Group, space => spaces.GetValueOrDefault(space.Group) ?? new Persistence());
        var atRisk = signs.Spaces.Where(space => spaces[space.Group].Note(!space.IsWhole, signs.Now) >= Timeout).ToArray();
        if (atRisk.Length == 0)
        {
            return null;
        }

        var worstFirst = atRisk.OrderBy(space => space.Spare).Select(space => space.Prefix);
        return new Finding(
            $"{string.Join("; ", SpaceAdvice.ProblemsOf(SpaceSummaries.Of(signs.Spaces)))}: {NameList.OfSpaces(worstFirst)}.",
            $"To do: {string.Join("; ", new HealthAdvice(signs.Health).ToDo)}.");
    }
}
