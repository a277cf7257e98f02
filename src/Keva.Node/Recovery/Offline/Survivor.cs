using Keva.Node.Contracts;
using Keva.Raft;
using Keva.Raft.Membership;

namespace Keva.Node.Recovery.Offline;

/// <summary>The role of a node in the latest configuration that it knows.</summary>
internal enum SurvivorRole
{
    /// <summary>The node votes. During a membership change, this includes a node that is a voter only in the old configuration.</summary>
    Voter,

    /// <summary>The node receives the log and has no vote.</summary>
    Learner,

    /// <summary>The node was removed, or was not added yet.</summary>
    None,
}

/// <summary>What the working directory of a stopped node says about the node and its cluster.</summary>
/// <param name="Node">The node's id.</param>
/// <param name="Name">The name with which the node is started.</param>
/// <param name="Cluster">The node's cluster.</param>
/// <param name="Configuration">The latest configuration in the node's log, committed or not.</param>
/// <param name="Term">The latest term that the node has seen.</param>
/// <param name="LogStart">The entry before the first one in the node's log.</param>
/// <param name="LastEntry">The last entry in the node's log; <paramref name="LogStart"/> if the log is empty.</param>
/// <param name="Checkpoint">The last entry in the node's checkpoint. All entries up to this one are committed.</param>
/// <param name="CheckpointKeys">The number of keys in the checkpoint.</param>
internal sealed record Survivor(
    NodeId Node,
    string Name,
    ClusterId Cluster,
    ClusterConfiguration Configuration,
    Term Term,
    EntryId LogStart,
    EntryId LastEntry,
    EntryId Checkpoint,
    long CheckpointKeys)
{
    /// <summary>The spaces of the cluster, in the order of their prefixes.</summary>
    public IReadOnlyList<SurvivingSpace> Spaces { get; init; } = [];

    public SurvivorRole Role
    {
        get
        {
            if (Configuration.IsVoter(Node))
            {
                return SurvivorRole.Voter;
            }

            return Configuration.Find(Node) is not null ? SurvivorRole.Learner : SurvivorRole.None;
        }
    }

    /// <summary>Whether the node can serve without other nodes, so that there is nothing to recover.</summary>
    public bool IsOnlyVoter => Configuration is { IsJoint: false, Voters: [var only] } && only == Node;

    /// <summary>The number of log entries after the checkpoint. This node does not know whether they are committed.</summary>
    public long EntriesBehindCheckpoint => LastEntry.Index - Checkpoint.Index;
}
