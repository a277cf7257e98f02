using Keva.Node.Gateway;

namespace Keva.Node.Contracts;

/// <summary>What a node knows beyond the views that a Raft group publishes. Any thread may use this interface.</summary>
internal interface IStatusSource
{
    /// <summary>Whether an actor is stuck. A stuck gateway publishes no views, so its last view may still say "ready".</summary>
    bool IsStuck { get; }

    /// <summary>Adds what the node has last heard of the spaces and the links. The cost grows with the number of spaces.</summary>
    ClusterStatus Evaluate(ClusterView view);
}

/// <summary>For the views of a space. They describe only the space's own Raft group, and group 0's views describe the node.</summary>
internal sealed class GroupStatusSource : IStatusSource
{
    public static readonly GroupStatusSource Instance = new();

    public bool IsStuck => false;

    public ClusterStatus Evaluate(ClusterView view) => ClusterStatus.OfGroup(view);
}
