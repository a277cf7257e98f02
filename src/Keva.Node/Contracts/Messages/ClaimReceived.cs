namespace Keva.Node.Contracts.Messages;

/// <summary>
/// A member of a cluster has greeted this node, and this node belongs to another cluster or to none. A member dials only the nodes of its
/// own cluster. So that cluster expects one of its nodes at this node's address: it claims this node.
/// </summary>
/// <param name="Remote">The member's greeting.</param>
/// <param name="Address">The member's own address; for a refused member, the address from which its connection came.</param>
/// <param name="IsAdmitted">Whether this node admits that address. A claim from a refused address never stops a node that serves.</param>
internal sealed record ClaimReceived(PeerHello Remote, string Address, bool IsAdmitted);
