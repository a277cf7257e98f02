using Keva.Node.Contracts;
using Keva.Node.Membership;
using Keva.Node.Membership.Stops;
using Keva.Raft.Messages;
using Keva.Tests.Node.Health;
using static Keva.Tests.Node.Health.ClusterHealthModel;

namespace Keva.Tests.Node.Membership.Stops;

public sealed class StopPolicyTests
{
    private static readonly StopIntent Restart = new(StopKind.Restart, TimeSpan.Zero);
    private static readonly StopIntent Termination = new(StopKind.Termination, TimeSpan.FromSeconds(5));

    private static readonly MembershipSettings Servers =
        new() { Voters = 5, BootstrapExpect = 0, DeadServerCleanup = TimeSpan.Zero, FixedAddresses = false };

    private static readonly MembershipSettings Pods = Servers with { Founders = ["host1", "host2", "host3"], DesiredStateFile = "file" };

    [Fact]
    public void A_running_member_gets_the_permit_exactly_if_status_lists_it() => Assert.All(OverallHealthTests.RandomClusters(), one =>
    {
        var (cluster, running) = one;
        var name = $"host{running[^1]}";
        var status = cluster.Status;

        var answer = AnswerOf(Next(status, Servers, RecordsOf((name, Restart))));

        Assert.Equal(status.Overall.MayStop.Any(member => member.Name == name), answer.IsGranted);
    });

    [Fact]
    public void A_space_needs_its_other_replicas_while_one_of_them_is_stopping()
    {
        var cluster = new ClusterHealthModel(5).With("a/", 1, 2, 3);
        var health = cluster.View.Health.WithMembers(member => member with { IsStopping = member.Id == Id(3) });
        var status = cluster.StatusOf(cluster.View with { Health = health });

        Assert.Equal(["host3", "host4", "host5"], status.Overall.MayStop.Select(member => member.Name));
        var answer = AnswerOf(Next(status, Servers, RecordsOf(("host2", Restart))));
        Assert.EndsWith("host3 is stopping", answer.Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData((int)MemberStanding.LagsBehind, false)]
    [InlineData((int)MemberStanding.Unknown, false)]
    [InlineData((int)MemberStanding.DiskFull, true)]
    public void While_one_of_three_voters_is_stopping_another_may_stop_only_if_it_stores_nothing(int standing, bool mayStop)
    {
        var cluster = new ClusterHealthModel(3);
        var health = cluster.View.Health
            .WithMembers(member => member with { IsStopping = member.Id == Id(2) })
            .WithMembers(member => member.Id == Id(3) ? member with { Standing = (MemberStanding)standing } : member);
        var status = cluster.StatusOf(cluster.View with { Health = health });

        Assert.Equal(mayStop, AnswerOf(Next(status, Servers, RecordsOf(("host3", Restart)))).IsGranted);
    }

    [Fact]
    public void An_objection_of_the_member_itself_withholds_the_permit()
    {
        var records = RecordsOf(("host2", Restart with { Objection = "it relays" }));

        var answer = AnswerOf(Next(new ClusterHealthModel(3).Status, Servers, records));

        Assert.Equal(StopAnswer.Wait("the cluster needs host2: it relays"), answer);
    }

    [Fact]
    public void A_member_that_has_stopped_gets_no_answer() =>
        Assert.Null(Next(new ClusterHealthModel(3).Without(3).Status, Servers, RecordsOf(("host3", Restart))));

    [Fact]
    public void The_intent_of_a_removed_member_is_deleted() => Assert.Equal(
        new StopAction.Forget("host4"), Next(new ClusterHealthModel(3).Status, Pods, RecordsOf(("host4", Termination))));

    [Fact]
    public void Under_a_leader_of_the_previous_release_a_node_answers_only_itself_and_removes_nobody()
    {
        var cluster = new ClusterHealthModel(5).Without(5);
        var status = cluster.StatusOf(cluster.View with { Leader = Id(2) });
        var desired = new DesiredMembers(3, Revision: 1, IsRecent: false);

        Assert.Null(Next(status, Pods, RecordsOf(("host3", Restart)) with { Desired = desired }));
        Assert.Equal(StopOutcome.Permit, AnswerOf(Next(status, Pods, RecordsOf(("host3", Restart), ("host1", Restart)))).Outcome);
    }

    [Theory]
    [InlineData(null, null)]
    [InlineData(0, null)]
    [InlineData(5, null)]
    [InlineData(3, "host5")]
    public void Only_the_number_in_the_log_makes_a_terminating_pod_surplus(int? members, string? removed)
    {
        var answered = Termination with { Answer = StopAnswer.Wait("") };
        var desired = members is { } count ? new DesiredMembers(count, Revision: 1, IsRecent: true) : null;
        var records = RecordsOf(("host4", answered), ("host5", answered)) with { Desired = desired };

        var action = Next(new ClusterHealthModel(5).Status, Pods, records);

        Assert.Equal(removed, (action as StopAction.Remove)?.Request.Name);
    }

    [Fact]
    public void After_a_refused_removal_the_leader_returns_the_permit_and_tries_the_next_member()
    {
        var answered = Termination with { Answer = StopAnswer.Wait("") };
        var records = RecordsOf(("host4", answered), ("host5", answered)) with { Desired = new(3, Revision: 1, IsRecent: true) };
        var status = new ClusterHealthModel(5).Status;
        var progress = new RemovalProgress(Member: null, Refused: ["host5"]);

        Assert.IsType<StopAction.ReturnPermit>(new StopPolicy(status, records with { Holder = "host5" }, Pods, progress).Next());
        Assert.Equal("host4", Assert.IsType<StopAction.Remove>(new StopPolicy(status, records, Pods, progress).Next()).Request.Name);
    }

    private static StopAction? Next(ClusterStatus status, MembershipSettings settings, MemberRecords records) =>
        new StopPolicy(status, records, settings, RemovalProgress.None).Next();

    private static StopAnswer AnswerOf(StopAction? action) => Assert.IsType<StopAction.Answer>(action).Given;

    private static MemberRecords RecordsOf(params (string Member, StopIntent Intent)[] intents) => new(
        Holder: null, PermitRevision: 0, [.. intents.Select((one, i) => new MemberIntent(one.Member, i + 1, one.Intent))], Desired: null);
}
