using Keva.Node.Base.Text;
using Keva.Node.Gateway;

namespace Keva.Node.Telemetry.Warnings;

/// <summary>Warns if the failure of one zone would stop the main Raft group, although there are enough zones to prevent it.</summary>
internal sealed class ZoneRule : IWarningRule
{
    // With fewer zones, or fewer voters, one zone always has at least half of the voters.
    private const int MinZonesAndVoters = 3;

    private static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(30);

    private readonly ConditionTimer condition = new();

    public string Code => "zone_at_risk";

    public Finding? Evaluate(NodeMeasurements measurements)
    {
        var voters = measurements.View.Members.Count(IsVoter);
        var zones = measurements.View.Members.Where(member => member.Zone.Length > 0)
            .GroupBy(member => member.Zone, StringComparer.Ordinal)
            .ToArray();
        var fullest = zones.MaxBy(zone => zone.Count(IsVoter));
        var isAtRisk = Math.Min(zones.Length, voters) >= MinZonesAndVoters && 2 * fullest!.Count(IsVoter) >= voters;
        return condition.Update(isAtRisk, measurements.Now) < GracePeriod
            ? null
            : new Finding(
                $"If the zone '{fullest!.Key}' fails, the keys outside of spaces take no writes: at least half of the voters are there "
                + $"({NameList.Join(fullest.Where(IsVoter).Select(member => member.Name))}).",
                "Add a node in another zone. If the new node stays a learner, let a voter of the crowded zone leave and join again: "
                + "the leader prefers new voters from zones that have few.");
    }

    private static bool IsVoter(MemberView member) => member.Role != MemberRole.Learner;
}
