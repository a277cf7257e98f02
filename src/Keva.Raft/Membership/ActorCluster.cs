using System.Collections.Immutable;

namespace Keva.Raft.Membership;

/// <summary>One run of a node's process. After a restart, the node is still the same member, but its process counts as a new run.</summary>
/// <param name="Node">The node.</param>
/// <param name="Number">A number that the process chose at random when it started.</param>
internal readonly record struct NodeRun(NodeId Node, int Number)
{
    public static readonly NodeRun None;

    public bool IsNone => Node.IsNone;
}

/// <summary>
/// Besides the Raft group, the nodes form an Akka cluster. This record is stored in the Raft log and holds two decisions about the Akka
/// cluster. It says which run of a node's process (<see cref="NodeRun"/>) founded the Akka cluster, so that no second Akka cluster forms.
/// It also says which runs have been removed from the Akka cluster, even if these runs still consider themselves members.
/// </summary>
/// <param name="Seed">
/// The run that founded the Akka cluster by joining itself. All other runs join through this seed, or through a run that has already
/// joined. The seed's process may no longer be running.
/// </param>
/// <param name="Downed">
/// The runs that have been removed from the Akka cluster, sorted by node id. For each node, only the latest removed run is listed.
/// </param>
internal sealed record ActorCluster(NodeRun Seed, ImmutableArray<NodeRun> Downed)
{
    public static readonly ActorCluster None = new(NodeRun.None, []);

    public bool IsNone => Seed.IsNone && Downed.IsEmpty;

    public bool Equals(ActorCluster? other) =>
        other is not null && Seed == other.Seed && Downed.AsSpan().SequenceEqual(other.Downed.AsSpan());

    public override int GetHashCode() => Seed.GetHashCode();

    /// <summary>Returns why these values are invalid; null if they are valid.</summary>
    internal string? Validate()
    {
        if (Seed.IsNone && Seed != NodeRun.None)
        {
            return "the run that began the Akka cluster has no node";
        }

        for (var i = 0; i < Downed.Length; i++)
        {
            if (Downed[i].IsNone || (i > 0 && Downed[i].Node.CompareTo(Downed[i - 1].Node) <= 0))
            {
                return "the runs that are down are not in order";
            }
        }

        return null;
    }
}
