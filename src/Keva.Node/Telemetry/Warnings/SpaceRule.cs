using Keva.Node.Health;

namespace Keva.Node.Telemetry.Warnings;

/// <summary>
/// Warns if the next failure would stop the writes of a space, or if they have stopped already. Each node checks the spaces of which it has
/// a replica.
/// </summary>
internal sealed class SpaceRule : IWarningRule
{
    private const int LeastThatTolerates = 3;

    // How long the problem must last before the warning. Moving a replica or electing a leader takes less time than this.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private Dictionary<string, Persistence> spaces = new(StringComparer.Ordinal);

    public string Code => "space_at_risk";

    public Finding? Judge(VitalSigns signs)
    {
        // Forget the replicas that the node no longer has. If a later space has the same prefix, its delay before a warning must start from
        // zero.
        spaces = signs.Spaces.ToDictionary(
            space => space.Prefix, space => spaces.GetValueOrDefault(space.Prefix) ?? new Persistence(), StringComparer.Ordinal);
        var atRisk = new List<string>();
        foreach (var space in signs.Spaces)
        {
            var health = space.View.Health;
            var isAtRisk = health.HasMajority == false || health is { HasMajority: true, Spare: 0, Voters: >= LeastThatTolerates };
            if (spaces[space.Prefix].Note(isAtRisk, signs.Now) >= Patience)
            {
                atRisk.Add($"'{space.Prefix}': {new HealthAdvice(health).Sentence}");
            }
        }

        return atRisk.Count == 0
            ? null
            : new Finding(
                $"{(atRisk.Count == 1 ? "A space lacks" : "Spaces lack")} running members. {string.Join("; ", atRisk)}.",
                "Start the missing nodes again. If a majority of a space is left, other nodes take the replicas of a member "
                + "that has been silent for ten minutes. If it is lost for good, first back up a node that is left. "
                + "Then delete the space with keva space delete --force, create it again, and restore its keys.");
    }
}
