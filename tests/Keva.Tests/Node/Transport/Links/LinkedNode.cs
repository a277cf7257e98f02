using Keva.Node.Configuration;
using Keva.Node.Contracts;
using Keva.Node.Hosting;
using Keva.Node.Hosting.Settings;
using Keva.Node.Security;
using Keva.Node.Transport;
using Keva.Node.Transport.Links;
using Keva.Node.Transport.Tcp;
using Keva.Raft;
using Keva.Tests.Node.Security;
using Keva.Tests.Node.Security.Admission;
using Microsoft.Extensions.Logging.Abstractions;

namespace Keva.Tests.Node.Transport.Links;

/// <summary>The network of one node with TLS, on loopback, without the rest of the node.</summary>
internal sealed class LinkedNode : IAsyncDisposable
{
    private readonly StandaloneActorSystem actors;

    public LinkedNode(ulong id, CertificateFolder folder, Func<PeerNetworkOptions, PeerNetworkOptions>? change = null)
    {
        var name = $"host{id}";
        folder.Issue(name);
        var settings = SettingsLoader.Load(new StartOptions { Set = folder.SettingsOf(name) }).Settings!;
        var transport = settings.Transport with { HandshakeTimeout = TimeSpan.FromMinutes(1) };
        Options = new PeerNetworkOptions(transport, new TestAdmission().Peers, TestNetwork.Resolver);
        Certificates = new CertificateStore(settings.Security);
        Hello = new PeerHello("keva", new ClusterId(1), new NodeId(id), name, "", "", "", null);
        Inbound = new RecordingPeers(Hello);
        Network = new RemotePeerNetwork(name, Hello.Node, change?.Invoke(Options) ?? Options, new PeerTls(Certificates))
        {
            AdoptGossip = null,
        };
        Network.Listen("127.0.0.1", 0, Inbound);
        actors = StandaloneActorSystem.Start(settings, Network.Setup, Akka.Configuration.Config.Empty, NullLoggerFactory.Instance);
        Network.Attach(actors.Actors);
    }

    public PeerNetworkOptions Options { get; }

    public CertificateStore Certificates { get; }

    public PeerHello Hello { get; }

    public RecordingPeers Inbound { get; }

    public RemotePeerNetwork Network { get; }

    public RouteDialer Dialer => new(Options, new PeerTls(Certificates));

    public int Port => Network.LocalEndPoints[0].Port;

    public PeerTarget Target => At(Port);

    public PeerTarget At(int port) => new(Hello.Name, Hello.Node, new MemberAddresses($"127.0.0.1:{port}", ""));

    /// <summary>Opens both lanes to each member, and returns the bulk lane to the last one.</summary>
    public async Task<IPeerConnection> ConnectAsync(params PeerTarget[] members)
    {
        IPeerConnection last = null!;
        foreach (var member in members)
        {
            foreach (var lane in new[] { PeerLane.Control, PeerLane.Bulk })
            {
                var events = new RecordingEvents();
                last = Network.Connect(member.Addresses.PeerAddress, lane, Hello, events);
                await events.Connected;
            }
        }

        Network.SetMembers(members);
        return last;
    }

    public async ValueTask DisposeAsync()
    {
        await Network.DisposeAsync();
        await actors.DisposeAsync();
        Certificates.Dispose();
    }
}
