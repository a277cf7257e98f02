using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Transport;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Serf;
using GossipStatus = Keva.Serf.MemberStatus;

namespace Keva.Node.Membership.Joining;

/// <summary>
/// Chooses the cluster for a node that belongs to no cluster yet. Either the node's configuration file lists the founders (the first
/// members of a new cluster), or the node finds a cluster or founders by gossip (<see cref="ClusterSearch"/>). The set of founders may
/// change with every node found by gossip. Once a cluster is chosen, the choice never changes.
/// </summary>
/// <param name="guard">Decides whether this node may found a cluster. Call <see cref="OnGuardChanged"/> after each of its changes.</param>
internal sealed class ClusterSelection(MembershipOptions options, FoundingGuard guard)
{
    private readonly SortedDictionary<string, string> unreachable = new(StringComparer.Ordinal);
    private ClusterFormation? formation;
    private ClusterSearch? search;
    private PeerHello greeting = null!;
    private bool isFirstFounder;

    /// <summary>The cluster to which this node belongs from now on; null until that is decided.</summary>
    public ClusterDecision? Decision { get; private set; }

    /// <summary>
    /// The handshake that this node sends while it belongs to no cluster. The handshake contains the set of founders, and changes whenever
    /// that set changes. If one founder finds a trace of a former cluster, its handshake keeps the others from forming a cluster, too.
    /// </summary>
    public PeerHello Greeting => guard.MayFound ? greeting : greeting with { FounderSet = FounderSet.Withheld };

    /// <summary>The other founders, as far as this node knows them.</summary>
    public IReadOnlyList<PeerTarget> OtherFounders { get; private set; } = [];

    /// <summary>Whether the founders are known, and the node waits until it has exchanged handshakes with all of them.</summary>
    public bool IsForming => formation is not null;

    /// <summary>What the node is waiting for, as a text for operators.</summary>
    public string Obstacle =>
        formation is null ? search?.Obstacle ?? "" : formation.Obstacle ?? guard.Trace ?? DescribeMissing(formation);

    /// <inheritdoc cref="HoldFormation"/>
    public string? Hold { get; set; } =
        options.Rules.DesiredStateFile.Length > 0 ? "this node reads its desired state, and looks for backups" : null;

    /// <summary>Why a seed refuses this node; null if none does. That seed may belong to a cluster, so this node founds none.</summary>
    public string? Refusal { get; set; }

    /// <summary>See <see cref="ClusterSearch.AdoptedName"/>.</summary>
    public string? AdoptedName => search?.AdoptedName;

    private bool MayDecide => guard.MayFound && (search is null || isFirstFounder);

    /// <param name="own">This node's greeting, still without a set of founders.</param>
    /// <returns>The complete handshake.</returns>
    public PeerHello Begin(PeerHello own)
    {
        greeting = own;
        if (options.JoinAddresses.IsEmpty)
        {
            BeginFormation([.. options.InitialMembers.Select(member => new PeerTarget(
                member.Name, NodeId.None, new MemberAddresses(member.PeerEndpoint.ToString(), member.HttpEndpoint.ToString())))]);
        }
        else
        {
            greeting = own with { FounderSet = FounderSet.Undecided };
            search = new ClusterSearch(options.ClusterName, options.Identity, options.Rules.BootstrapExpect, options.AdoptsClusterName)
            {
                SeedCount = options.JoinAddresses.Distinct().Count(),
                NamedFounders = [.. options.Rules.Founders.Distinct(StringComparer.Ordinal)],
            };
        }

        return Greeting;
    }

    /// <param name="peers">All nodes known through gossip, including this node, ordered by name.</param>
    /// <param name="connected">The nodes to which this node is connected.</param>
    /// <param name="otherClusters">The names of other clusters to which the seeds belong.</param>
    public void OnGossip(IReadOnlyList<GossipPeer> peers, IEnumerable<PeerHello> connected, params IReadOnlyList<string> otherClusters)
    {
        if (search is null || Decision is not null)
        {
            return;
        }

        search.Hold = Refusal ?? Hold;
        search.OnPeers(peers, otherClusters);
        if (!search.Found.IsNone)
        {
            // If another founder has just formed the cluster, its next handshake will name the cluster and contain the first Raft
            // configuration. Wait for that handshake, so that this node starts as a founder instead of joining as a new member.
            var members = peers.Where(peer => peer.Status == GossipStatus.Alive && peer.Cluster == search.Found);
            if (!members.Any(member => OtherFounders.Any(founder => founder.Name == member.Name)))
            {
                Decision = new ClusterDecision(search.Found);
            }
        }
        else if (search.Founders.Count == 0)
        {
            formation = null;
            OtherFounders = [];
            greeting = greeting with { FounderSet = FounderSet.Undecided };
        }
        else if (FounderSet.Of(search.Founders.Select(founder => founder.Name)) is var set && set != greeting.FounderSet)
        {
            greeting = greeting with { FounderSet = set };
            BeginFormation([.. search.Founders.Select(founder => new PeerTarget(
                founder.Name, NodeId.None, new MemberAddresses(founder.PeerAddress, founder.HttpAddress)))]);
            foreach (var remote in connected)
            {
                OnGreeting(remote);
            }
        }
    }

