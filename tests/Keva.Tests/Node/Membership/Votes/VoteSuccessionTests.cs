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

/// <summary>
/// Each word describes one member, and the first member leads. V is a voter, and L a learner. A small letter is the zone. The sign ? marks
/// a silent member, ! a member that has announced its stop, and &lt; a member that lags behind. The result names the members by position.
/// </summary>
public sealed class VoteSuccessionTests
{
    private const long LastIndex = 1000;

    private static readonly MembershipSettings FiveVoters =
        new() { Voters = 5, BootstrapExpect = 0, DeadServerCleanup = TimeSpan.Zero, FixedAddresses = false };

    private static readonly MembershipSettings ThreeVoters = FiveVoters with { Voters = 3 };

    [Theory]
    [InlineData("V V V? L", "+4 -3")]
    [InlineData("V V V! L", "+4 -3")]
    [InlineData("V! V V L", "+4 -1")]
    [InlineData("V V V? L L", "+4 -3")]
    [InlineData("V! V! V! L L L", "+4 +5 +6 -1 -2 -3")]
    [InlineData("V V! V? L", "+4 -3")]
    [InlineData("V V V V? V? L", "+6 -4")]
    [InlineData("V V V V?", "-4")]
    [InlineData("V V V! V?", "-4")]
    [InlineData("V! V! V! V L L", "+5 +6 -1 -2 -3")]
    [InlineData("V V V V V V?", "-6")]
    public void Votes_go_to_the_members_that_run(string members, string change) => Assert.Equal(change, Decide(members, FiveVoters));

    [Theory]
    [InlineData("V V V?")]
    [InlineData("V V V!")]
    [InlineData("V V!")]
    [InlineData("V V V V V?")]
    [InlineData("V V V V? V?")]
    [InlineData("V V V? L?")]
    [InlineData("V V V? L!")]
    [InlineData("V V V? L<")]
    [InlineData("V V V L!")]
    [InlineData("V V? V? V?")]
    public void No_vote_moves_without_a_fit_successor_or_below_an_odd_number(string members) => Assert.Null(Decide(members, FiveVoters));

    [Fact]
    public void A_silent_voter_keeps_its_vote_for_a_while_and_no_learner_adds_one() =>
        Assert.Null(Decide("V V V? L", FiveVoters, after: VoteSuccession.MaxAbsence / 2));

    [Fact]
    public void A_stop_ends_the_wait_for_a_silent_voter() => Assert.Equal("+4 -3", Decide("V V! V? L", FiveVoters, after: TimeSpan.Zero));

    [Fact]
    public void In_a_group_that_moves_no_votes_a_learner_only_adds_a_vote() =>
        Assert.Equal("+4", Decide("V V V? L", FiveVoters, canMoveVotes: false));

    [Theory]
    [InlineData("Va Vb Vc? La Lc", "+5 -3")]
    [InlineData("Va Vb Vc? La Ld", "+5 -3")]
    [InlineData("Va Vb Vc? La", null)]
    [InlineData("Va Va? Vb Lb", null)]
    [InlineData("Va Va Va? Lb", "+4 -3")]
    [InlineData("Va Vb! Vc? La", "+4 -3")]
    public void A_swap_makes_no_zone_critical_unless_the_majority_is_at_stake(string members, string? change) =>
        Assert.Equal(change, Decide(members, ThreeVoters));

    [Fact]
    public void The_cleanup_of_dead_members_ends_the_protection_of_zones()
    {
        var settings = ThreeVoters with { DeadServerCleanup = TimeSpan.FromMinutes(1) };

        Assert.Null(Decide("Va Vb Vc? La", settings, after: TimeSpan.FromSeconds(59)));
        Assert.Equal("+4 -3", Decide("Va Vb Vc? La", settings, after: TimeSpan.FromMinutes(1)));
    }

