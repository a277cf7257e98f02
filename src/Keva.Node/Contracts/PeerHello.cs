using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Keva.Node.Security.Tls;
using Keva.Node.Transport;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Store.Commands;

namespace Keva.Node.Contracts;

/// <summary>
/// The purpose of a connection. One connection carries log entries and snapshots. Heartbeats, votes and answers use a second connection, so
/// that they never wait behind those large messages. Akka's messages between actor systems use a third connection, so that an application
/// cannot delay Raft's messages.
/// </summary>
internal enum PeerLane : byte
{
    Control = 0,
    Bulk = 1,

    /// <summary>The connection between actor systems. It is opened on demand, and not by <see cref="IPeerNetwork.Connect"/>.</summary>
    Actors = 2,
}

/// <summary>Identifies a cluster. It never changes. Zero means that the node belongs to no cluster yet.</summary>
internal readonly record struct ClusterId(ulong Value)
{
    public static readonly ClusterId None = new(0);

    public bool IsNone => Value == 0;

    /// <summary>Returns sixteen hexadecimal digits.</summary>
    public override string ToString() => Value.ToString("x16", System.Globalization.CultureInfo.InvariantCulture);
}

/// <summary>
/// A hash of the founders' names. The founders are the nodes that will form a new cluster together. If nodes find each other by gossip,
/// each may have seen different nodes so far, and so may choose different founders. If two nodes have different sets of founders, neither
/// may count the other as a founder.
/// </summary>
internal readonly record struct FounderSet(ulong Value)
{
    /// <summary>The founders are listed in the node's settings. The operator must give all nodes the same list.</summary>
    public static readonly FounderSet Listed = new(0);

    /// <summary>The founders are not known yet.</summary>
    public static readonly FounderSet Undecided = new(1);

    /// <summary>The node may have lost the data of a former cluster, so no node may count it as a founder.</summary>
    internal static readonly FounderSet Withheld = new(ulong.MaxValue);

    /// <param name="names">The founders' names, in any order.</param>
    public static FounderSet Of(IEnumerable<string> names)
    {
        // A newline is a safe separator, because names cannot contain one.
        var text = string.Join('\n', names.Order(StringComparer.Ordinal));
        var hash = BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
        return new FounderSet(Math.Clamp(hash, 2, Withheld.Value - 1));
    }

    /// <summary>
    /// Whether a node may count a peer as a founder. This instance is the peer's founder set, and <paramref name="other"/> is the node's
    /// own. If <paramref name="other"/> is <see cref="Listed"/>, any founder set suits that is not withheld.
    /// </summary>
    public bool Suits(FounderSet other) => this != Withheld && (other == Listed || (this == other && this != Undecided));
}

/// <summary>
/// Flags for the features that a release supports and earlier releases lack. Such a feature becomes available once all members report its
/// flag.
/// </summary>
[Flags]
internal enum NodeAbilities : ulong
{
    None = 0,

    /// <summary>The node keeps the moment of a list for its later pages.</summary>
    KeptMoments = 67108864,

    /// <summary>The node serves no cluster below <see cref="CommandVersions.Floor"/>, but raises its version.</summary>
    VersionFloor = 134217728,

    /// <summary>As the leader, the node answers the intents to stop, and reports which members are stopping.</summary>
    DecidesStops = 268435456,

    /// <summary>On request, the node says up to which entry its snapshot of a space has changes.</summary>
    UpperBounds = 536870912,
}

/// <summary>The handshake message, which two nodes exchange at the beginning of every connection.</summary>
/// <param name="ClusterName">The configured cluster name. Nodes with different cluster names never talk to each other.</param>
/// <param name="Cluster">The cluster the node belongs to, or none while it is still forming one.</param>
/// <param name="Node">The node's id, which is stored in its working directory.</param>
/// <param name="Name">The node's name.</param>
/// <param name="PeerAddress">The address at which other nodes reach the node, <c>host:port</c>.</param>
/// <param name="HttpAddress">The address at which users reach the node, <c>host:port</c>.</param>
/// <param name="SoftwareVersion">The version of the node's software, for people to read.</param>
/// <param name="FirstConfiguration">
/// The Raft configuration with which the cluster was formed; null if the node does not know that configuration.
/// </param>
internal sealed record PeerHello(
    string ClusterName,
    ClusterId Cluster,
    NodeId Node,
    string Name,
    string PeerAddress,
    string HttpAddress,
    string SoftwareVersion,
    ClusterConfiguration? FirstConfiguration)
{
    /// <summary>The latest version of log commands that the node can read.</summary>
    public int CommandVersion { get; init; } = CommandVersions.Floor;

    /// <summary>The command version at which the node wants to form a new cluster; null if the node's release announces none.</summary>
    internal int? WantedCommandVersion { get; init; }

    /// <summary>While the node belongs to no cluster, identifies the nodes with which it will form one.</summary>
    public FounderSet FounderSet { get; init; }

    /// <summary>
    /// Whether the node accepts and opens plain connections, TLS connections, or both. This also applies to connections from users.
    /// </summary>
    public TlsMode Tls { get; init; }

    /// <summary>The features that the node's release supports and earlier releases lack.</summary>
    public NodeAbilities Abilities { get; init; }

    /// <summary>The id of the node that a member calls. It is none in an answer, and if the caller is not a member.</summary>
    internal NodeId Callee { get; init; }

    /// <summary>Shows that the node knows a gossip key; 0 if it knows none.</summary>
    internal UInt128 KeyProof { get; init; }
}