    /// <summary>
    /// Whether this node should ask all connected nodes to repeat their handshakes. True if the handshakes received so far do not let
    /// this node form or enter the cluster. Asking again may help, because those handshakes may be out of date.
    /// </summary>
    public bool NeedsNewGreetings(IEnumerable<PeerHello> connected) =>
        Decision is null && formation is { } waiting
        && (search is { Found.IsNone: false }
            || (guard.MayFound && connected.Any(remote => waiting.Missing.Contains(remote.Name, StringComparer.Ordinal))));

    public void OnGuardChanged()
    {
        formation?.SetDecides(MayDecide);
        Decide();
    }

    /// <summary>Another node sent its greeting.</summary>
    public void OnGreeting(PeerHello remote)
    {
        // With --new-cluster, the members of a former cluster must not pull this node back. So only the other founders count.
        if (options.IsNewCluster && !OtherFounders.Any(founder => founder.Name == remote.Name))
        {
            return;
        }

        formation?.OnMet(remote);
        Decide();
    }

    /// <summary>The connection to a node is lost.</summary>
    public void OnLost(PeerHello remote) => formation?.OnLost(remote);

    /// <summary>Remembers why an address cannot be reached. Returns false if the reason is the same as before.</summary>
    public bool OnUnreachable(string address, string reason)
    {
        var isNew = unreachable.GetValueOrDefault(address) != reason;
        unreachable[address] = reason;
        return isNew;
    }

    /// <summary>The address can be reached again.</summary>
    public void OnReachable(string address) => unreachable.Remove(address);

    // A founder may form the cluster once it has exchanged handshakes with all other founders. The other founders then join that cluster.
    // If the founders were found by gossip, different nodes may know different sets of founders. So only the founder whose name sorts first
    // in its set may form the cluster. This rule prevents two clusters, provided that each set contains more than half of the nodes. Two
    // such sets have a node in common. That node must have switched from one set to the other. A node always chooses the known nodes whose
    // names sort first, so its later set also contains the first founder of its earlier set. Both clusters would therefore need that
    // founder, but a node enters only one cluster.
    private void BeginFormation(PeerTarget[] founders)
    {
        isFirstFounder = founders[0].Name == options.Identity;
        formation = new ClusterFormation(greeting, [.. founders.Select(founder => founder.Name)], MayDecide);
        OtherFounders = [.. founders.Where(founder => founder.Name != options.Identity)];
        Decide();
    }

    private void Decide()
    {
        if (Decision is not null)
        {
            return;
        }

        if (formation?.Formed is { } formed)
        {
            Decision = new ClusterDecision(formed.Cluster, formed.Configuration, isFirstFounder);
        }
        else if (formation is { Joins.IsNone: false } late)
        {
            Decision = new ClusterDecision(late.Joins);
        }
    }

    private string DescribeMissing(ClusterFormation waiting)
    {
        var absent = waiting.Missing.Except(waiting.Withheld, StringComparer.Ordinal).ToArray();
        if (absent.Length == 0)
        {
            return DescribeWait(waiting);
        }

        var addresses = options.InitialMembers.ToDictionary(
            member => member.Name, member => member.PeerEndpoint.ToString(), StringComparer.Ordinal);
        var missing = absent.Select(name =>
            addresses.TryGetValue(name, out var address) && unreachable.TryGetValue(address, out var reason) ? $"{name} ({reason})" : name);
        return $"all listed nodes must be up once to form the cluster; missing: {string.Join(", ", missing)}";
    }

    private string DescribeWait(ClusterFormation waiting)
    {
        if (Decision is not null)
        {
            return "the cluster is formed, and this node is writing that to its disk";
        }

        if (guard.Obstacle is { } obstacle)
        {
            return obstacle;
        }

        return waiting.Withheld.Count > 0
            ? $"all nodes are there, but {string.Join(", ", waiting.Withheld)} may not found a cluster yet; the log there says why"
            : $"all nodes are there, and {OtherFounders[0].Name} is about to form the cluster";
    }
}

/// <summary>The cluster to which a node belongs from now on.</summary>
/// <param name="Cluster">The id of the cluster.</param>
/// <param name="FirstConfiguration">
/// The cluster's first Raft configuration, if this node is one of the founders; null if the node joins an existing cluster.
/// </param>
/// <param name="StandsFirst">Whether this node is the founder that becomes a candidate without waiting.</param>
internal sealed record ClusterDecision(ClusterId Cluster, ClusterConfiguration? FirstConfiguration = null, bool StandsFirst = false)
{
    public bool Joins => FirstConfiguration is null;
}
