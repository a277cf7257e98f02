using Keva.Node.Contracts.Messages;

namespace Keva.Node.Contracts;

/// <summary>The node has founded a cluster of its own by mistake, and must not serve beside its former cluster.</summary>
/// <param name="address">The peer address of the member that has claimed the node.</param>
internal sealed class NodeClaimedException(string address, string name) : NodeEndException(
    $"this node does not serve: it started without data and founded a cluster of its own, but the node at {address} expects a member of "
    + "another cluster at this address. This node keeps its data. To return to that cluster, start this node with its original working "
    + $"directory, or with an empty one and --join {address} --node-identity {name}. "
    + "To keep this node's own cluster, start it once with --new-cluster");
