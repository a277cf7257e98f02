using System.Text;
using Keva.Node.Gateway;
using Keva.Node.Placement.Replicas;
using Keva.Node.Routing;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Raft.Messages;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Spaces;
using Keva.Tests.Store;

namespace Keva.Tests.Node.Placement.Replicas;

/// <summary>Where the leader of group 0 wants the replicas of spaces.</summary>
public sealed class SpacePlacementTests
{
    private static readonly TimeSpan ReplaceAfter = TimeSpan.FromMinutes(10);

    private readonly StoreReplica cluster = new();
    private readonly SpacePlacement placement = new(ReplaceAfter) { IsStuck = _ => false };
    private readonly List<MemberView> members = [];
    private TimeSpan now;

    private ClusterView View =>
        new("keva", null, new NodeId(1), "host1", new NodeId(1), new Term(1), 0, 0, IsReady: true, null, IsStopping: false, members);

    private SpaceTable Spaces => cluster.Machine.Spaces;

    private void Add(int number, MemberStatus status = MemberStatus.Up, string zone = "")
    {
        members.RemoveAll(member => member.Name == $"host{number}");
        members.Add(new MemberView(
            new NodeId((ulong)number), $"host{number}", $"h{number}:1", $"h{number}:2", MemberRole.Voter, status, 0, 0, null, null)
        {
            Standing = status == MemberStatus.Up ? MemberStanding.Serves : MemberStanding.Silent,
            Zone = zone,
        });
    }

    private void Create(string prefix) => Apply(Transaction.Of(
        TransactionStep.CreateSpace(
            Encoding.UTF8.GetBytes(prefix), ClusterConfigurationCodec.Encode(SpacePlacement.Choose(View, Spaces)!))));

    private void Apply(Transaction transaction) =>
        Assert.True(cluster.Apply(transaction.Encode(new ProposalOrigin(1, 1))).Transaction!.Succeeded);

    /// <summary>Does all moves until nothing is left to do, and returns how many there were.</summary>
    private int Settle()
    {
        for (var moves = 0; ; moves++)
        {
            Assert.InRange(moves, 0, 100);
            if (placement.Next(View, Spaces, now) is not var (space, wanted))
            {
                return moves;
            }

            Apply(SpaceChanges.Move(space, wanted));
            Apply(SpaceChanges.Settle(Spaces.All.Single(moved => moved.Group == space.Group)));
        }
    }

    private int ZonesOf(Space space) => SpaceMembers.Wanted(space).Voters.DistinctBy(id => View.FindMember(id)!.Zone).Count();

    private int[] Loads() => [.. members.Select(member => Spaces.All.Count(space => SpaceMembers.Wanted(space).IsVoter(member.Id)))];

    [Theory]
    [InlineData(3, 4, 8)]
    [InlineData(3, 6, 10)]
    [InlineData(6, 9, 12)]
    public void New_nodes_get_their_share_of_replicas_with_minimal_moves(int before, int after, int spaces)
    {
        Enumerable.Range(1, before).ToList().ForEach(number => Add(number));
        Enumerable.Range(1, spaces).ToList().ForEach(number => Create($"s{number}/"));
        Assert.Equal(0, Settle());

        Enumerable.Range(before + 1, after - before).ToList().ForEach(number => Add(number));
        var moves = Settle();

        Assert.InRange(Loads().Max() - Loads().Min(), 0, 1);
        Assert.InRange(moves, 1, (int)Math.Ceiling(3.0 * spaces * (after - before) / after));
        Assert.All(Spaces.All, space => Assert.Equal(Keva.Store.Spaces.Space.DefaultReplicas, SpaceMembers.Wanted(space).Voters.Length));
    }

    [Fact]
    public void Replicas_move_off_a_failed_node_after_a_delay_and_off_a_removed_node_at_once()
    {
        Enumerable.Range(1, 4).ToList().ForEach(number => Add(number));
        Create("a/");
        var lost = SpaceMembers.Wanted(Spaces.All[0]).Voters[0];
        Add((int)lost.Value, MemberStatus.Failed);

        Assert.Equal(0, Settle());
        now = ReplaceAfter;
        Assert.Equal(1, Settle());
        Assert.False(SpaceMembers.Wanted(Spaces.All[0]).IsVoter(lost));

        Add((int)lost.Value);
        members.RemoveAll(member => member.Id == SpaceMembers.Wanted(Spaces.All[0]).Voters[0]);
        Assert.Equal(1, Settle());
        Assert.True(SpaceMembers.Wanted(Spaces.All[0]).IsVoter(lost));
    }

    [Fact]
    public void A_move_whose_target_is_silent_for_half_a_minute_is_undone()
    {
        Enumerable.Range(1, 4).ToList().ForEach(number => Add(number));
        Create("a/");
        var before = SpaceMembers.Wanted(Spaces.All[0]);
        Apply(SpaceChanges.Move(Spaces.All[0], SpacePlacement.Move(View, Spaces.All[0], new NodeId(1), new NodeId(4))));
        Add(4, MemberStatus.Failed);

        Assert.Null(placement.Next(View, Spaces, now));
        Assert.Equal(before, placement.Next(View, Spaces, TimeSpan.FromSeconds(30))!.Value.Wanted);
    }

