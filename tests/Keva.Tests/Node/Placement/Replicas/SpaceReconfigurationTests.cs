using Keva.Node.Placement.Replicas;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Store.Spaces;

namespace Keva.Tests.Node.Placement.Replicas;

/// <summary>How the leader of a space brings its group to the wanted members.</summary>
public sealed class SpaceReconfigurationTests
{
    private readonly HashSet<NodeId> serving = [];
    private readonly HashSet<NodeId> removed = [];
    private ClusterConfiguration configuration = Voters(1, 2, 3);
    private Space space = new("a/"u8.ToArray(), 1, new SpaceStart(1, 1, 1), Encode(Voters(1, 2, 3)), Encode(Voters(1, 2, 3)))
    {
        EarlierTargets = [],
    };

    private NodeId leader = Id(1);
    private NodeId preferred = Id(1);

    private static NodeId Id(int number) => new((ulong)number);

    private static ReadOnlyMemory<byte> Encode(ClusterConfiguration configuration) => ClusterConfigurationCodec.Encode(configuration);

    private static ClusterConfiguration Voters(params int[] numbers) =>
        ClusterConfiguration.OfVoters(
            numbers.Select(number => new RaftMember(Id(number), $"host{number}", $"h{number}:1", $"h{number}:2")));

    private SpaceAction? Next(bool isCommitted = true) => SpaceReconfiguration.Next(StateOf(isCommitted));

    private SpaceLeaderState StateOf(bool isCommitted) => new(leader, space, configuration, isCommitted, serving.Contains, preferred)
    {
        Removed = removed,
        HasConfiguration = _ => true,
        IsLastResort = _ => false,
    };

    private void Want(params int[] numbers) => space = space with { Wanted = Encode(Voters(numbers)) };

    private void Do(SpaceAction? action)
    {
        switch (action)
        {
            case SpaceAction.Change { To: var change }:
                configuration = change.ApplyTo(configuration, out _)!;
                break;
            case SpaceAction.TransferLeader { Target: var target }:
                leader = target;
                break;
            case SpaceAction.Settle:
                space = space with { Configuration = space.Wanted, HasMoved = true };
                break;
            default:
                Assert.Fail($"nothing is done: {action}");
                break;
        }
    }

    [Fact]
    public void A_learner_that_does_not_know_of_its_membership_gets_no_vote()
    {
        serving.UnionWith([Id(1), Id(2), Id(3), Id(4)]);
        Want(1, 2, 4);
        Do(Next());
        var view = StateOf(isCommitted: true);

        Assert.Null(SpaceReconfiguration.Next(view with { HasConfiguration = member => member != Id(4) }));
        Assert.IsType<SpaceAction.Change>(SpaceReconfiguration.Next(view));
    }

    [Fact]
    public void A_learner_replaces_the_old_voter_only_after_catching_up()
    {
        serving.UnionWith([Id(1), Id(2), Id(3)]);
        Want(1, 2, 4);

        Do(Next());
        Assert.Equal([Id(1), Id(2), Id(3)], configuration.Voters.AsEnumerable());
        Assert.Equal([Id(4)], configuration.Learners.AsEnumerable());
        Assert.Null(Next());

        serving.Add(Id(4));
        Do(Next());
        Assert.Equal([Id(1), Id(2), Id(4)], configuration.Voters.AsEnumerable());
        Assert.Empty(configuration.Learners);

        Assert.IsType<SpaceAction.Settle>(Next());
        Do(Next());
        Assert.Null(Next());
    }

    [Fact]
    public void A_leader_transfers_leadership_before_its_replica_is_removed()
    {
        serving.UnionWith([Id(1), Id(2), Id(3), Id(4)]);
        Want(2, 3, 4);
        Do(Next());

        Do(Next());

        Assert.Equal(Id(2), leader);
        Do(Next());
        Assert.Equal([Id(2), Id(3), Id(4)], configuration.Voters.AsEnumerable());
    }

    [Theory]
    [InlineData(4, 5, 6)]
    [InlineData(2, 3, 4)]
    [InlineData(1, 5, 6)]
    [InlineData(1, 2)]
    [InlineData(1, 2, 3, 4)]
    public void Reconciliation_reaches_any_wanted_set_of_voters(params int[] wanted)
    {
        serving.UnionWith(Enumerable.Range(1, 6).Select(Id));
        Want(wanted);

        for (var step = 0; !space.IsSettled; step++)
        {
            Assert.InRange(step, 0, 6);
            Do(Next());
        }

        Assert.Equal(wanted.Select(Id), configuration.Voters);
    }

    [Fact]
    public void An_unwanted_learner_is_replaced_only_after_the_pending_change_commits()
    {
        serving.UnionWith([Id(1), Id(2), Id(3)]);
        Want(1, 2, 4);
        Do(Next());
        Want(1, 2, 5);

        Assert.Null(Next(isCommitted: false));
        Do(Next());

        Assert.Equal([Id(5)], configuration.Learners.AsEnumerable());
    }

    [Fact]
    public void A_leader_transfers_leadership_instead_of_adding_back_a_member_that_it_removed()
    {
        serving.UnionWith([Id(1), Id(2), Id(3)]);
        removed.Add(Id(4));
        Want(1, 2, 4);

        Do(Next());

        Assert.Equal((Id(2), 3), (leader, configuration.Members.Length));
    }

    [Fact]
    public void Leadership_moves_to_the_preferred_member_once_that_member_is_serving()
    {
        preferred = Id(3);
        Assert.Null(Next());

        serving.Add(Id(3));

        Assert.Equal(new SpaceAction.TransferLeader(Id(3)), Next());
    }

    [Fact]
    public void Deleting_a_space_takes_priority_over_moving_its_replicas()
    {
        Want(4, 5, 6);
        space = space with { IsEnding = true };

        Assert.IsType<SpaceAction.End>(Next());
    }
}
