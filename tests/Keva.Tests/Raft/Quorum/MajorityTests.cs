using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Raft.Quorum;
using Keva.Tests.Raft.Harness;

namespace Keva.Tests.Raft.Quorum;

public sealed class MajorityTests
{
    /// <summary>Indexes of voters 1, 2, 3 …, and what a majority of them has reached.</summary>
    [Theory]
    [InlineData("5", 5)]
    [InlineData("5 3", 3)]
    [InlineData("5 3 1", 3)]
    [InlineData("0 0 9", 0)]
    [InlineData("0 9 9", 9)]
    [InlineData("4 3 2 1", 2)]
    [InlineData("1 9 1 9 9", 9)]
    [InlineData("5 4 3 2 1", 3)]
    [InlineData("6 5 4 3 2 1", 3)]
    [InlineData("7 6 5 4 3 2 1", 4)]
    public void The_quorum_index_is_the_median_of_the_voter_indexes(string indexes, long reached)
    {
        var values = indexes.Split(' ').Select(long.Parse).ToArray();
        var configuration = ServerUnderTest.Voters([.. Enumerable.Range(1, values.Length)]);

        Assert.Equal(reached, Majority.ReachedBy(configuration, id => values[(int)id.Value - 1]));
    }

    /// <summary>§4.3: in a joint configuration both majorities are needed. Voters 3, 4, 5 come, 1, 2, 3 go.</summary>
    [Theory]
    [InlineData("9 9 0 0 0", 0)]
    [InlineData("0 0 0 9 9", 0)]
    [InlineData("9 0 9 9 0", 9)]
    [InlineData("9 9 5 7 0", 5)]
    [InlineData("1 2 3 4 5", 2)]
    [InlineData("5 4 3 2 1", 2)]
    public void The_joint_quorum_index_is_the_lower_of_both_majorities(string indexes, long reached)
    {
        var values = indexes.Split(' ').Select(long.Parse).ToArray();

        Assert.Equal(reached, Majority.ReachedBy(Joint, id => values[(int)id.Value - 1]));
    }

    /// <summary>Votes of 1, 2, 3 …: + granted, - refused, . not answered.</summary>
    [Theory]
    [InlineData("+", VoteResult.Won)]
    [InlineData(".", VoteResult.Pending)]
    [InlineData("-", VoteResult.Lost)]
    [InlineData("+.", VoteResult.Pending)]
    [InlineData("+-", VoteResult.Lost)]
    [InlineData("++", VoteResult.Won)]
    [InlineData("+..", VoteResult.Pending)]
    [InlineData("+-.", VoteResult.Pending)]
    [InlineData("+-+", VoteResult.Won)]
    [InlineData("--.", VoteResult.Lost)]
    [InlineData("++..", VoteResult.Pending)]
    [InlineData("++--", VoteResult.Lost)]
    [InlineData("+++-", VoteResult.Won)]
    [InlineData("++-.-", VoteResult.Pending)]
    [InlineData("++-+-", VoteResult.Won)]
    [InlineData("---..", VoteResult.Lost)]
    internal void An_election_is_won_by_a_majority_and_lost_when_a_majority_is_out_of_reach(string votes, VoteResult result)
    {
        var configuration = ServerUnderTest.Voters([.. Enumerable.Range(1, votes.Length)]);

        Assert.Equal(result, Majority.Count(configuration, id => VoteOf(votes, id)));
    }

    [Theory]
    [InlineData("++...", VoteResult.Pending)]
    [InlineData("...++", VoteResult.Pending)]
    [InlineData("+.++.", VoteResult.Won)]
    [InlineData("+++--", VoteResult.Lost)]
    [InlineData("--+++", VoteResult.Lost)]
    [InlineData("-++-+", VoteResult.Won)]
    internal void Winning_a_joint_election_requires_both_majorities(string votes, VoteResult result)
    {
        Assert.Equal(result, Majority.Count(Joint, id => VoteOf(votes, id)));
    }

    [Fact]
    public void An_empty_configuration_has_no_quorum()
    {
        Assert.Equal(VoteResult.Lost, Majority.Count(ClusterConfiguration.Empty, _ => true));
        Assert.Equal(0, Majority.ReachedBy(ClusterConfiguration.Empty, _ => 9));
    }

    [Fact]
    public void The_quorum_index_is_correct_for_41_voters()
    {
        var configuration = ServerUnderTest.Voters([.. Enumerable.Range(1, 41)]);

        Assert.Equal(21, Majority.ReachedBy(configuration, id => (long)id.Value));
    }

    [Fact]
    public void Only_the_first_vote_of_each_voter_counts()
    {
        var tally = new VoteTally(ServerUnderTest.Voters(1, 2, 3));
        tally.Record(ServerUnderTest.Node(1), granted: true);
        tally.Record(ServerUnderTest.Node(2), granted: false);
        tally.Record(ServerUnderTest.Node(2), granted: true);
        Assert.Equal(VoteResult.Pending, tally.Result);

        tally.Record(ServerUnderTest.Node(3), granted: true);
        Assert.Equal(VoteResult.Won, tally.Result);
    }

    private static ClusterConfiguration Joint { get; } = ClusterConfiguration.Create(
        Enumerable.Range(1, 5).Select(number => new RaftMember(ServerUnderTest.Node(number), "", "", "")),
        new[] { 3, 4, 5 }.Select(ServerUnderTest.Node),
        new[] { 1, 2, 3 }.Select(ServerUnderTest.Node));

    private static bool? VoteOf(string votes, NodeId id) => votes[(int)id.Value - 1] switch
    {
        '+' => true,
        '-' => false,
        _ => null,
    };
}
