using Keva.Node.Gateway;
using Keva.Node.Health;
using Keva.Node.Recovery.Repairs;
using Keva.Node.Routing;
using Keva.Raft;
using Keva.Store.Layouts;
using Keva.Tests.Node.Health;

namespace Keva.Tests.Node.Recovery.Repairs;

/// <summary>When a new Raft group may take over a space, and from which replica.</summary>
public sealed class LostSpaceTests
{
    private readonly ClusterHealthModel cluster = new ClusterHealthModel(5).With("a/", 1, 2, 3);

    [Fact]
    public void The_best_replica_has_the_highest_term_and_then_the_highest_index()
    {
        cluster.Removing(1, 2);

        var lost = Survey((3, Term: 2, Index: 90), (4, Term: 3, Index: 70), (5, Term: 3, Index: 60));

        Assert.Null(lost.ValidateReplace());
        Assert.Equal(["host4", "host5", "host3"], lost.Survivors.Select(survivor => survivor.Node.Name));
        Assert.Equal(["host1", "host2"], lost.Removed.Select(member => member.Name));
    }

    [Fact]
    public void A_space_is_not_replaced_while_one_of_its_missing_nodes_is_in_the_cluster()
    {
        cluster.Removing(1).Without(2);

        Assert.Contains("host2", Survey((3, 2, 90)).ValidateReplace()!.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(90, false)]
    [InlineData(91, true)]
    public void A_voter_cannot_elect_a_candidate_that_is_behind_its_deleted_log(long deletedThrough, bool mayReplace)
    {
        cluster.Removing(1);
        var (space, view) = (cluster.Table.All[0], cluster.View);
        var leaderless = cluster.ReportOf(space)! with { Leader = null };
        ReplicaReport[] reports =
        [
            new(view.Members[0], leaderless with { VotesFrom = new EntryId(new LogIndex(deletedThrough), new Term(2)) }),
            new(view.Members[1], leaderless with { LastEntry = new EntryId(new LogIndex(90), new Term(2)) }),
        ];

        Assert.Equal(mayReplace, new LostSpace(space, view, reports, Layout.FromSpaces([space.Name])).ValidateReplace() is null);
    }

    [Fact]
    public void A_space_with_a_leader_is_not_replaced() =>
        Assert.Equal(KevaError.PreconditionFailed, Survey((1, 2, 90), (2, 2, 90), (3, 2, 90)).ValidateReplace()!.Error);

    [Theory]
    [InlineData(1, 90, true)]
    [InlineData(1, 89, false)]
    [InlineData(2, 90, false)]
    public void A_backup_covers_a_replica_only_if_it_has_the_last_entry_of_the_same_group(uint group, long index, bool isCovered)
    {
        cluster.Removing(1, 2);

        Assert.Equal(isCovered, Survey((3, 2, 90)).IsCoveredBy(group, new EntryId(new LogIndex(index), new Term(2))));
    }

    private LostSpace Survey(params (int Node, long Term, long Index)[] replicas)
    {
        var space = cluster.Table.All[0];
        ReplicaReport[] reports = [.. cluster.View.Members.Select(node => new ReplicaReport(node, StatusOf(node)))];
        return new LostSpace(space, cluster.View, reports, Layout.FromSpaces([space.Name]));

        SpaceStatus StatusOf(MemberView node) => replicas.FirstOrDefault(replica => ClusterHealthModel.Id(replica.Node) == node.Id) switch
        {
            _ when node.Status == MemberStatus.Failed => SpaceStatus.Unknown(new KevaFailure(KevaError.NotReady, "no answer")),
            { Node: 0 } => new SpaceStatus(null, null, 0, 0, ClusterHealth.Empty),
            var (_, term, index) => cluster.ReportOf(space)! with { LastEntry = new EntryId(new LogIndex(index), new Term(term)) },
        };
    }
}
