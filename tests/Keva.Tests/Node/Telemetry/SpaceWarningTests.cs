using Keva.Node.Telemetry.Warnings;
using Keva.Tests.Node.Health;

namespace Keva.Tests.Node.Telemetry;

/// <summary>The warning <c>space_at_risk</c>.</summary>
public sealed class SpaceWarningTests
{
    private readonly SpaceRule rule = new();

    [Theory]
    [InlineData("1 of 2 spaces lacks a replica", 1)]
    [InlineData("1 of 2 spaces has NO QUORUM", 1, 2)]
    public void A_space_raises_a_warning_once_members_have_been_down_for_ten_seconds(string text, params int[] down)
    {
        var cluster = new ClusterHealthModel(5).With("cache/", 1, 2, 3).With("users/", 3, 4, 5).Without(down);

        Assert.Null(EvaluateAt(0, cluster));
        Assert.Null(EvaluateAt(9, cluster));
        var warning = EvaluateAt(10, cluster)!;

        Assert.Equal("space_at_risk", rule.Code);
        Assert.StartsWith(text, warning.Text, StringComparison.Ordinal);
        Assert.Contains("cache/", warning.Text, StringComparison.Ordinal);
        Assert.DoesNotContain("users/", warning.Text, StringComparison.Ordinal);
        Assert.DoesNotContain("delete", warning.ToString(), StringComparison.Ordinal);
        cluster.Down.Clear();
        Assert.Null(EvaluateAt(11, cluster));
    }

    [Fact]
    public void One_short_warning_covers_a_hundred_spaces_and_names_the_worst_first()
    {
        var cluster = new ClusterHealthModel(5).With("z/", 1, 2, 3);
        Enumerable.Range(1, 99).ToList().ForEach(number => cluster.With($"s{number}/", 1, 4, 5));
        EvaluateAt(0, cluster.Without(1, 2));

        var text = EvaluateAt(10, cluster)!.Text;

        Assert.Matches("z/.*s1/", text);
        Assert.InRange(text.Length, 1, 300);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_space_on_all_nodes_of_a_small_cluster_gets_no_warning_for_its_size(int nodes)
    {
        var cluster = new ClusterHealthModel(nodes).With("cache/", [.. Enumerable.Range(1, nodes)]);
        EvaluateAt(0, cluster);

        Assert.Null(EvaluateAt(60, cluster));
    }

    [Fact]
    public void The_warning_delay_restarts_for_a_recreated_space()
    {
        var cluster = new ClusterHealthModel(3).With("cache/", 1, 2, 3).Without(1);
        EvaluateAt(0, cluster);
        Assert.Null(EvaluateAt(60, new ClusterHealthModel(3)));

        Assert.Null(EvaluateAt(61, cluster));
        Assert.NotNull(EvaluateAt(71, cluster));
    }

    private Finding? EvaluateAt(int second, ClusterHealthModel cluster) => rule.Evaluate(
        WarningRuleTests.Healthy with { Now = TimeSpan.FromSeconds(second), View = cluster.View, Spaces = cluster.Status.Spaces });
}
