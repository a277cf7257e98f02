using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Group.Events;
using Keva.Raft;
using Keva.Tests.Node.Http;

namespace Keva.Tests.Node.Group.Events;

public sealed class ClusterChangeDetectorTests
{
    private static readonly ClusterView Three = Views.Leading("host2");

    private readonly ClusterChangeDetector detector = new();

    [Fact]
    public void The_first_view_with_members_raises_one_event_that_lists_the_members()
    {
        Assert.Empty(detector.Observe(Three with { Members = [], Leader = NodeId.None, Term = Term.Zero, IsReady = false }));

        var changes = detector.Observe(Three with { Leader = NodeId.None, Term = Term.Zero, IsReady = false });

        var change = Assert.Single(changes);
        Assert.Equal((ClusterEventKind.MembersKnown, null), (change.Kind, change.Member));
        Assert.Equal(
            "host1 knows the members: host1 (voter), host2 (voter), host3 (voter)",
            change.Sentence.Replace("leader", "voter", StringComparison.Ordinal));
    }

    [Fact]
    public void A_member_that_gossip_finds_before_it_connects_is_not_reported_as_silent()
    {
        var absent = Three.Members[2] with { Status = MemberStatus.Failed };
        detector.Observe(Three with { Members = [.. Three.Members.Take(2), absent] });

        Assert.Empty(detector.Observe(Three with { Members = [.. Three.Members.Take(2), absent with { IsSuspected = true }] }));
        Assert.Equal(ClusterEventKind.MemberRecovered, Assert.Single(detector.Observe(Three)).Kind);
    }

    [Fact]
    public void A_change_of_log_indexes_alone_raises_no_event()
    {
        detector.Observe(Three);

        Assert.Empty(detector.Observe(Three with
        {
            CommitIndex = 99,
            AppliedIndex = 99,
            Members = [.. Three.Members.Select(member => member with { AppliedIndex = 99 })],
        }));
    }

    [Fact]
    public void Changes_of_leader_or_term_raise_events()
    {
        detector.Observe(Three with { Leader = NodeId.None, Term = new Term(3) });

        Expect(Three, ClusterEventKind.LeaderElected, "host2", "host2 leads in term 4");
        Expect(
            Three with { Leader = new NodeId(3), Term = new Term(5) },
            ClusterEventKind.LeaderElected,
            "host3",
            "host3 leads in term 5; before: host2");
        Expect(
            Three with { Leader = NodeId.None, Term = new Term(5) },
            ClusterEventKind.LeaderLost,
            "host3",
            "host1 has lost its leader host3; term 5; 3 of 3 voters serve, 2 are needed");
        Expect(
            Three with { Leader = NodeId.None, Term = new Term(6) },
            ClusterEventKind.TermChanged,
            null,
            "term 6 has begun; nobody leads yet");
    }

    [Fact]
    public void Each_change_in_the_reachability_of_a_member_raises_an_event()
    {
        detector.Observe(Three);

        Expect(
            With(Three.Members[2] with { Status = MemberStatus.Failed, IsSuspected = true }),
            ClusterEventKind.MemberSuspected,
            "host3",
            "host3 does not answer, but may be alive: the gossip has not reported a failure; 2 of 3 voters serve, 2 are needed");
        Expect(
            With(Three.Members[2] with { Status = MemberStatus.Failed }),
            ClusterEventKind.MemberFailed,
            "host3",
            "host3 has failed; 2 of 3 voters serve, 2 are needed");
        Expect(Three, ClusterEventKind.MemberRecovered, "host3", "host3 answers again; 3 of 3 voters serve, 2 are needed");
    }

