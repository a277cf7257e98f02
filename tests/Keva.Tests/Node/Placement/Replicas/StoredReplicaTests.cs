using Keva.Node.Group.Checkpoints;
using Keva.Node.Placement.Replicas;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Membership;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Spaces;

namespace Keva.Tests.Node.Placement.Replicas;

/// <summary>Which nodes found the Raft group of a space.</summary>
public sealed class StoredReplicaTests
{
    private static readonly NodeId Self = new(1);
    private static readonly ClusterConfiguration Members =
        ClusterConfiguration.OfVoters([new RaftMember(Self, "host1", "h1:1", "h1:2")], CommandVersions.First);

    private static readonly RecoveredLog NoRows = new(HardState.Initial, EntryId.Zero, StartConfiguration: null, []);

    private static readonly Space Created = new(
        "a/"u8.ToArray(), 1, new SpaceStart(7, 2, 5), ClusterConfigurationCodec.Encode(Members), ClusterConfigurationCodec.Encode(Members));

    [Fact]
    public void A_founding_replica_starts_empty_at_the_log_position_where_its_space_was_created()
    {
        var stored = Load(Created, NoRows);
        var state = stored.Checkpoint.State;

        Assert.Equal((true, true, Members), (stored.IsFounder, stored.IsComplete, stored.First));
        Assert.Equal((7, 2, 5, 0), (state.AppliedIndex, state.AppliedTerm, state.Revision, state.Count));
    }

    [Fact]
    public void A_founder_that_hears_of_its_space_only_after_a_move_waits_for_a_snapshot() =>
        AssertWaitsForSnapshot(Load(Created with { HasMoved = true }, NoRows));

    [Fact]
    public void A_founder_that_deleted_its_replica_waits_for_a_snapshot()
    {
        var end = new EntryId(new LogIndex(9), new Term(3));

        AssertWaitsForSnapshot(Load(Created, NoRows with { Start = end, StartConfiguration = ClusterConfiguration.Empty }));
    }

    private static StoredReplica Load(Space space, RecoveredLog log) =>
        StoredReplica.Of(Self, space, log, new CheckpointLoaded(new StateMachine(), Configuration: null));

    private static void AssertWaitsForSnapshot(StoredReplica stored)
    {
        Assert.Equal((false, false, 0), (stored.IsFounder, stored.IsComplete, stored.Checkpoint.State.AppliedIndex));
        Assert.Empty(stored.First.Members);
    }
}
