using System.Security.Cryptography;
using Keva.Node.Base.Network;
using Keva.Node.Contracts;
using Keva.Node.Transport.Associations;
using Keva.Node.Transport.Tcp;
using Keva.Raft;

namespace Keva.Node.Transport.Links;

/// <summary>
/// Opens this node's lanes, and keeps the lanes to each member on the route that the member's <see cref="RoutePolicy"/> chooses.
/// Thread-safe. Probes and moves run on the thread pool, outside the lock.
/// </summary>
internal sealed class LinkMonitor(TransportSettings settings, RouteDialer dialer, PeerTraffic traffic, CancellationToken stopping)
{
    private const int MoveRetryTicks = 4;

    // The accepting end sends only Akka's heartbeats and receipts, and does not judge the lane. It only needs to free its memory.
    private const int ReverseAcknowledgementTicks = 240;

    private readonly Lock gate = new();
    private readonly Dictionary<NodeId, MemberLink> links = [];
    private readonly List<OutboundLane> lanes = [];
    private PeerHello? own;
    private long ticks;

    /// <summary>Sets the other members. Only these can be relays, or be reached through relays.</summary>
    public void SetMembers(IReadOnlyList<PeerTarget> members)
    {
        lock (gate)
        {
            foreach (var gone in links.Keys.Except(members.Select(member => member.Node)).ToArray())
            {
                traffic.Of(links[gone].Member.Name).Relay = null;
                links.Remove(gone);
                foreach (var link in links.Values.Where(link => link.Policy.Relay == gone))
                {
                    link.Policy.OnUnreachable();
                }
            }

            foreach (var member in members)
            {
                if (!links.TryGetValue(member.Node, out var link))
                {
                    var policy = new RoutePolicy(settings.DeadPeerTimeout, probe => StartProbe(links[member.Node], probe));
                    links.Add(member.Node, link = new MemberLink(member, policy));
                    link.Lanes.AddRange(lanes.Where(lane => lane.Association.Remote.Node == member.Node));
                }

                link.Member = member;
            }
        }
    }

    /// <summary>Opens a lane to the node at the address, and monitors the lane until it ends.</summary>
    /// <param name="associate">Takes over the connection, or disposes of it and throws.</param>
    public async Task<SocketAssociation> OpenAsync(
        string address, PeerLane name, PeerHello greeting, Func<EstablishedSocket, SocketAssociation> associate, CancellationToken closing)
    {
        while (true)
        {
            var (route, outdated) = BeginAttempt(address, greeting);
            using var attempt = CancellationTokenSource.CreateLinkedTokenSource(closing, outdated);
            var purpose = new ConnectionPurpose(PurposeKind.NewLane, NewLaneId());
            try
            {
                var association = associate(await dialer.DialAsync(route, name, greeting, purpose, attempt.Token));
                _ = MonitorAsync(new OutboundLane(name, association) { Route = route });
                return association;
            }
            catch (Exception exception) when (ConnectionErrors.IsDisconnect(exception) && !closing.IsCancellationRequested)
            {
                if (!outdated.IsCancellationRequested)
                {
                    OnAttemptFailed(route.Peer);
                    throw;
                }
            }
        }
    }

    public void Tick()
    {
        lock (gate)
        {
            if (++ticks % ReverseAcknowledgementTicks == 0)
            {
                lanes.ForEach(static lane => lane.Association.AcknowledgeProgress());
            }

            if (own is null)
            {
                return;
            }

            // A link that searches for a route is stalled, so it is never among its own relays.
            var relays = links.Values.Where(CanRelay).Select(static link => link.Member.Node);
            foreach (var link in links.Values)
            {
                link.Policy.Tick(link.CountStalledTicks(), relays);
                FollowPolicy(link);
                traffic.Of(link.Member.Name).Relay = link.RelayInUse;
            }
        }
    }

    /// <summary>A lane of the peer has arrived through the relay.</summary>
    public void OnPeerUses(NodeId peer, NodeId relay)
    {
        lock (gate)
        {
            if (peer != relay && links.TryGetValue(peer, out var link) && links.TryGetValue(relay, out var other) && CanRelay(other))
            {
                link.Policy.OnPeerUses(relay);
                FollowPolicy(link);
            }
        }
    }