    [Fact]
    public void Each_membership_change_from_joining_to_leaving_raises_an_event()
    {
        var fourth = Three.Members[2] with
        {
            Id = new NodeId(4),
            Name = "host4",
            PeerAddress = "127.0.0.1:3703",
            HttpAddress = "127.0.0.1:3803",
            Role = MemberRole.Learner,
            Status = MemberStatus.Joining,
        };
        detector.Observe(Three);

        Expect(And(fourth), ClusterEventKind.MemberJoining, "host4", "host4 at 127.0.0.1:3703 wants to become a member");
        var up = fourth with { Status = MemberStatus.Up };
        Expect(
            And(up),
            ClusterEventKind.MemberJoined,
            "host4",
            "host4 at 127.0.0.1:3703 is a member now; it catches up and does not vote yet");
        var voter = up with { Role = MemberRole.Voter };
        Expect(And(voter), ClusterEventKind.MemberPromoted, "host4", "host4 votes now; 4 of 4 voters serve, 3 are needed");
        var moved = voter with { PeerAddress = "10.0.0.4:3700", HttpAddress = "10.0.0.4:3800" };
        Expect(
            And(moved),
            ClusterEventKind.MemberMoved,
            "host4",
            "host4 has moved: nodes reach it at 10.0.0.4:3700, users at 10.0.0.4:3800 (before: 127.0.0.1:3703, 127.0.0.1:3803)");
        Expect(Three, ClusterEventKind.MemberRemoved, "host4", "host4 is no longer a member; 3 of 3 voters serve, 2 are needed");
        Expect(Three with { Departed = [new NodeId(4)] }, ClusterEventKind.MemberLeft, "host4", "host4 has left the cluster");
        Assert.Empty(detector.Observe(Three with { Departed = [] }));
    }

    [Fact]
    public void A_member_that_joins_and_is_promoted_between_two_views_raises_both_events()
    {
        detector.Observe(Three);
        var fourth = Three.Members[2] with { Id = new NodeId(4), Name = "host4", PeerAddress = "127.0.0.1:3703" };

        Assert.Equal(
            [ClusterEventKind.MemberJoined, ClusterEventKind.MemberPromoted],
            detector.Observe(And(fourth)).Select(change => change.Kind));
    }

    [Fact]
    public void A_member_removed_without_announcing_its_departure_raises_no_MemberLeft_event()
    {
        detector.Observe(Three);

        Expect(
            Three with { Members = [Three.Members[0], Three.Members[1]] },
            ClusterEventKind.MemberRemoved,
            "host3",
            "host3 is no longer a member; 2 of 2 voters serve, 2 are needed");

        // The farewell came from a different former member.
        Assert.Empty(detector.Observe(Three with { Members = [Three.Members[0], Three.Members[1]], Departed = [new NodeId(9)] }));
    }

    [Fact]
    public void A_wiped_node_that_rejoins_raises_MemberReplaced()
    {
        detector.Observe(Three);

        Expect(
            With(Three.Members[2] with { Id = new NodeId(9), Role = MemberRole.Learner }),
            ClusterEventKind.MemberReplaced,
            "host3",
            "host3 came back without its data and took its old place; it catches up and does not vote yet");
    }

    [Fact]
    public void Readiness_changes_of_the_node_raise_events_with_the_reason()
    {
        detector.Observe(Three with { IsReady = false, NotReadyReason = "the node is catching up" });

        Expect(Three, ClusterEventKind.NodeReady, "host1", "host1 is ready");
        Expect(
            Three with { IsReady = false, NotReadyReason = "no leader is known" },
            ClusterEventKind.NodeNotReady,
            "host1",
            "host1 is not ready: no leader is known");
        Expect(Three with { IsReady = false, IsStopping = true }, ClusterEventKind.NodeStopping, "host1", "host1 is stopping");
    }

    private static ClusterView With(MemberView third) => Three with { Members = [Three.Members[0], Three.Members[1], third] };

    private static ClusterView And(MemberView fourth) => Three with { Members = [.. Three.Members, fourth] };

    private void Expect(ClusterView view, ClusterEventKind kind, string? member, string sentence)
    {
        var change = Assert.Single(detector.Observe(view.WithHealth()));
        Assert.Equal((kind, member, sentence), (change.Kind, change.Member, change.Sentence));
    }
}
