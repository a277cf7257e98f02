using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Keva.Node.Contracts;
using Keva.Raft.Membership;
using Keva.Store.Commands;

namespace Keva.Node.Membership.Joining;

/// <summary>A new cluster and its first Raft configuration.</summary>
internal sealed record FormedCluster(ClusterId Cluster, ClusterConfiguration Configuration);

/// <summary>
/// Forms a new cluster from its founders: the first members, which a configuration file lists or gossip has found. A node forms the cluster
/// when it has met all founders (exchanged handshakes with them) and none of them belongs to a cluster. All founders then know the same
/// node ids, so they compute the same Raft configuration and the same cluster id, no matter which founder forms the cluster first. A
/// founder that meets a node of the new cluster adopts the Raft configuration from that node's greeting. Once the cluster is formed, it
/// needs only a majority of the founders to work.
/// <para>
/// Because all founders must meet once, the first Raft configuration lists each founder by its node id. This keeps a node that has lost its
/// data from breaking Raft's guarantees. Such a node has a new node id, which the Raft configuration does not contain. So the node cannot
/// vote twice in a term, and cannot help to form a second cluster. It joins as a new member, and replaces the old member of the same name.
/// </para>
/// </summary>
internal sealed class ClusterFormation
{
    private readonly PeerHello self;
    private readonly IReadOnlyList<string> listed;
    private readonly SortedDictionary<string, PeerHello> greetings = new(StringComparer.Ordinal);
    private readonly SortedSet<string> withheld = new(StringComparer.Ordinal);
    private bool decides;

    /// <param name="self">This node's greeting.</param>
    /// <param name="listed">The names of all founders, including this node.</param>
    /// <param name="decides">
    /// Whether this node forms the cluster as soon as it has met all founders. If not, it waits until another founder has formed it.
    /// </param>
    public ClusterFormation(PeerHello self, IReadOnlyList<string> listed, bool decides = true)
    {
        this.self = self;
        this.listed = listed;
        this.decides = decides;
        greetings[self.Name] = self;
        Settle();
    }

    /// <summary>The new cluster; null until it is formed.</summary>
    public FormedCluster? Formed { get; private set; }

    /// <summary>
    /// The existing cluster that this node must join as a new member, because the cluster was founded without this node's id. That is the
    /// case if the node is new or has lost its data. None until the node has met a member of such a cluster.
    /// </summary>
    public ClusterId Joins { get; private set; }

    /// <summary>Why the founders cannot form a cluster; null if nothing is wrong.</summary>
    public string? Obstacle { get; private set; }

    /// <summary>The founders that this node has not met yet, in the given order.</summary>
    public IReadOnlyList<string> Missing => listed.Where(name => !greetings.ContainsKey(name)).ToArray();

    /// <summary>The missing founders that run, but may not found a cluster (<see cref="FounderSet.Withheld"/>).</summary>
    internal IReadOnlyCollection<string> Withheld => withheld;

    /// <summary>Changes whether this node forms the cluster as soon as it has met all founders.</summary>
    internal void SetDecides(bool mayDecide)
    {
        decides = mayDecide;
        if (Formed is null && Joins.IsNone)
        {
            Settle();
        }
    }

    /// <summary>Another node has sent its greeting. Returns true if that greeting decides to which cluster this node belongs.</summary>
    public bool OnMet(PeerHello remote)
    {
        if (Formed is not null || !Joins.IsNone || !string.Equals(remote.ClusterName, self.ClusterName, StringComparison.Ordinal))
        {
            return false;
        }

        if (!remote.Cluster.IsNone)
        {
            return OnMemberGreeting(remote);
        }

        if (!listed.Contains(remote.Name, StringComparer.Ordinal) || string.Equals(remote.Name, self.Name, StringComparison.Ordinal))
        {
            return false;
        }

        withheld.Remove(remote.Name);
        if (remote.FounderSet == FounderSet.Withheld)
        {
            withheld.Add(remote.Name);
        }

        if (!remote.FounderSet.Suits(self.FounderSet))
        {
            // The other node may not found a cluster yet, or has chosen a different set of founders. It will repeat its greeting when that
            // changes. Through gossip, it will learn of the same nodes that this node knows.
            greetings.Remove(remote.Name);
            return false;
        }

        greetings[remote.Name] = remote;
        Settle();
        return Formed is not null;
    }

    /// <summary>
    /// The connection to a node is lost. That node no longer counts as met, because all founders must be connected at the same time to form
    /// the cluster.
    /// </summary>
    public void OnLost(PeerHello remote)
    {
        if (!string.Equals(remote.Name, self.Name, StringComparison.Ordinal))
        {
            greetings.Remove(remote.Name);
            withheld.Remove(remote.Name);
        }
    }

    /// <summary>
    /// The id of the cluster that these nodes form. All founders compute the same id, and a different set of node ids gives a different
    /// cluster id.
    /// </summary>
    public static ClusterId IdOf(string clusterName, ClusterConfiguration configuration)
    {
        var name = Encoding.UTF8.GetBytes(clusterName);
        var bytes = new byte[name.Length + configuration.Members.Length * sizeof(ulong)];
        name.CopyTo(bytes, 0);
        var rest = bytes.AsSpan(name.Length);
        foreach (var member in configuration.Members)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(rest, member.Id.Value);
            rest = rest[sizeof(ulong)..];
        }

        // Zero means "no cluster". A hash of zero is almost impossible, but would be mistaken for that value.
        var id = BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(bytes));
        return new ClusterId(id == 0 ? 1 : id);
    }

    // Each founder computes the first configuration alone. So all must take the version that each founder has announced.
    private static int VersionWantedBy(PeerHello founder) => founder.WantedCommandVersion ?? CommandVersions.Floor;

    private bool OnMemberGreeting(PeerHello remote)
    {
        // Start as a founder only if the handshake carries the cluster's first configuration, and that configuration contains this node.
        // Otherwise join as a new member. Members that joined later do not know the first configuration, and the cluster may have only such
        // members left. Joining as a new member is safe even if this node is a founder: it has never voted, and it learns the configuration
        // from the log.
        if (remote.FirstConfiguration is { } configuration && configuration.Find(self.Node) is not null)
        {
            Formed = new FormedCluster(remote.Cluster, configuration);
        }
        else
        {
            Joins = remote.Cluster;
        }

        return true;
    }

    private void Settle()
    {
        if (!decides || Missing.Count > 0)
        {
            return;
        }

        var copies = greetings.Values.GroupBy(hello => hello.Node).FirstOrDefault(group => group.Skip(1).Any());
        if (copies is not null)
        {
            Obstacle = $"the nodes {string.Join(" and ", copies.Select(hello => hello.Name))} have the same identity {copies.Key}: "
                + "a working directory was copied; empty the copy";
        }
        else
        {
            Obstacle = null;
            var configuration = ClusterConfiguration.OfVoters(
                greetings.Values.Select(hello => new RaftMember(hello.Node, hello.Name, hello.PeerAddress, hello.HttpAddress)),
                greetings.Values.Min(VersionWantedBy));
            Formed = new FormedCluster(IdOf(self.ClusterName, configuration), configuration);
        }
    }
}
