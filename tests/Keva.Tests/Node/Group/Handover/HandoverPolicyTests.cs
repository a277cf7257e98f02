using Keva.Node.Group.Handover;
using Keva.Raft;
using Keva.Raft.Messages;

namespace Keva.Tests.Node.Group.Handover;

public sealed class HandoverPolicyTests
{
    private static readonly Successor Second = new(new NodeId(2), Handicap.None, KeepsUp: true);
    private static readonly Successor Third = Second with { Id = new NodeId(3) };

    [Fact]
    public void Attempts_alternate_between_the_fittest_voters_with_a_growing_pause() => Assert.Equal(
        [(0, Second.Id), (2, Third.Id), (6, Second.Id), (14, Third.Id), (30, Second.Id)],
        AttemptsOf(Handicap.SlowDisk, Second, Third, new Successor(new NodeId(4), Handicap.Recovering, KeepsUp: true)));

    [Fact]
    public void A_faulty_leader_stays_if_the_others_are_no_majority() => Assert.Empty(AttemptsOf(Handicap.SlowDisk, Second));

    [Fact]
    public void A_leader_stays_if_no_voter_is_fitter() =>
        Assert.Empty(AttemptsOf(Handicap.OtherZone, Second with { Handicap = Handicap.OtherZone }, Third with { IsClockOff = true }));

    [Fact]
    public void A_voter_in_a_better_zone_must_first_serve_for_ten_seconds() =>
        Assert.Equal((10, Third.Id), AttemptsOf(Handicap.OtherZone, Second with { KeepsUp = false }, Third)[0]);

    [Fact]
    public void Only_a_leader_with_stalled_links_gives_way_to_voters_that_lag()
    {
        Successor[] lagging = [Second with { KeepsUp = false }, Third with { KeepsUp = false }];

        Assert.NotEmpty(AttemptsOf(Handicap.LinksStall, lagging));
        Assert.Empty(AttemptsOf(Handicap.SteppedDown, lagging));
    }

    private static List<(int Second, NodeId To)> AttemptsOf(Handicap own, params Successor[] followers)
    {
        var policy = new HandoverPolicy(GroupId.Zero);
        var attempts = new List<(int Second, NodeId To)>();
        for (var second = 0; second < 60; second++)
        {
            if (policy.Next(own, followers, quorum: 2, TimeSpan.FromSeconds(second)) is { } to)
            {
                attempts.Add((second, to));
            }
        }

        return attempts;
    }
}
