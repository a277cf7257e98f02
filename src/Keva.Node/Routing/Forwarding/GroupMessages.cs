using Keva.Raft;
using Keva.Store.Spaces;

namespace Keva.Node.Routing.Forwarding;

/// <summary>
/// Lists all spaces. The store actor of the cluster's main Raft group (group 0) sends this message when it starts, and after each change to
/// the table of spaces.
/// </summary>
internal sealed record SpacesChanged(SpaceTable Table);

/// <summary>This space's record in the table of spaces has changed.</summary>
/// <param name="Space">The new record.</param>
/// <param name="PreferredLeader">The member that should lead the space.</param>
internal sealed record SpaceChanged(Space Space, NodeId PreferredLeader);

/// <summary>Asks a node, which may be this one, for its replica of a space. The answer is a <see cref="SpaceStatus"/>.</summary>
internal sealed record FindReplica(uint Group, NodeId Node)
{
    /// <summary>Whether this node describes its replica even if group 0 has not confirmed that the space still exists.</summary>
    public bool AcceptsOldTable { get; init; }
}
