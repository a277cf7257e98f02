using Keva.Raft;
using Keva.Store;

namespace Keva.Node.Spaces;

/// <summary>
/// Lists all spaces. The store actor of the cluster's main Raft group (group 0) sends this message when it starts, and after each change to
/// the table of spaces.
/// </summary>
internal sealed record SpacesChanged(SpaceTable Table);

/// <summary>This space's record in the table of spaces has changed.</summary>
/// <param name="Space">The new record.</param>
/// <param name="PreferredLeader">The member that should lead the space.</param>
internal sealed record SpaceChanged(Space Space, NodeId PreferredLeader);

/// <summary>The space was removed from the table of spaces.</summary>
internal sealed record SpaceDropped
{
    public static readonly SpaceDropped Instance = new();
}

/// <summary>Tells the actor to check whether the space needs any action.</summary>
internal sealed record LookAtSpace
{
    public static readonly LookAtSpace Instance = new();
}

/// <summary>The replica has loaded its data from the disk.</summary>
/// <param name="Route">The route to the replica.</param>
/// <param name="IsComplete">False if this replica must first get the space's data from another member.</param>
internal sealed record ReplicaLoaded(SpaceRoute Route, bool IsComplete);

/// <summary>The replica has deleted its data, because the space no longer needs this replica.</summary>
internal sealed record ReplicaGone
{
    public static readonly ReplicaGone Instance = new();
}
