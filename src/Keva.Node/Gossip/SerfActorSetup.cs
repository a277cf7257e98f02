using Keva.Node.Contracts;
using Keva.Node.Contracts.Statistics;
using Keva.Node.Security.Tls;
using Keva.Raft;
using Keva.Serf;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Gossip;

/// <summary>The settings and dependencies of a node's gossip.</summary>
/// <param name="Node">The node's id.</param>
/// <param name="Name">The node's name. No other node in the gossip pool may have it.</param>
/// <param name="ClusterName">The name of the node's cluster.</param>
/// <param name="Cluster">The id of the node's cluster; none while the node is in no cluster.</param>
/// <param name="PeerAddress">The address at which other nodes reach this one.</param>
/// <param name="HttpAddress">The address at which users reach this node.</param>
/// <param name="Version">The version of the node's software.</param>
/// <param name="Settings">The timing of the protocol.</param>
/// <param name="Network">Sends and receives messages.</param>
/// <param name="Clock">Monotonic time.</param>
/// <param name="Random">The source of the protocol's random choices.</param>
/// <param name="Keys">The encryption keys.</param>
/// <param name="Logger">Receives the log lines.</param>
/// <param name="Statistics">Receives the statistics.</param>
internal sealed record SerfActorSetup(
    NodeId Node,
    string Name,
    string ClusterName,
    ClusterId Cluster,
    string PeerAddress,
    string HttpAddress,
    string Version,
    GossipSettings Settings,
    IGossipNetwork Network,
    TimeProvider Clock,
    Random Random,
    IGossipKeys Keys,
    ILogger Logger,
    GossipStatistics Statistics)
{
    /// <summary>
    /// The node's current step in the cluster's migration to TLS. The step also decides whether the node still accepts and sends
    /// unencrypted gossip.
    /// </summary>
    public TlsMode Tls { get; init; }

    /// <summary>The node's zone; empty for none.</summary>
    public string Zone { get; init; } = "";

    /// <summary>The URL at which the node serves etcd's protocol; empty if it does not.</summary>
    internal string EtcdUrl { get; init; } = "";
}

/// <summary>What gossip needs for encryption: keys that are stored on the disk, and nonces.</summary>
internal interface IGossipKeys
{
    /// <summary>The keys with which the node starts.</summary>
    Keyring Initial { get; }

    /// <summary>A cryptographic random number generator.</summary>
    NonceSource Nonces { get; }

    /// <summary>
    /// Stores the keyring on disk. Returns at once. When the write has finished, calls back with null on success, or with the error.
    /// </summary>
    void Save(Keyring keyring, Action<string?> saved);
}
