using Keva.Node.Contracts;
using Keva.Raft;

namespace Keva.Node.Transport.Links;

/// <summary>This node's lanes to one other member, and their route. The lock of <see cref="LinkMonitor"/> protects it.</summary>
internal sealed class MemberLink(PeerTarget member, RoutePolicy policy)
{
    private CancellationTokenSource outdated = new();
    private NodeId relay;
    private int disconnectedTicks;

    public PeerTarget Member { get; set; } = member;

    public RoutePolicy Policy => policy;

    public List<OutboundLane> Lanes { get; } = [];

    /// <summary>Cancelled when the route changes, so that no attempt on a broken route waits for its timeout.</summary>
    public CancellationToken Outdated => outdated.Token;

    /// <summary>Whether the member can be this node's relay, or the target of a splice in this node.</summary>
    public bool IsDirect => policy.Relay.IsNone && Lanes.Exists(static lane => lane.Route.Relay is null);

    /// <summary>The name of the member through which a working lane goes; null if there is no such lane.</summary>
    public string? RelayInUse => policy.IsStalled ? null : Lanes.Find(static lane => lane.Route.Relay is not null)?.Route.Relay!.Name;

    /// <summary>Call this once in each tick.</summary>
    public int CountStalledTicks()
    {
        var isConnected = Lanes.Exists(static lane => lane.Name == PeerLane.Control)
            && Lanes.Exists(static lane => lane.Name == PeerLane.Bulk);
        var worst = disconnectedTicks = isConnected ? 0 : disconnectedTicks + 1;
        foreach (var lane in Lanes)
        {
            worst = Math.Max(worst, lane.Association.CountStalledTicks());
        }

        return worst;
    }

    /// <summary>The lane has a new connection. That connection is as good as a later one, unless the route has changed meanwhile.</summary>
    public void OnConnected(OutboundLane lane) =>
        lane.Generation = (lane.Route.Relay?.Node ?? NodeId.None) == policy.Relay ? policy.Generation : -1;

    public void CancelOutdatedAttempts()
    {
        if (relay != policy.Relay)
        {
            relay = policy.Relay;
            _ = outdated.CancelAsync();
            outdated = new CancellationTokenSource();
        }
    }
}