    /// <summary>Compares the name, too, because a certificate proves a name and not an id.</summary>
    public bool IsMember(PeerHello node) => NameOf(node.Node) == node.Name;

    /// <summary>Null if the node is not a member.</summary>
    public string? NameOf(NodeId node)
    {
        lock (gate)
        {
            return links.GetValueOrDefault(node)?.Member.Name;
        }
    }

    public bool IsConnectedMember(NodeId node)
    {
        lock (gate)
        {
            return links.GetValueOrDefault(node) is { Lanes.Count: > 0 };
        }
    }

    /// <summary>The address at which this node has an open, direct lane to the member; null if there is no such lane.</summary>
    public string? DirectAddressOf(NodeId member)
    {
        lock (gate)
        {
            return links.GetValueOrDefault(member) is { IsDirect: true } link
                ? link.Lanes.FindLast(static lane => lane.Route.Relay is null)!.Route.Address
                : null;
        }
    }

    private static ulong NewLaneId() => BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))) | 1;

    private bool CanRelay(MemberLink link) => settings.Relay && link.IsDirect && !link.Policy.IsStalled;

    private PeerRoute RouteTo(MemberLink link, NodeId relay) =>
        new(link.Member.Node, link.Member.Addresses.PeerAddress, links.GetValueOrDefault(relay)?.Member);

    private (PeerRoute Route, CancellationToken Outdated) BeginAttempt(string address, PeerHello greeting)
    {
        lock (gate)
        {
            own = greeting;
            return links.Values.FirstOrDefault(known => known.Member.Addresses.PeerAddress == address) is { } link
                ? (RouteTo(link, link.Policy.Relay), link.Outdated)
                : (new PeerRoute(NodeId.None, address), CancellationToken.None);
        }
    }

    private void OnAttemptFailed(NodeId peer)
    {
        lock (gate)
        {
            if (links.GetValueOrDefault(peer) is { Lanes.Count: 0 } link)
            {
                link.Policy.OnUnreachable();
                FollowPolicy(link);
            }
        }
    }

    private async Task MonitorAsync(OutboundLane lane)
    {
        var peer = lane.Association.Remote.Node;
        lock (gate)
        {
            lanes.Add(lane);
            links.GetValueOrDefault(peer)?.Lanes.Add(lane);
            links.GetValueOrDefault(peer)?.OnConnected(lane);
        }

        await ((Task)lane.Association.Ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (gate)
        {
            lanes.Remove(lane);
            links.GetValueOrDefault(peer)?.Lanes.Remove(lane);
        }
    }

    private void StartProbe(MemberLink link, RouteProbe probe)
    {
        var (route, greeting) = (RouteTo(link, probe.Relay), own!);
        _ = Task.Run(ProbeAsync, stopping);

        async Task ProbeAsync()
        {
            var isAnswered = await dialer.ProbeAsync(route, greeting, stopping);
            lock (gate)
            {
                if (links.GetValueOrDefault(route.Peer) == link)
                {
                    link.Policy.OnFinished(probe, isAnswered);
                }
            }
        }
    }

    private void FollowPolicy(MemberLink link)
    {
        link.CancelOutdatedAttempts();
        foreach (var lane in link.Lanes)
        {
            if (lane.Generation != link.Policy.Generation && !lane.IsMoving && ticks >= lane.MayMoveAt)
            {
                StartMove(link, lane);
            }
        }
    }

    private void StartMove(MemberLink link, OutboundLane lane)
    {
        var (route, outdated, greeting) = (RouteTo(link, link.Policy.Relay), link.Outdated, own!);
        lane.IsMoving = true;
        _ = Task.Run(MoveAsync, stopping);

        async Task MoveAsync()
        {
            using var attempt = CancellationTokenSource.CreateLinkedTokenSource(outdated, stopping);
            var association = lane.Association;
            var hasMoved = await association.MoveAsync(
                () => dialer.RedialAsync(route, lane.Name, greeting, association.LaneId, attempt.Token));
            lock (gate)
            {
                lane.IsMoving = false;
                lane.MayMoveAt = hasMoved || outdated.IsCancellationRequested ? 0 : ticks + MoveRetryTicks;
                if (hasMoved)
                {
                    lane.Route = route;
                    link.OnConnected(lane);
                    traffic.Of(link.Member.Name).LaneMoved();
                }
            }
        }
    }
}
