using Keva.Node.Group.Checkpoints;
using Keva.Node.Routing;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Membership;
using Keva.Store;
using Keva.Store.Spaces;

namespace Keva.Node.Placement.Replicas;

/// <summary>The data of a space on a node's disk.</summary>
/// <param name="Checkpoint">The state with which the replica begins.</param>
/// <param name="First">The configuration with which the group begins, if neither journal nor checkpoint contains one.</param>
/// <param name="IsFounder">Whether the space is new and this node is a founder: one of its initial members.</param>
/// <param name="IsComplete">False if this replica must first get the space's data from another member.</param>
internal sealed record StoredReplica(CheckpointLoaded Checkpoint, ClusterConfiguration First, bool IsFounder, bool IsComplete)
{
    public static StoredReplica Of(NodeId self, Space space, RecoveredLog log, CheckpointLoaded checkpoint)
    {
        var isNew = log.StartConfiguration is null;
        var isFounder = isNew && !space.HasMoved && SpaceMembers.Known(space).IsVoter(self);

        // The first replica of a rebuilt or restored space begins with a checkpoint in which it is the only voter, and without a log.
        var isRefilling = isNew && checkpoint.Configuration is { Members: [var only] } && only.Id == self;
        var isComplete = isFounder || isRefilling || !(isNew || log.IsForgotten || log.StartConfiguration!.Members.IsEmpty);

        // Before the first checkpoint, a founder starts from the initial state of the space.
        var loaded = checkpoint.Configuration switch
        {
            _ when !isComplete => new CheckpointLoaded(new StateMachine(), Configuration: null),
            null or { Members.IsEmpty: true } => new CheckpointLoaded(new StateMachine(space.Start), Configuration: null),
            _ => checkpoint,
        };
        return new StoredReplica(loaded, isFounder ? SpaceMembers.Known(space) : ClusterConfiguration.Empty, isFounder, isComplete);
    }
}