    [Fact]
    public void A_learner_that_would_get_a_vote_anyway_replaces_a_voter_of_any_zone() =>
        Assert.Equal("+4 -3", Decide("Va Vb Vc? La", FiveVoters));

    [Theory]
    [InlineData("Va Va Va? Lb", null)]
    [InlineData("Va! Va! Va! Lb", null)]
    [InlineData("Va Va Va? Lb La", "+5 -3")]
    [InlineData("Va Vb Vc? Lc", "+4 -3")]
    [InlineData("Va Va? Vb Lc", null)]
    public void No_vote_moves_out_of_the_leader_zones(string members, string? change) =>
        Assert.Equal(change, Decide(members, ThreeVoters with { LeaderZones = ["a"] }));

    [Theory]
    [InlineData("V V L V", "1234", "+3 -4")]
    [InlineData("V V L V", "3241", "+3 -1")]
    [InlineData("V V L V", "123", "+3 -4")]
    [InlineData("V L L V V", "12345", "+2 -5")]
    [InlineData("V V V L", "1234", null)]
    [InlineData("V V L V", "", null)]
    [InlineData("V V L< V", "1234", null)]
    [InlineData("V V L! V", "1234", null)]
    [InlineData("V V L? V", "1234", null)]
    [InlineData("V V? L L V", "1245", "+4 -2")]
    [InlineData("Va Vb Lc Vc", "1234", "+3 -4")]
    [InlineData("Va Vb La Vc", "1234", null)]
    public void A_former_voter_gets_its_vote_back_from_the_latest_voter(string members, string order, string? change) =>
        Assert.Equal(change, Decide(members, ThreeVoters, order: order));

    /// <param name="order">The positions of the members, in the order of their first vote.</param>
    private static string? Decide(
        string members, MembershipSettings settings, TimeSpan? after = null, bool canMoveVotes = true, string order = "")
    {
        var words = members.Split(' ').Index().ToDictionary(word => new NodeId((ulong)word.Index + 1), word => word.Item);
        var configuration = ClusterConfiguration.Create(
            words.Keys.Select(id => new RaftMember(id, $"n{id.Value}", "a:1", "a:2")), With('V'), learners: With('L'));
        var state = new AutopilotState(
            configuration,
            new LogIndex(LastIndex),
            [.. configuration.Members.Select(PeerOf)],
            words.Keys.Skip(1).ToDictionary(id => id, FollowerOf),
            id => !Has(id, '?'),
            OrdinaryMembers.Facts with { IsStopping = id => Has(id, '!') },
            TimeSpan.Zero)
        {
            CanMoveVotes = canMoveVotes,
            VoteOrder = [.. order.Select(digit => new NodeId((ulong)(digit - '0')))],
        };
        var policy = new MembershipPolicy(settings, new NodeId(1));
        policy.Next(state);

        var change = policy.Next(state with { Now = after ?? VoteSuccession.MaxAbsence });

        Assert.Empty(change?.Remove ?? []);
        return change is null
            ? null
            : string.Join(' ', change.Promote.Select(id => $"+{id.Value}").Concat(change.Demote.Select(id => $"-{id.Value}")));

        bool Has(NodeId id, char sign) => words[id].Contains(sign, StringComparison.Ordinal);

        IEnumerable<NodeId> With(char sign) => words.Keys.Where(id => Has(id, sign));

        GossipPeer PeerOf(RaftMember member) =>
            new(member.Id, member.Name, "keva", new ClusterId(1), "a:1", "a:2", "1", IsJoining: false, GossipStatus.Alive)
            {
                Zone = string.Concat(words[member.Id].Where(char.IsLower)),
            };

        FollowerStatus FollowerOf(NodeId id)
        {
            var match = new LogIndex(Has(id, '<') ? 1 : LastIndex);
            return new(id, ReplicationState.Replicate, match, match.Next(), match, StateHashMark.None, true, IsActive: !Has(id, '?'));
        }
    }
}
