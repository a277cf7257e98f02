using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Membership;
using Keva.Node.Membership.Votes;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Raft.Messages;
using Keva.Raft.Progress;
using Keva.Serf;
using GossipStatus = Keva.Serf.MemberStatus;

namespace Keva.Tests.Node.Membership.Votes;

/// <summary>The membership changes that a leader makes automatically. Node 1 leads.</summary>
public sealed class MembershipPolicyTests
{
    private static readonly MembershipSettings Settings =
        new() { Voters = 3, BootstrapExpect = 0, DeadServerCleanup = TimeSpan.Zero, FixedAddresses = false };

    private readonly HashSet<NodeId> connected = [];
    private readonly Dictionary<NodeId, FollowerStatus> followers = [];
    private MembershipPolicy policy = new(Settings, Id(1));

    [Fact]
    public void A_joining_node_becomes_a_learner()
    {
        connected.UnionWith([Id(3), Id(4)]);
        var change = Next(Voters(1, 2), Peer(1), Peer(2), Peer(3, isJoining: true), Peer(4, isJoining: true));

        Assert.Equal([Id(3), Id(4)], change!.Put.Select(member => member.Id));
        Assert.Empty(change.Remove);
        Assert.Empty(change.Promote);
    }

    [Theory]
    [InlineData(GossipStatus.Failed)]
    [InlineData(GossipStatus.Left)]
    [InlineData(GossipStatus.Leaving)]
    public void A_failed_or_leaving_node_is_not_admitted(GossipStatus status)
    {
        connected.Add(Id(3));

        Assert.Null(Next(Voters(1, 2), Peer(3, isJoining: true) with { Status = status }));
    }

    [Fact]
    public void A_joining_node_without_a_connection_is_not_admitted() =>
        Assert.Null(Next(Voters(1, 2), Peer(3, isJoining: true)));

    [Fact]
    public void A_node_that_does_not_ask_to_join_is_not_admitted()
    {
        connected.Add(Id(3));

        Assert.Null(Next(Voters(1, 2), Peer(3)));
    }

    [Fact]
    public void A_wiped_node_replaces_the_member_of_the_same_name()
    {
        connected.Add(Id(9));
        var change = Next(Voters(1, 2), Peer(9, isJoining: true) with { Name = "n2" });

        Assert.Equal(Id(9), Assert.Single(change!.Put).Id);
        Assert.Equal(Id(2), Assert.Single(change.Remove));
    }

    [Fact]
    public void A_node_with_the_name_of_a_connected_member_or_the_leader_is_not_admitted()
    {
        connected.UnionWith([Id(2), Id(8), Id(9)]);

        Assert.Null(Next(Voters(1, 2), Peer(9, isJoining: true) with { Name = "n2" }, Peer(8, isJoining: true) with { Name = "n1" }));
    }

    [Fact]
    public void A_new_address_of_a_member_is_recorded_in_the_configuration()
    {
        var change = Next(Voters(1, 2), Peer(2) with { PeerAddress = "elsewhere:1" });

        Assert.Equal(new RaftMember(Id(2), "n2", "elsewhere:1", "n2:3800"), Assert.Single(change!.Put));
    }

    [Fact]
    public void Learners_that_have_caught_up_are_promoted_together_up_to_the_wanted_number()
    {
        foreach (var id in new[] { 2, 3, 4 })
        {
            Follow(id, match: 1000);
        }

        Assert.Equal([Id(2), Id(3)], Next(Configuration(voters: [1], learners: [2, 3, 4]))!.Promote.ToArray());
    }

    [Theory]
    [InlineData(899, true)]
    [InlineData(999, true)]
    [InlineData(1000, false)]
    public void A_lagging_or_disconnected_learner_is_not_promoted(long match, bool isConnected)
    {
        Follow(2, match);
        if (!isConnected)
        {
            connected.Remove(Id(2));
        }

        Assert.Null(Next(Configuration(voters: [1], learners: [2])));
    }

    [Fact]
    public void A_failed_member_is_never_removed_by_default()
    {
        Assert.Null(Next(Voters(1, 2, 3, 4)));
        Assert.Null(Next(Voters(1, 2, 3, 4), TimeSpan.FromDays(300)));
    }

    [Fact]
    public void A_failed_member_is_removed_after_the_dead_server_cleanup_timeout()
    {
        policy = new MembershipPolicy(Settings with { DeadServerCleanup = TimeSpan.FromMinutes(1) }, Id(1));
        connected.UnionWith([Id(2), Id(3)]);

        Assert.Null(Next(Voters(1, 2, 3, 4), TimeSpan.Zero));
        Assert.Null(Next(Voters(1, 2, 3, 4), TimeSpan.FromSeconds(59)));
        Assert.Equal(Id(4), Assert.Single(Next(Voters(1, 2, 3, 4), TimeSpan.FromSeconds(60))!.Remove));
    }

    [Fact]
    public void A_member_that_a_space_needs_is_neither_cleaned_up_nor_replaced()
    {
        policy = new MembershipPolicy(Settings with { DeadServerCleanup = TimeSpan.FromMinutes(1) }, Id(1));
        connected.UnionWith([Id(2), Id(3), Id(5)]);
        GossipPeer[] namesake = [Peer(5, isJoining: true) with { Name = "n4" }];
        var facts = OrdinaryMembers.Facts with { IsNeededBySpace = member => member == Id(4) };
        var view = new AutopilotState(
            Voters(1, 2, 3, 4), new LogIndex(1000), namesake, followers, connected.Contains, facts, TimeSpan.Zero);

        Assert.Null(policy.Next(view));
        Assert.Null(policy.Next(view with { Now = TimeSpan.FromHours(1) }));
        Assert.Equal(Id(4), Assert.Single(policy.Next(view with { Facts = OrdinaryMembers.Facts })!.Remove));
    }

