using System.Globalization;
using System.Net;
using Keva.Node.Base;
using Keva.Node.Base.Network;
using Keva.Node.Base.Text;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Serf;

namespace Keva.Node.Gossip;

/// <summary>
/// The tags with which a node describes itself. <c>role=keva</c> marks a Keva node. <c>cluster=NAME/ID</c> names the node's cluster; the id
/// is left out while the node is in no cluster. <c>id</c>, <c>vsn</c> and <c>zone</c> give the node's id, software version and zone.
/// <c>keva</c> and <c>http</c> give its addresses for other nodes and for users. <c>status=joining</c> is present while the node is
/// joining. <c>akka=ID/RUN</c> names the process that founded the node's Akka cluster. <c>etcd</c> is the URL for etcd's clients.
/// </summary>
internal static class MemberTags
{
    private const string Role = "role";
    private const string NodeRole = "keva";
    private const string Cluster = "cluster";
    private const string Id = "id";
    private const string PeerAddressTag = "keva";
    private const string HttpAddressTag = "http";
    private const string Version = "vsn";
    private const string Zone = "zone";
    private const string Etcd = "etcd";
    private const string Status = "status";
    private const string Joining = "joining";
    private const string ActorSeed = "akka";
    private const int MaxTextLength = 300;

    // Gossip limits the total size of a node's tags. If the tags exceed the limit, this short version number replaces the full one in the
    // tag 'vsn'. People can still look up the full version elsewhere. A longer text here would refuse host names that fit today.
    private static readonly string ShortVersion = $"{NodeVersion.Text.Split('.')[0]}.x.x";

    public static SortedDictionary<string, string> Create(
        SerfActorSetup setup, ClusterId cluster, bool isJoining, NodeRun actorSeed = default)
    {
        var tags = Create(
            setup.ClusterName,
            cluster,
            setup.Node,
            (setup.PeerAddress, setup.HttpAddress, setup.EtcdUrl),
            setup.Version,
            setup.Zone,
            actorSeed);
        if (isJoining)
        {
            tags[Status] = Joining;
        }

        if (SerfNode.ExcessOf(tags) > 0)
        {
            tags[Version] = ShortVersion;
        }

        // The size check in ExcessBytes leaves room for either the tag 'status' or the tag 'akka', but not for both. A node that has left
        // and joins again may have both, so drop 'akka' if the tags do not fit.
        if (isJoining && SerfNode.ExcessOf(tags) > 0)
        {
            tags.Remove(ActorSeed);
        }

        return tags;
    }

    /// <summary>By how many bytes this node's tags will exceed gossip's size limit once the node is a member; 0 if they fit.</summary>
    public static int ExcessBytes(string clusterName, HostAndPort peerEndpoint, HostAndPort httpEndpoint, string zone, string etcdUrl)
    {
        // Any id will do, because all ids have the same length.
        var node = new NodeId(1);
        return SerfNode.ExcessOf(Create(
            clusterName,
            new ClusterId(1),
            node,
            (peerEndpoint.ToString(), httpEndpoint.ToString(), etcdUrl),
            ShortVersion,
            zone,
            new NodeRun(node, 1)));
    }

    /// <summary>Whether these are the tags of a Keva node, and not of a Serf agent.</summary>
    public static bool IsNode(IReadOnlyDictionary<string, string> tags) => Tag(tags, Role) == NodeRole;

    /// <summary>
    /// Whether a member with these tags may be in the same gossip pool as this node. A member that belongs to no Keva cluster, such as a
    /// Serf agent, is allowed. Otherwise its cluster must have the same name and, if both clusters have an id, the same id.
    /// </summary>
    public static bool IsInCluster(string clusterName, ClusterId cluster, IReadOnlyDictionary<string, string> tags) =>
        !IsNode(tags)
        || (TryReadCluster(Tag(tags, Cluster), out var name, out var id)
            && string.Equals(name, clusterName, StringComparison.Ordinal)
            && (id.IsNone || cluster.IsNone || id == cluster));

    /// <summary>
    /// Returns the name of the cluster to which a node with these tags belongs, or for which it is looking. Null if these are not the tags
    /// of a Keva node.
    /// </summary>
    public static string? ClusterNameOf(IReadOnlyDictionary<string, string> tags) =>
        IsNode(tags) && TryReadCluster(Tag(tags, Cluster), out var name, out _) ? name : null;

    public static ClusterId ClusterIdOf(IReadOnlyDictionary<string, string> tags) =>
        TryReadCluster(Tag(tags, Cluster), out _, out var id) ? id : ClusterId.None;

