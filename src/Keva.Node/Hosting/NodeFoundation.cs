using System.Net;
using Keva.Journal.Directories;
using Keva.Node.Contracts.Statistics;
using Keva.Node.Gossip;
using Keva.Node.Gossip.Sockets;
using Keva.Node.Hosting.Settings;
using Keva.Node.Security;
using Keva.Node.Security.Admission;
using Keva.Node.Security.Tls;
using Keva.Node.Transport;
using Keva.Node.Transport.Tcp;
using Keva.Raft;

namespace Keva.Node.Hosting;

/// <summary>
/// What a node needs before its actor system exists: the working directory, the journal and the network. The working directory contains the
/// node's identity. The actor system's configuration depends on the journal and the network.
/// </summary>
internal sealed class NodeFoundation(
    NodeSettings settings,
    WorkingDirectory directory,
    NodeJournal journal,
    RemotePeerNetwork network,
    SocketGossipNetwork gossip,
    NodeStatistics statistics,
    CertificateStore? certificates,
    KeyringFile gossipKeys,
    PeerAdmission admission) : IAsyncDisposable
{
    public NodeSettings Settings => settings;

    public WorkingDirectory Directory => directory;

    public NodeJournal Journal => journal;

    public RemotePeerNetwork Network => network;

    /// <summary>Shares the port of <see cref="Network"/>, and is not bound yet.</summary>
    public SocketGossipNetwork Gossip => gossip;

    public NodeStatistics Statistics => statistics;

    /// <summary>The node's certificate; null without TLS.</summary>
    public CertificateStore? Certificates => certificates;

    public KeyringFile GossipKeys => gossipKeys;

    public PeerAdmission Admission => admission;

    /// <exception cref="IOException">
    /// The working directory or a file for TLS cannot be used. The message says which one and why.
    /// </exception>
    public static NodeFoundation Open(NodeSettings settings)
    {
        if (AllowCheck.FindProblem(settings) is { } problem)
        {
            throw new IOException(problem.ToString());
        }

        var journal = NodeJournal.Create(settings);
        var certificates = settings.Security.Mode == TlsMode.Off ? null : new CertificateStore(settings.Security);
        var directory = WorkingDirectory.Open(
            settings.WorkingDirectory, settings.Identity, new NodeId(RandomId.Next()), journal: settings.Journal.Plugin);
        var gossipKeys = OpenGossipKeys(settings, directory);
        var admission = AdmissionFactory.ForPeers(settings, directory.Identity, gossipKeys);
        var gossip = new SocketGossipNetwork { Admission = admission };
        var statistics = new NodeStatistics();
        var resolver = new PeerResolver(Dns.GetHostAddressesAsync)
        {
            FindByGossip = (host, port) => MemberTags.FindAddress(statistics.Gossip.Pool, host, port),
        };
        var network = new RemotePeerNetwork(
            settings.Identity,
            directory.Identity.Node,
            new PeerNetworkOptions(settings.Transport, admission, resolver),
            certificates is null ? null : new PeerTls(certificates))
        {
            AdoptGossip = gossip.TryAdopt,
        };
        var known = settings.AdoptsClusterName && directory.Identity.ClusterName is { } name
            ? settings with { ClusterName = name }
            : settings;
        return new NodeFoundation(known, directory, journal, network, gossip, statistics, certificates, gossipKeys, admission);
    }

    public async ValueTask DisposeAsync()
    {
        await network.DisposeAsync();
        admission.Addresses.Dispose();
        certificates?.Dispose();
        directory.Dispose();
    }

    private static KeyringFile OpenGossipKeys(NodeSettings settings, WorkingDirectory directory)
    {
        try
        {
            return KeyringFile.Open(directory.DirectoryPath, settings.Gossip.EncryptKey);
        }
        catch
        {
            directory.Dispose();
            throw;
        }
    }
}