    [Fact]
    public void A_leaving_member_does_not_wait_for_a_silent_target()
    {
        Enumerable.Range(1, 3).ToList().ForEach(number => Add(number));
        Create("a/");
        Add(4);
        Add(5);
        Apply(SpaceChanges.Move(Spaces.All[0], SpacePlacement.Move(View, Spaces.All[0], new NodeId(1), new NodeId(4))));
        Add(4, MemberStatus.Failed);

        Apply(Transaction.Of(TransactionStep.Set(SystemKeys.LeavingMember(2), default) with { TimeToLive = 60_000 }));
        Settle();

        Assert.Equal([new NodeId(1), new NodeId(3), new NodeId(5)], SpaceMembers.Wanted(Spaces.All[0]).Voters.Order());
    }

    [Fact]
    public void In_mid_move_a_voter_that_is_silent_for_half_a_minute_is_replaced()
    {
        Enumerable.Range(1, 3).ToList().ForEach(number => Add(number));
        Create("a/");
        Add(4);
        Add(5);
        Apply(SpaceChanges.Move(Spaces.All[0], SpacePlacement.Move(View, Spaces.All[0], new NodeId(1), new NodeId(4))));
        Add(2, MemberStatus.Failed);

        Assert.Null(placement.Next(View, Spaces, now));
        Assert.DoesNotContain(new NodeId(2), placement.Next(View, Spaces, TimeSpan.FromSeconds(30))!.Value.Wanted.Voters);
    }

    [Fact]
    public void A_space_shrinks_without_a_spare_node_and_regrows_when_a_node_joins()
    {
        Enumerable.Range(1, 3).ToList().ForEach(number => Add(number));
        Create("a/");
        members.RemoveAt(0);

        Assert.Equal(1, Settle());
        Assert.Equal(2, SpaceMembers.Wanted(Spaces.All[0]).Voters.Length);
        Add(4);
        Assert.Equal(1, Settle());
        Assert.Equal(3, SpaceMembers.Wanted(Spaces.All[0]).Voters.Length);
    }

    [Fact]
    public void Replicas_move_off_a_leaving_member_if_other_members_can_take_them()
    {
        Enumerable.Range(1, 4).ToList().ForEach(number => Add(number));
        Create("a/");
        Create("b/");
        var leaving = SpaceMembers.Wanted(Spaces.All[0]).Voters[0];
        Assert.Empty(SpacePlacement.WithoutSubstitute(View, Spaces, leaving));

        Apply(Transaction.Of(TransactionStep.Set(SystemKeys.LeavingMember(leaving.Value), default) with { TimeToLive = 60_000 }));
        Settle();

        Assert.Equal(0, Loads()[(int)leaving.Value - 1]);
        Assert.All(
            members.Where(member => member.Id != leaving),
            member => Assert.Equal(2, SpacePlacement.WithoutSubstitute(View, Spaces, member.Id).Count()));
    }

    [Theory]
    [InlineData("aabbcc", 3)]
    [InlineData("aaaabc", 3)]
    [InlineData("aaabbb", 2)]
    [InlineData("aabbccdde", 3)]
    public void Replicas_are_in_as_many_zones_as_possible_even_if_nodes_name_their_zones_later(string zones, int each)
    {
        Enumerable.Range(1, zones.Length).ToList().ForEach(number => Add(number));
        Enumerable.Range(1, 8).ToList().ForEach(number => Create($"old{number}/"));

        Enumerable.Range(1, zones.Length).ToList().ForEach(number => Add(number, zone: $"{zones[number - 1]}"));
        Settle();
        Enumerable.Range(1, 4).ToList().ForEach(number => Create($"new{number}/"));

        Assert.All(Spaces.All, space => Assert.Equal(each, ZonesOf(space)));
        Assert.All(
            Loads().Index().GroupBy(load => zones[load.Index], load => load.Item), zone => Assert.InRange(zone.Max() - zone.Min(), 0, 1));
    }

    [Fact]
    public void The_replicas_of_a_removed_node_each_move_once_to_a_zone_that_their_space_lacks()
    {
        Enumerable.Range(1, 6).ToList().ForEach(number => Add(number, zone: $"zone{number % 3}"));
        Enumerable.Range(1, 8).ToList().ForEach(number => Create($"s{number}/"));
        var held = Loads()[0];

        members.RemoveAt(0);

        Assert.Equal(held, Settle());
        Assert.All(Spaces.All, space => Assert.Equal(3, ZonesOf(space)));
    }

    [Fact]
    public void A_full_node_gets_no_replica_until_it_has_room()
    {
        Enumerable.Range(1, 4).ToList().ForEach(number => Add(number));
        members[3] = members[3] with { Capacity = new NodeCapacity(UsedBytes: 1000, MaxBytes: 1000) };
        Enumerable.Range(1, 4).ToList().ForEach(number => Create($"s{number}/"));

        Assert.Equal(0, Settle());
        Assert.Equal(0, Loads()[3]);

        members[3] = members[3] with { Capacity = new NodeCapacity(UsedBytes: 100, MaxBytes: 1000) };
        Assert.Equal(3, Settle());
    }

    [Fact]
    public void Preferred_leaders_are_spread_about_evenly_over_the_nodes()
    {
        Enumerable.Range(1, 6).ToList().ForEach(number => Add(number));
        Enumerable.Range(1, 12).ToList().ForEach(number => Create($"s{number:d2}/"));

        var leaders = SpacePlacement.PreferredLeaders(Spaces);

        Assert.All(Spaces.All, space => Assert.True(SpaceMembers.Wanted(space).IsVoter(leaders[space.Group])));
        Assert.All(leaders.Values.CountBy(id => id), led => Assert.InRange(led.Value, 1, 3));
    }
}
