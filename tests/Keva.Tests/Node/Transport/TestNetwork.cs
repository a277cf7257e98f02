using System.Net;
using Akka.Actor;
using Keva.Node.Configuration;
using Keva.Node.Contracts;
using Keva.Node.Gossip.Sockets;
using Keva.Node.Hosting;
using Keva.Node.Hosting.Settings;
using Keva.Node.Transport;
using Keva.Node.Transport.Tcp;
using Keva.Raft.Membership;
using Keva.Tests.Node.Security.Admission;
using Microsoft.Extensions.Logging.Abstractions;

namespace Keva.Tests.Node.Transport;

/// <summary>
/// A node's network with its own actor system, created on first use. A node that listens is host1; any other node is host2.
/// </summary>
internal sealed class TestNetwork(PeerNetworkOptions? options = null) : IPeerNetwork
{
    private static readonly NodeSettings Defaults = SettingsLoader.Load(new StartOptions()).Settings!;

    private RemotePeerNetwork? network;
    private StandaloneActorSystem? actors;
    private bool isDisposed;

    public SocketGossipNetwork? Gossip { get; init; }

    /// <summary>The node's identity if it listens.</summary>
    public RaftMember ListensAs { get; init; } = Samples.Host1;

    /// <summary>The settings for the actor system.</summary>
    public NodeSettings Settings { get; init; } = Defaults;

    /// <summary>Knows names only from the name servers.</summary>
    public static PeerResolver Resolver { get; } = new(Dns.GetHostAddressesAsync) { FindByGossip = (_, _) => null };

    /// <summary>Returns the default options with other settings.</summary>
    public static PeerNetworkOptions OptionsWith(Func<TransportSettings, TransportSettings> change) =>
        new(change(Defaults.Transport), new TestAdmission().Peers, Resolver);

    /// <summary>Null until first use.</summary>
    public ActorSystem? Actors => actors?.Actors;

    public IReadOnlyList<IPEndPoint> LocalEndPoints => network?.LocalEndPoints ?? [];

    public int HeldConnections => network?.HeldConnections ?? 0;

    public PeerTraffic Traffic => network!.Traffic;

    public void Listen(string host, int port, IInboundPeers inbound)
    {
        NetworkOf(ListensAs).Listen(host, port, inbound);
        Start();
    }

    public IPeerConnection Connect(string address, PeerLane lane, PeerHello greeting, IPeerConnectionEvents events)
    {
        var connecting = NetworkOf(Samples.Host2);
        Start();
        return connecting.Connect(address, lane, greeting, events);
    }

    public async ValueTask DisposeAsync()
    {
        isDisposed = true;
        await NetworkOf(Samples.Host2).DisposeAsync();
        if (actors is not null)
        {
            await actors.DisposeAsync();
        }
    }

    private RemotePeerNetwork NetworkOf(RaftMember member) =>
        network ??= new RemotePeerNetwork(member.Name, member.Id, options ?? OptionsWith(transport => transport))
        {
            AdoptGossip = Gossip is null ? null : Gossip.TryAdopt,
        };

    private void Start()
    {
        if (actors is null && !isDisposed)
        {
            actors = StandaloneActorSystem.Start(Settings, network!.Setup, Akka.Configuration.Config.Empty, NullLoggerFactory.Instance);
            network.Attach(actors.Actors);
        }
    }
}
