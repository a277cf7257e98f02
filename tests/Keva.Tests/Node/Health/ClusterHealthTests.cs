using Keva.Node.Health;
using Keva.Raft;
using Keva.Raft.Messages;
using static Keva.Raft.Messages.MemberStanding;

namespace Keva.Tests.Node.Health;

/// <summary>The assessment of cluster health that operators act on.</summary>
public sealed class ClusterHealthTests
{
    private const int RandomClusters = 20_000;

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 0)]
    [InlineData(3, 1)]
    [InlineData(4, 1)]
    [InlineData(5, 2)]
    [InlineData(7, 3)]
    public void A_healthy_cluster_survives_the_loss_of_any_minority(int voters, int spare)
    {
        var health = Of([.. Enumerable.Repeat(Serves, voters)]);

        Assert.Equal((true, spare), (health.HasMajority, health.Spare));
        Assert.Equal(spare > 0 ? voters : 0, health.MayStop.Count());
    }

    [Theory]
    [InlineData(Silent)]
    [InlineData(DiskFull)]
    [InlineData(DiskStalls)]
    [InlineData(LagsBehind)]
    [InlineData(Unknown)]
    internal void Only_voters_known_to_be_serving_count_towards_the_majority(MemberStanding standing)
    {
        var health = Of(Serves, Serves, standing);

        Assert.Equal((true, 0, 2), (health.HasMajority, health.Spare, health.Serving));
        Assert.Equal(["host3"], health.MayStop.Select(member => member.Name));
    }

    [Fact]
    public void With_most_voters_unknown_the_majority_is_unknown_and_no_member_may_stop()
    {
        var health = Of(Serves, Unknown, Unknown);

        Assert.Null(health.HasMajority);
        Assert.Equal(0, health.Spare);
        Assert.Empty(health.MayStop);
    }

    [Fact]
    public void Without_a_majority_no_member_may_stop_and_the_shortfall_is_reported()
    {
        var health = Of(Serves, Silent, DiskFull, Silent, Silent);

        Assert.Equal((false, -2), (health.HasMajority, health.Spare));
        Assert.Empty(health.MayStop);
    }

    [Fact]
    public void The_only_voter_connected_to_both_other_voters_may_not_stop()
    {
        var health = new ClusterHealth(Members(Serves, Serves, Serves), [Link(2, 3)], hasLeader: true);

        Assert.Equal((true, 0), (health.HasMajority, health.Spare));
        Assert.Equal(["host2", "host3"], health.MayStop.Select(member => member.Name));
    }

    [Fact]
    public void A_learner_may_stop_and_adds_no_fault_tolerance()
    {
        var members = Members(Serves, Serves, Serves, Serves);
        members[2] = members[2] with { Part = VotingPart.None };
        members[3] = members[3] with { Part = VotingPart.None };
        var health = new ClusterHealth(members, [], hasLeader: true);

        Assert.Equal((2, 0), (health.Voters, health.Spare));
        Assert.Equal(["host3", "host4"], health.MayStop.Select(member => member.Name));
    }

    [Fact]
    public void A_joint_configuration_needs_a_majority_of_both_old_and_new_voters()
    {
        var members = Members(Serves, Serves, Serves, Silent, Silent);
        for (var i = 2; i < members.Length; i++)
        {
            members[i] = members[i] with { Part = VotingPart.OutgoingVoter };
        }

        // Both new voters, host1 and host2, serve. Only one of the three old voters serves.
        Assert.False(new ClusterHealth(members, [], hasLeader: true).HasMajority);
    }

    [Fact]
    public void Removing_a_failed_voter_does_not_reduce_fault_tolerance()
    {
        var health = Of(Serves, Serves, Silent);

        Assert.Equal("2 of 2 voters serve, 2 are needed", health.Without(Node(3)).ToString());
        Assert.Equal(0, health.Without(Node(3)).Spare);
        Assert.False(health.Without(Node(1)).HasMajority);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_quorum_remains_after_any_stop_that_is_reported_as_safe(int seed)
    {
        var random = new Random(seed);
        var stops = 0;
        for (var i = 0; i < RandomClusters; i++)
        {
            var health = RandomCluster(random);
            foreach (var stopped in health.MayStop)
            {
                stops++;
                Assert.True(CanDecideWithout(health, [stopped.Id]), $"{Describe(health)}: not safe to stop {stopped.Name}");
            }
        }

        Assert.True(stops > RandomClusters / 4, $"only {stops} stops were called safe");
    }

    [Fact]
    public void A_quorum_remains_after_a_safe_stop_and_the_stops_that_have_begun()
    {
        var random = new Random(1);
        var stops = 0;
        for (var i = 0; i < RandomClusters; i++)
        {
            var health = RandomCluster(random).WithMembers(member => member with { IsStopping = random.Next(4) == 0 });
            var storing = health.MayStop.Where(member => member.Standing is not (Silent or DiskFull or DiskStalls));
            foreach (var stopped in storing.Where(_ => health.Stopping.Length > 0))
            {
                stops++;
                Assert.True(CanDecideWithout(health, [stopped.Id, .. health.Stopping]), $"{Describe(health)}: {stopped.Name} is needed");
            }
        }

        Assert.True(stops > RandomClusters / 100, $"only {stops} stops were called safe");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_cluster_survives_any_set_of_failures_within_its_reported_tolerance(int seed)
    {
        var random = new Random(seed);
        for (var i = 0; i < RandomClusters; i++)
        {
            var health = RandomCluster(random);
            foreach (var failed in health.HasMajority == true ? Choices(health.Members, health.Spare) : [])
            {
                Assert.True(CanDecideWithout(health, failed), $"{Describe(health)}: does not survive {health.Spare}");
            }

            if (health.HasMajority == false)
            {
                Assert.False(CanDecideWithout(health, []), $"{Describe(health)}: has a majority");
            }
        }
    }

    [Fact]
    public void A_fully_connected_cluster_reports_its_full_fault_tolerance()
    {
        var random = new Random(1);
        for (var i = 0; i < RandomClusters; i++)
        {
            var health = new ClusterHealth(RandomMembers(random, isJoint: false), [], hasLeader: true);
            var spare = health.Serving - health.Quorum;

            Assert.Equal(spare >= 0, health.HasMajority == true);
            Assert.Equal(spare >= 0 ? spare : health.Spare, health.Spare);
        }
    }

    /// <summary>
    /// Whether some member can lead a majority; in a joint configuration, both majorities. Counts the voters independently of the code
    /// under test.
    /// </summary>
    private static bool CanDecideWithout(ClusterHealth health, IReadOnlyCollection<NodeId> stopped)
    {
        var left = health.Members.Where(member => member.IsVoter && member.Standing == Serves && !stopped.Contains(member.Id)).ToArray();
        return left.Any(leader => new[] { VotingPart.Voter, VotingPart.OutgoingVoter }.All(part =>
        {
            var all = health.Members.Count(member => member.Part.HasFlag(part));
            var votes = left.Count(member =>
                member.Part.HasFlag(part) && !health.BrokenLinks.Contains(BrokenLink.Between(leader.Id, member.Id)));
            return all == 0 || 2 * votes > all;
        }));
    }

    private static IEnumerable<NodeId[]> Choices(IReadOnlyList<MemberHealth> members, int count) =>
        Enumerable.Range(0, 1 << members.Count)
            .Where(bits => int.PopCount(bits) == count)
            .Select(bits => members.Where((_, i) => (bits & (1 << i)) != 0).Select(member => member.Id).ToArray());

    private static ClusterHealth RandomCluster(Random random)
    {
        var members = RandomMembers(random, isJoint: random.Next(4) == 0);
        var links = Enumerable.Range(0, random.Next(4))
            .Select(_ => (random.Next(members.Length), random.Next(members.Length)))
            .Where(ends => ends.Item1 != ends.Item2)
            .Select(ends => Link(ends.Item1 + 1, ends.Item2 + 1))
            .Distinct();
        return new ClusterHealth(members, [.. links], hasLeader: true);
    }

    private static MemberHealth[] RandomMembers(Random random, bool isJoint)
    {
        var members = Members(
            [.. Enumerable.Range(0, random.Next(1, 8)).Select(_ => random.Next(3) > 0 ? Serves : (MemberStanding)random.Next(6))]);
        return [.. members.Select((member, i) => member with { Part = i == 0 ? VotingPart.Voter : RandomPart(random, isJoint) })];
    }

    private static VotingPart RandomPart(Random random, bool isJoint) =>
        isJoint ? (VotingPart)random.Next(4) : random.Next(6) == 0 ? VotingPart.None : VotingPart.Voter;

    private static string Describe(ClusterHealth health) =>
        $"{string.Join(", ", health.Members.Select(member => $"{member.Name} {member.Part} {member.Standing}"))}; "
        + $"{string.Join(", ", health.BrokenLinks)}";

    private static ClusterHealth Of(params MemberStanding[] standings) => new(Members(standings), [], hasLeader: true);

    private static MemberHealth[] Members(params MemberStanding[] standings) =>
        [.. standings.Select((standing, i) =>
            new MemberHealth(Node(i + 1), $"host{i + 1}", $"127.0.0.1:{3700 + i}", VotingPart.Voter, standing))];

    private static BrokenLink Link(int one, int other) => BrokenLink.Between(Node(one), Node(other));

    private static NodeId Node(int number) => new((ulong)number);
}
