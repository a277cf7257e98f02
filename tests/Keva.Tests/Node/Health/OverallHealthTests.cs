using System.Globalization;
using System.Text.RegularExpressions;
using Keva.Node.Health;
using Keva.Node.Placement.Replicas;
using Keva.Raft.Messages;
using static Keva.Tests.Node.Health.ClusterHealthModel;

namespace Keva.Tests.Node.Health;

/// <summary>The combined evaluation of health over the main Raft group and all spaces.</summary>
public sealed partial class OverallHealthTests
{
    /// <summary>Clusters of three to seven nodes, with up to six spaces and up to two nodes down.</summary>
    internal static IEnumerable<(ClusterHealthModel Cluster, int[] Running)> RandomClusters()
    {
        var random = new Random(42);
        for (var left = 300; left > 0; left--)
        {
            int[] nodes = [.. Enumerable.Range(1, random.Next(3, 8))];
            var cluster = new ClusterHealthModel(nodes.Length);
            for (var space = random.Next(7); space > 0; space--)
            {
                cluster.With($"s{space}/", [.. nodes.OrderBy(_ => random.Next()).Take(3)]);
            }

            cluster.Without([.. nodes.OrderBy(_ => random.Next()).Take(random.Next(Math.Min(3, (nodes.Length + 1) / 2)))]);
            yield return (cluster, [.. nodes.Except(cluster.Down)]);
        }
    }

    [Fact]
    public void Every_group_keeps_its_majority_after_a_stop_that_is_reported_as_safe() => Assert.All(RandomClusters(), one =>
    {
        var (cluster, running) = one;
        var health = cluster.Status.Overall;

        Assert.All(health.MayStop, member => Assert.True(cluster.SurvivesLossOf((int)member.Id.Value)));
        Assert.True(health.Spare < 1 || running.All(node => cluster.SurvivesLossOf(node)));
        Assert.True(health.Spare < 2 || running.All(node => running.All(other => cluster.SurvivesLossOf(node, other))));
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_former_voters_of_a_space_count_until_the_table_confirms_its_move(bool isRecovered)
    {
        var cluster = new ClusterHealthModel(5) { IsRecovered = isRecovered }.With("a/", 1, 2, 3).Removing(1);
        var space = cluster.Table.All[0];
        var wanted = SpacePlacement.Configure(cluster.View, [Id(2), Id(3), Id(4)]);
        var reportOfNewVoters = cluster.ReportOf(new ClusterHealthModel(5).With("a/", 2, 3, 4).Table.All[0]);
        cluster.Apply(SpaceChanges.Move(space, wanted));

        var health = SpaceHealthMonitor.Evaluate(cluster.Table.All[0], null, reportOfNewVoters, cluster.View);

        Assert.True(health.Needs(Id(2)) && health.Needs(Id(3)), "a crash of the leader could leave one of the three former voters");
        Assert.False(health.Needs(Id(5)));
    }

    [Fact]
    public void If_only_a_learner_answers_the_advice_is_to_start_the_voters()
    {
        var members = Enumerable.Range(1, 4).Select(number =>
            new MemberHealth(Id(number), $"host{number}", "", number < 4 ? VotingPart.Voter : VotingPart.None, MemberStanding.Silent)
            {
                Answered = number == 4,
            });
        var overall = new ClusterHealthModel(4).Status.Overall with { Main = new ClusterHealth([.. members], [], hasLeader: false) };

        Assert.StartsWith("start host1, host2 and host3 again", new HealthAdvice(overall).Steps.First(), StringComparison.Ordinal);
    }

    [Fact]
    public void Stop_advice_names_the_member_that_is_stopping()
    {
        var overall = new ClusterHealthModel(3).Status.Overall;
        overall = overall with { Main = overall.Main.WithMembers(member => member with { IsStopping = member.Id == Id(1) }) };

        Assert.Equal(["while host1 stops, do not stop host2 or host3"], new HealthAdvice(overall).Steps);
    }

    [Fact]
    public void Stop_advice_names_every_node_that_a_group_needs_for_its_majority() => Assert.All(RandomClusters(), one =>
    {
        var (cluster, running) = one;
        var advice = new HealthAdvice(cluster.Status.Overall).Steps.Last();
        var named = HostNumber().Matches(advice).Select(match => int.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture)).ToArray();

        Assert.All(running.Where(node => !cluster.SurvivesLossOf(node)), node => Assert.Contains(node, named));
    });

    [Fact]
    public void Five_nodes_with_a_space_survive_only_one_failure()
    {
        var health = new ClusterHealthModel(5).With("a/", 1, 2, 3).Status.Overall;

        Assert.Equal((2, 1), (health.Main.Spare, health.Spare));
        Assert.Equal(["safe: stopping any one at a time"], new HealthAdvice(health).Steps);
    }

    [Fact]
    public void A_space_without_reports_has_no_fault_tolerance_and_no_key_count()
    {
        var cluster = new ClusterHealthModel(5).With("a/", 1, 2, 3);
        cluster.Unheard.Add("a/");

        Assert.Null(cluster.Status.Spaces[0].Keys);
        Assert.Equal(0, cluster.Status.Overall.Spare);
        Assert.Equal(["host4", "host5"], cluster.Status.Overall.MayStop.Select(member => member.Name));
    }

    [Fact]
    public void A_space_without_a_majority_has_no_key_count_and_gets_no_advice_to_remove_nodes()
    {
        var status = new ClusterHealthModel(5).With("a/", 1, 2, 3).Without(1, 2).Status;
        var advice = new HealthAdvice(status.Overall);

        Assert.Equal((false, false, null), (status.Spaces[0].HasMajority, status.Spaces[0].IsLost, status.Spaces[0].Keys));
        Assert.DoesNotContain("survives", advice.Summary, StringComparison.Ordinal);
        Assert.DoesNotContain(advice.Steps, step => step.Contains("keva cluster down host", StringComparison.Ordinal));
    }

    [Fact]
    public void A_space_whose_majority_was_removed_is_lost_and_the_advice_is_to_rebuild_it()
    {
        var status = new ClusterHealthModel(5).With("a/", 1, 2, 3).Removing(1, 2).Status;

        Assert.True(status.Spaces[0].IsLost);
        Assert.Contains(new HealthAdvice(status.Overall).Steps, step => step.EndsWith("keva cluster repair", StringComparison.Ordinal));
    }

    [Fact]
    public void Stop_advice_protects_nodes_that_a_space_needs_after_its_move()
    {
        var cluster = new ClusterHealthModel(5).With("a/", 1, 2, 3);
        cluster.Apply(SpaceChanges.Move(cluster.Table.All[0], SpacePlacement.Move(cluster.View, cluster.Table.All[0], Id(1), Id(4))));

        Assert.Equal(["host2", "host3"], cluster.Without(4).Status.Overall.Spaces.Needed);
    }

    [GeneratedRegex(@"host(?<number>\d)", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex HostNumber();
}