    [Fact]
    public void A_learner_from_a_zone_without_voters_is_promoted_first()
    {
        Follow(2, match: 1000);
        Follow(3, match: 1000);
        Follow(4, match: 1000);
        GossipPeer[] peers = [.. "abac".Select((zone, i) => Peer(i + 1) with { Zone = $"{zone}" })];

        Assert.Equal(Id(4), Assert.Single(Next(Configuration(voters: [1, 2], learners: [3, 4]), peers)!.Promote));
    }

    [Theory]
    [InlineData("aaba", 4)]
    [InlineData("abca", 3)]
    public void A_learner_near_the_leaders_is_promoted_first_unless_a_far_one_lets_the_cluster_survive_a_zone(string zones, int promoted)
    {
        policy = new MembershipPolicy(Settings with { LeaderZones = ["a"] }, Id(1));
        Follow(2, match: 1000);
        Follow(3, match: 1000);
        Follow(4, match: 1000);
        GossipPeer[] peers = [.. zones.Select((zone, i) => Peer(i + 1) with { Zone = $"{zone}" })];

        Assert.Equal(Id(promoted), Assert.Single(Next(Configuration(voters: [1, 2], learners: [3, 4]), peers)!.Promote));
    }

    [Fact]
    public void Dead_server_cleanup_never_reduces_three_voters_to_two()
    {
        policy = new MembershipPolicy(Settings with { DeadServerCleanup = TimeSpan.FromMinutes(1) }, Id(1));
        connected.Add(Id(2));
        Next(Voters(1, 2, 3), TimeSpan.Zero);

        Assert.Null(Next(Voters(1, 2, 3), TimeSpan.FromHours(1)));
    }

    [Fact]
    public void A_reconnect_restarts_the_dead_server_cleanup_timeout()
    {
        policy = new MembershipPolicy(Settings with { DeadServerCleanup = TimeSpan.FromMinutes(1) }, Id(1));
        connected.UnionWith([Id(2), Id(3)]);
        Next(Voters(1, 2, 3, 4), TimeSpan.Zero);
        connected.Add(Id(4));
        Next(Voters(1, 2, 3, 4), TimeSpan.FromSeconds(30));
        connected.Remove(Id(4));

        Assert.Null(Next(Voters(1, 2, 3, 4), TimeSpan.FromSeconds(65)));
    }

    private static NodeId Id(int number) => new((ulong)number);

    private static RaftMember MemberOf(int number) => new(Id(number), $"n{number}", $"n{number}:3700", $"n{number}:3800");

    private static GossipPeer Peer(int number, bool isJoining = false) => new(
        Id(number), $"n{number}", "keva", new ClusterId(1), $"n{number}:3700", $"n{number}:3800", "1", isJoining, GossipStatus.Alive);

    private static ClusterConfiguration Voters(params int[] numbers) => ClusterConfiguration.OfVoters(numbers.Select(MemberOf));

    private static ClusterConfiguration Configuration(int[] voters, int[] learners) => ClusterConfiguration.Create(
        voters.Concat(learners).Select(MemberOf), voters.Select(Id), learners: learners.Select(Id));

    private void Follow(int number, long match)
    {
        connected.Add(Id(number));
        followers[Id(number)] = new FollowerStatus(
            Id(number),
            ReplicationState.Replicate,
            new LogIndex(match),
            new LogIndex(match + 1),
            LogIndex.Zero,
            StateHashMark.None,
            CanPersist: true,
            IsActive: true);
    }

    [Fact]
    public void A_learner_that_keeps_pace_is_promoted_under_heavy_write_load()
    {
        var learner = Configuration(voters: [1], learners: [2]);
        for (var second = 0; second < 2; second++)
        {
            // The log grows by a thousand entries a second. The learner lags half a second behind.
            Follow(2, match: 1000 * second);
            var last = new LogIndex((1000 * second) + 500);
            var view = new AutopilotState(
                learner, last, [], followers, connected.Contains, OrdinaryMembers.Facts, TimeSpan.FromSeconds(second));
            Assert.Equal(second == 1, policy.Next(view) is { Promote: [var promoted] } && promoted == Id(2));
        }
    }

    [Fact]
    public void Losing_leadership_resets_the_dead_server_cleanup_timeout()
    {
        policy = new MembershipPolicy(Settings with { DeadServerCleanup = TimeSpan.FromMinutes(1) }, Id(1));
        connected.UnionWith([Id(2), Id(3)]);
        Next(Voters(1, 2, 3, 4), TimeSpan.Zero);
        policy.Reset();

        Assert.Null(Next(Voters(1, 2, 3, 4), TimeSpan.FromHours(1)));
    }

    private ConfigurationChange? Next(ClusterConfiguration configuration, params GossipPeer[] peers) =>
        Next(configuration, TimeSpan.Zero, peers);

    private ConfigurationChange? Next(ClusterConfiguration configuration, TimeSpan now, params GossipPeer[] peers) =>
        policy.Next(
            new AutopilotState(configuration, new LogIndex(1000), peers, followers, connected.Contains, OrdinaryMembers.Facts, now));
}
