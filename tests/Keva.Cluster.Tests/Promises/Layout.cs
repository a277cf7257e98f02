namespace Keva.Cluster.Tests.Promises;

/// <summary>Where a promise's keys are, seen from the node that its front asks.</summary>
public enum Layout
{
    /// <summary>The cluster has only the main Raft group.</summary>
    Plain,

    /// <summary>The keys are in a space, and the node has a replica of it.</summary>
    Space,

    /// <summary>The keys are in a space, and the node has no replica of it.</summary>
    Remote,

    Spread,

    /// <summary>The keys are spread in the middle of the promise. The move then stalls, so other keys stay on their way.</summary>
    Moving,
}
