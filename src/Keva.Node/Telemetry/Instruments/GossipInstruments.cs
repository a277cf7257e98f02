using System.Diagnostics.Metrics;
using Keva.Node.Contracts.Statistics;
using Keva.Serf;

namespace Keva.Node.Telemetry.Instruments;

/// <summary>The metrics <c>keva_gossip_…</c>: the nodes known through gossip.</summary>
internal static class GossipInstruments
{
    public static void Add(Meter meter, GossipStatistics gossip)
    {
        meter.CreateObservableGauge(
            "keva_gossip_members", () => Members(gossip), description: "Members of the gossip by status, including Serf agents.");
        meter.CreateObservableGauge(
            "keva_gossip_health_score",
            () => gossip.HealthScore,
            description: "0 if this node keeps up; higher if it misses answers, and then gives others more time.");
        meter.CreateObservableCounter(
            "keva_gossip_probes_total", () => gossip.Probes, description: "How often this node probed another one.");
        meter.CreateObservableCounter(
            "keva_gossip_probes_failed_total",
            () => gossip.FailedProbes,
            description: "Probes without an answer, neither to this node nor to the nodes that it asked for help.");
        meter.CreateObservableCounter(
            "keva_gossip_refused_messages_total",
            () => gossip.RefusedMessages,
            description: "Gossip messages that this node refused: damaged, forged, or encrypted with an unknown key.");
        meter.CreateObservableCounter(
            "keva_gossip_dropped_packets_total",
            () => gossip.Dropped,
            description: "Gossip packets that this node could not send, or that arrived faster than it could handle them.");
    }

    private static IEnumerable<Measurement<long>> Members(GossipStatistics gossip) =>
    [
        Measure.Tagged(gossip.Members(MemberStatus.Alive), "status", "alive"),
        Measure.Tagged(gossip.Members(MemberStatus.Leaving), "status", "leaving"),
        Measure.Tagged(gossip.Members(MemberStatus.Left), "status", "left"),
        Measure.Tagged(gossip.Members(MemberStatus.Failed), "status", "failed"),
    ];
}
