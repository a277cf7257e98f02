using Keva.Tests.Node.Routing;

namespace Keva.Tests.Node.Placement.Replicas;

/// <summary>
/// A model of a Raft group that moves a replica away from a node and later back to it. Another replica, which missed both moves, may still
/// ask that node for its vote. The model shows how much the node must remember of its former replica, and what breaks if the node remembers
/// less.
/// </summary>
public sealed class ReturningReplicaTests
{
    private const int MaxStates = 200_000;

    /// <summary>What a node remembers of a replica that it gave up.</summary>
    internal enum Remembered
    {
        Nothing,
        TermAndVote,

        /// <summary>
        /// The node also remembers the last entry of the log. It votes only for candidates that have this entry or a later one.
        /// </summary>
        TermVoteAndEnd,

        /// <summary>
        /// The node remembers the replica's id, and never has a replica of that id again. The returning replica has an id that no
        /// configuration of the past names.
        /// </summary>
        Id,
    }

    [Fact]
    public void Two_leaders_can_be_elected_in_one_term_if_a_node_forgets_its_vote() =>
        Assert.NotNull(FindViolation(Remembered.Nothing, group => group.HasTwoLeaders));

    [Fact]
    public void A_node_that_remembers_its_vote_but_not_its_log_elects_a_leader_that_lacks_committed_entries() =>
        Assert.NotNull(FindViolation(Remembered.TermAndVote, group => group.HasLostEntries));

    [Theory]
    [InlineData((int)Remembered.TermVoteAndEnd)]
    [InlineData((int)Remembered.Id)]
    public void A_returning_replica_is_safe_if_it_remembers_its_last_entry_or_has_a_new_id(int memory)
    {
        var way = FindViolation((Remembered)memory, group => group.IsBroken);
        Assert.True(way is null, $"There is a way: {string.Join("; ", way ?? [])}");
    }

    private static IReadOnlyList<string>? FindViolation(Remembered memory, Predicate<ReplicaMoveModel> isBroken) =>
        ModelChecker.FindViolation(ReplicaMoveModel.Begin(memory), group => group.Next(), isBroken, MaxStates);
}
