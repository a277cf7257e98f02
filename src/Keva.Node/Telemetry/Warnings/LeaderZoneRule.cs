using System.Collections.Immutable;
using Keva.Node.Base.Text;

namespace Keva.Node.Telemetry.Warnings;

/// <summary>Warns if <c>membership.leader-zones</c> has no effect, most often because of a typing error.</summary>
internal sealed class LeaderZoneRule(ImmutableArray<string> leaderZones) : IWarningRule
{
    // Gossip brings the zones of the other members.
    private static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(10);

    private readonly ConditionTimer condition = new();

    public string Code => "no_leader_zone";

    public Finding? Evaluate(NodeMeasurements measurements)
    {
        var isUnmatched = !leaderZones.IsEmpty && measurements.View.Members is [_, ..] members
            && !members.Any(member => leaderZones.Contains(member.Zone, StringComparer.Ordinal));
        return condition.Update(isUnmatched, measurements.Now) < GracePeriod
            ? null
            : new Finding(
                $"membership.leader-zones names {NameList.Join(leaderZones)}, but no member is known to be there.",
                "Compare the setting with each node's membership.zone. Until a node has such a zone, any node may lead.");
    }
}
