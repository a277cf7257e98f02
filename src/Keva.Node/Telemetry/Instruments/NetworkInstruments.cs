using System.Diagnostics.Metrics;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Statistics;
using Keva.Node.Gateway;
using Keva.Node.Transport;

namespace Keva.Node.Telemetry.Instruments;

/// <summary>The metrics <c>keva_network_…</c>: the connections to other nodes, labeled with the name of the other node.</summary>
internal static class NetworkInstruments
{
    private static readonly double[] RoundTripBounds =
        [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1];

    /// <param name="meter">The meter to which the instruments are added.</param>
    /// <param name="views">Knows the members of the cluster.</param>
    /// <param name="traffic">Counts the messages between nodes.</param>
    /// <param name="gossip">Measures the round trips of gossip.</param>
    /// <param name="rejectedConnections">Returns the number of rejected connections.</param>
    public static void Add(
        Meter meter, ClusterViewHolder views, PeerTraffic traffic, GossipStatistics gossip, Func<long> rejectedConnections)
    {
        meter.CreateObservableCounter(
            "keva_network_peer_sent_bytes_total",
            () => PerPeer(traffic, counters => counters.SentBytes),
            "By",
            "Bytes sent to a peer: messages of Raft, snapshots and requests of clients.");
        meter.CreateObservableCounter(
            "keva_network_peer_received_bytes_total",
            () => PerPeer(traffic, counters => counters.ReceivedBytes),
            "By",
            "Bytes received from a peer: messages of Raft, snapshots and requests of clients.");
        meter.CreateObservableCounter(
            "keva_network_peer_dropped_messages_total",
            () => PerPeer(traffic, counters => counters.DroppedMessages),
            description: "Messages to a peer that this node dropped because too many bytes waited. Raft sends them again.");
        meter.CreateObservableGauge(
            "keva_network_peer_connected", () => Connected(views.Current), description: "1 if this node has connections to the peer.");
        meter.CreateObservableGauge(
            "keva_network_peer_relayed",
            () => PerPeer(traffic, counters => Measure.Flag(counters.Relay is not null)),
            description: "1 if this node reaches the peer through a third member, because the direct link has failed.");
        meter.CreateObservableCounter(
            "keva_network_peer_lane_moves_total",
            () => PerPeer(traffic, counters => counters.LaneMoves),
            description: "Connections to the peer that this node replaced after a stall, or to return from a relay.");
        meter.CreateObservableGauge(
            "keva_network_relayed_connections", () => (long)traffic.Splices, description: "Connections that this node relays for others.");
        meter.CreateObservableGauge(
            "keva_network_peer_lag_entries",
            () => Lags(views.Current, views.Statistics),
            description: "On the leader: log entries that the peer has not stored yet.");
        meter.CreateObservableCounter(
            "keva_network_rejected_connections_total",
            rejectedConnections,
            description: "Connections that this node closed, because the other side may not connect or sent invalid data.");
        var roundTrips = meter.Seconds(
            "keva_network_peer_round_trip_time_seconds", "Time from a gossip ping to its answer.", RoundTripBounds);
        gossip.RoundTripMeasured += (name, time) =>
        {
            // Gossip may know thousands of Serf agents. Measure only the members of the cluster.
            if (IsPeer(views.Current, name))
            {
                roundTrips.Record(time.TotalSeconds, new KeyValuePair<string, object?>("peer", name));
            }
        };
    }

    /// <summary>Returns how many log entries each peer is behind the leader. Empty if this node is not the leader.</summary>
    public static IEnumerable<(MemberView Peer, long Entries)> LagsOf(ClusterView view, ConsensusStatistics? consensus)
    {
        if (consensus is null || view.Leader.IsNone || view.Leader != view.Self)
        {
            yield break;
        }

        foreach (var member in view.Members)
        {
            if (member.Id != view.Self && member.MatchIndex is { } match)
            {
                yield return (member, Math.Max(0, consensus.LastIndex - match));
            }
        }
    }

    private static bool IsPeer(ClusterView view, string name)
    {
        foreach (var member in view.Members)
        {
            if (string.Equals(member.Name, name, StringComparison.Ordinal))
            {
                return true;
            }
        }

        return false;
    }

    private static IEnumerable<Measurement<long>> PerPeer(PeerTraffic traffic, Func<PeerCounters, long> number) =>
        traffic.All.Select(peer => Measure.Tagged(number(peer.Value), "peer", peer.Key));

    private static IEnumerable<Measurement<long>> Connected(ClusterView view) => view.Members
        .Where(member => member.Id != view.Self && member.Status != MemberStatus.Joining)
        .Select(member => Measure.Tagged(Measure.Flag(member.Status == MemberStatus.Up), "peer", member.Name));

    private static IEnumerable<Measurement<long>> Lags(ClusterView view, ConsensusStatistics? consensus) =>
        LagsOf(view, consensus).Select(lag => Measure.Tagged(lag.Entries, "peer", lag.Peer.Name));
}
