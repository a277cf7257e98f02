using System.Collections.Immutable;
using Keva.Node.Base;
using Keva.Node.Base.Network;
using Keva.Node.Configuration;
using Keva.Node.Contracts;
using Keva.Node.Security.Tls;
using Keva.Node.Transport;
using Keva.Store.Commands;

namespace Keva.Node.Membership;

/// <summary>What a node's settings say about the node and its cluster.</summary>
/// <param name="Identity">The node's name.</param>
/// <param name="ClusterName">The name of its cluster.</param>
/// <param name="PeerEndpoint">Where other nodes reach it.</param>
/// <param name="HttpEndpoint">Where users reach it.</param>
/// <param name="InitialMembers">The members that a new cluster begins with; empty if the node joins a cluster.</param>
/// <param name="JoinAddresses">Where the node looks for a cluster to join.</param>
/// <param name="ElectionTimeout">How long the node waits to hear from a leader before it starts an election.</param>
/// <param name="Tls">Whether the node accepts and opens plain connections, TLS connections, or both.</param>
/// <param name="Rules">The settings that decide which nodes become members.</param>
/// <param name="Transport">The settings for connections to other nodes.</param>
internal sealed record MembershipOptions(
    string Identity,
    string ClusterName,
    HostAndPort PeerEndpoint,
    HostAndPort HttpEndpoint,
    ImmutableArray<InitialMember> InitialMembers,
    ImmutableArray<HostAndPort> JoinAddresses,
    TimeSpan ElectionTimeout,
    TlsMode Tls,
    MembershipSettings Rules,
    TransportSettings Transport)
{
    /// <summary>Whether the node adopts the name of the cluster that it joins, because its settings name no cluster.</summary>
    public bool AdoptsClusterName { get; init; }

    /// <summary>The version that the node reports to other nodes.</summary>
    public string Version { get; init; } = NodeVersion.Text;

    /// <summary>The URL at which the node serves etcd's protocol; empty if it does not.</summary>
    internal string EtcdUrl { get; init; } = "";

    /// <summary>The command version at which the node wants to form a new cluster.</summary>
    internal int WantedCommandVersion { get; init; } = CommandVersions.Latest;

    /// <inheritdoc cref="StartOptions.NewCluster"/>
    internal bool IsNewCluster { get; init; }

    /// <summary>
    /// Whether this node may once have been a member of the peer's cluster. If the settings name no cluster, the node may have adopted any
    /// name.
    /// </summary>
    internal bool MayBeClaimedBy(PeerHello remote) => AdoptsClusterName || remote.ClusterName == ClusterName;
}
