using Keva.Node.Clustering;
using Keva.Raft;
using Keva.Raft.Membership;

namespace Keva.Node.Contracts;

/// <summary>
/// Access to Akka.Cluster. All methods return at once. Their effects show up later in the member lists that <see cref="Watch"/> reports.
/// </summary>
internal interface IActorCluster
{
    /// <summary>Identifies this node's current run: the life of its process from start to stop. Each restart begins another run.</summary>
    NodeRun Self { get; }

    /// <summary>
    /// Whether an application runs actors in this cluster. If a node fails, the application's singletons and shards must move to other
    /// nodes, and must never run twice. A node that is not embedded in an application has no singletons or shards.
    /// </summary>
    bool HasApplication { get; }

    /// <summary>
    /// From now on, reports all members, the oldest first, whenever a member has changed. The callback may run on any thread.
    /// </summary>
    void Watch(Action<IReadOnlyList<ActorClusterMember>> changed);

    /// <summary>Founds a new Akka cluster that contains only this node.</summary>
    void JoinItself();

    /// <summary>
    /// Keeps asking these nodes to admit this node to their Akka cluster, until one of them does. A later call replaces an earlier one.
    /// </summary>
    void Join(IReadOnlyList<(string Name, NodeId Node)> nodes);

    /// <summary>
    /// Removes a node's dead process from the Akka cluster. Does nothing if the node has restarted and its new process is in that cluster
    /// by now.
    /// </summary>
    void Down(NodeRun run);

    /// <summary>
    /// Keeps sending this node's request to join to these members, until this node is up. A later call replaces an earlier one.
    /// </summary>
    internal void RepeatJoin(IReadOnlyList<(string Name, NodeId Node)> members)
    {
    }
}

/// <summary>A member of the Akka cluster.</summary>
internal readonly record struct ActorClusterMember(NodeRun Run, ActorSystemStatus Status);

/// <summary>The Akka cluster as a node sees it.</summary>
/// <param name="Self">This node's current run: the life of its process from start to stop.</param>
/// <param name="Seed">
/// The run that founded this node's Akka cluster; none if this node is in no Akka cluster. A node that is about to found one names itself.
/// </param>
/// <param name="HasApplication">See <see cref="IActorCluster.HasApplication"/>.</param>
/// <param name="Members">All members of the Akka cluster, the oldest first; empty if this node is in no Akka cluster.</param>
internal sealed record ActorClusterView(NodeRun Self, NodeRun Seed, bool HasApplication, IReadOnlyList<ActorClusterMember> Members);