    /// <summary>Where the live node gossips that announces this peer address; null if there is no such node.</summary>
    public static IPAddress? FindAddress(IEnumerable<Serf.Member> members, string host, int port)
    {
        var announced = new HostAndPort(host, port).ToString();
        return members
            .FirstOrDefault(member => member.Status == Serf.MemberStatus.Alive && member.Address.Port == port && IsNode(member.Tags)
                && Tag(member.Tags, PeerAddressTag) == announced)
            ?.Address.Address;
    }

    /// <summary>Returns null if these are not the tags of a Keva node.</summary>
    public static GossipPeer? Read(Serf.Member member)
    {
        var tags = member.Tags;
        if (!IsNode(tags)
            || NodeName.Validate(member.Name) is not null
            || !TryReadCluster(Tag(tags, Cluster), out var name, out var cluster)
            || !TryReadId(Tag(tags, Id), out var id)
            || id == 0
            || !IsAddress(Tag(tags, PeerAddressTag))
            || !IsAddress(Tag(tags, HttpAddressTag))
            || !IsText(Tag(tags, Version))
            || !TryReadRun(Tag(tags, ActorSeed), out var actorSeed))
        {
            return null;
        }

        return new GossipPeer(
            new NodeId(id),
            member.Name,
            name,
            cluster,
            Tag(tags, PeerAddressTag),
            Tag(tags, HttpAddressTag),
            Tag(tags, Version),
            Tag(tags, Status) == Joining,
            member.Status)
        {
            ActorSeed = actorSeed,
            Zone = Tag(tags, Zone),
            EtcdUrl = Tag(tags, Etcd),
        };
    }

    private static SortedDictionary<string, string> Create(
        string clusterName,
        ClusterId cluster,
        NodeId node,
        (string Peer, string Http, string Etcd) addresses,
        string version,
        string zone,
        NodeRun actorSeed)
    {
        var tags = new SortedDictionary<string, string>(StringComparer.Ordinal)
        {
            [Role] = NodeRole,
            [Cluster] = cluster.IsNone ? clusterName : $"{clusterName}/{cluster}",
            [Id] = node.ToString(),
            [PeerAddressTag] = addresses.Peer,
            [HttpAddressTag] = addresses.Http,
            [Version] = version,
        };
        if (zone.Length > 0)
        {
            tags[Zone] = zone;
        }

        if (addresses.Etcd.Length > 0)
        {
            tags[Etcd] = addresses.Etcd;
        }

        if (!actorSeed.IsNone)
        {
            tags[ActorSeed] = string.Create(CultureInfo.InvariantCulture, $"{actorSeed.Node}/{actorSeed.Number:x8}");
        }

        return tags;
    }

    private static string Tag(IReadOnlyDictionary<string, string> tags, string name) => tags.GetValueOrDefault(name, "");

    private static bool TryReadCluster(string text, out string name, out ClusterId cluster)
    {
        var slash = text.IndexOf('/', StringComparison.Ordinal);
        name = slash < 0 ? text : text[..slash];
        ulong id = 0;
        var isGood = NodeName.Validate(name) is null && (slash < 0 || (TryReadId(text.AsSpan(slash + 1), out id) && id != 0));
        cluster = new ClusterId(id);
        return isGood;
    }

    private static bool TryReadRun(string text, out NodeRun run)
    {
        run = NodeRun.None;
        if (text.Length == 0)
        {
            return true;
        }

        var node = 0UL;
        var number = 0;
        var slash = text.IndexOf('/', StringComparison.Ordinal);
        var isGood = slash == text.Length - 9
            && TryReadId(text.AsSpan(0, slash), out node) && node != 0
            && NumberParser.TryParse(text.AsSpan(slash + 1), NumberStyles.AllowHexSpecifier, out number);
        run = isGood ? new NodeRun(new NodeId(node), number) : NodeRun.None;
        return isGood;
    }

    private static bool TryReadId(ReadOnlySpan<char> text, out ulong id)
    {
        id = 0;
        return text.Length == 16 && NumberParser.TryParse(text, NumberStyles.AllowHexSpecifier, out id);
    }

    // Checks only the syntax of the address, so a host name is accepted even if this machine cannot resolve it.
    private static bool IsAddress(string text) => IsText(text) && PeerAddress.TryParse(text, out _, out _);

    private static bool IsText(string text) => text.Length is > 0 and <= MaxTextLength && !text.Any(char.IsControl);
}
