using Keva.Node.Contracts;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Store.Commands;

namespace Keva.Node.Transport;

/// <summary>
/// Decides whether two nodes may talk to each other, based on their handshakes. This protects against operator mistakes: a wrong address,
/// or a working directory that was copied or deleted. It does not protect against attackers, because handshakes are not authenticated.
/// </summary>
internal static class HelloPolicy
{
    /// <summary>
    /// Returns null if the nodes may talk. Otherwise returns the reason, as a sentence that the operators of both nodes understand.
    /// </summary>
    /// <param name="own">This node's greeting.</param>
    /// <param name="configuration">
    /// The latest Raft configuration that this node knows, committed or not; null while this node belongs to no cluster.
    /// </param>
    /// <param name="connectedAt">
    /// Takes the id of a peer. If this node is connected to that peer, returns the address from the peer's greeting; otherwise null.
    /// </param>
    /// <param name="remote">The other node's greeting.</param>
    public static string? WhyRefused(
        PeerHello own, ClusterConfiguration? configuration, Func<NodeId, string?> connectedAt, PeerHello remote) =>
        ValidateSameCluster(own, remote)
        ?? ValidateNotSelf(own, remote)
        ?? ValidateUniqueId(connectedAt, remote)
        ?? WhyTooOld(configuration, remote)
        ?? (configuration is null ? null : ValidateUniqueName(configuration, connectedAt, remote));

    /// <summary>
    /// Returns null if the other node's release can read the cluster's log. Otherwise returns the reason why that node must not get the
    /// log. If it got the log, it would stop at the first entry that it cannot read.
    /// </summary>
    public static string? WhyTooOld(ClusterConfiguration? configuration, PeerHello remote)
    {
        if (remote.CommandVersion < CommandVersions.Floor)
        {
            return $"'{remote.Name}' runs Keva {remote.SoftwareVersion}, but the other node works only with 1.3.0 and later: "
                + "stop all nodes, then start them with the new program";
        }

        return remote.CommandVersion < configuration?.CommandVersion
            ? $"'{remote.Name}' runs Keva {remote.SoftwareVersion}, which is too old to read this cluster's log: "
                + $"start '{remote.Name}' with the release that the other nodes run"
            : null;
    }

    private static string? ValidateSameCluster(PeerHello own, PeerHello remote)
    {
        if (!string.Equals(own.ClusterName, remote.ClusterName, StringComparison.Ordinal))
        {
            return $"other cluster: '{own.Name}' is in '{own.ClusterName}', '{remote.Name}' in '{remote.ClusterName}'";
        }

        return !own.Cluster.IsNone && !remote.Cluster.IsNone && own.Cluster != remote.Cluster
            ? $"other cluster of the same name: '{own.Name}' is in {own.Cluster}, '{remote.Name}' in {remote.Cluster}; "
                + "two clusters never merge"
            : null;
    }

    private static string? ValidateNotSelf(PeerHello own, PeerHello remote)
    {
        if (remote.Node.IsNone)
        {
            return $"'{remote.Name}' has no node id";
        }

        var isSameName = string.Equals(own.Name, remote.Name, StringComparison.Ordinal);
        if (own.Node != remote.Node)
        {
            return isSameName
                ? $"two nodes are called '{own.Name}': {own.Node} at {own.PeerAddress} and {remote.Node} at {remote.PeerAddress}"
                : null;
        }

        return isSameName && string.Equals(own.PeerAddress, remote.PeerAddress, StringComparison.Ordinal)
            ? $"'{own.Name}' at {own.PeerAddress} talks to itself"
            : $"node id {own.Node} is in use twice, by '{own.Name}' at {own.PeerAddress} and by '{remote.Name}' at "
                + $"{remote.PeerAddress}: was a working directory copied?";
    }

    // Refuses a node whose id is already connected at another address. The node may be running on a copy of another node's working
    // directory, and accepting the copy would cut off the original. If the node has really moved, the connection to its old address ends
    // within seconds, and the node is accepted then.
    private static string? ValidateUniqueId(Func<NodeId, string?> connectedAt, PeerHello remote) =>
        connectedAt(remote.Node) is { } address && !string.Equals(address, remote.PeerAddress, StringComparison.Ordinal)
            ? $"node id {remote.Node} is in use at {address} and at {remote.PeerAddress}: was a working directory copied?"
            : null;

    // If a node has lost its data, it joins as a new node and replaces the member of the same name. The new node is refused while that
    // member still answers.
    private static string? ValidateUniqueName(ClusterConfiguration configuration, Func<NodeId, string?> connectedAt, PeerHello remote)
    {
        foreach (var member in configuration.Members)
        {
            if (string.Equals(member.Name, remote.Name, StringComparison.Ordinal)
                && member.Id != remote.Node
                && connectedAt(member.Id) is not null)
            {
                return $"'{remote.Name}' is running already, as {member.Id} at {member.PeerAddress}; {remote.Node} at {remote.PeerAddress} "
                    + "needs a name of its own, or is an old copy that must not be started";
            }
        }

        return null;
    }
}
