using Keva.Store.Layouts;

namespace Keva.Tests.Store;

public sealed class PartCountTests
{
    [Theory]
    [InlineData(1, 3, 1)]
    [InlineData(3, 3, 1)]
    [InlineData(4, 3, 4)]
    [InlineData(5, 3, 3)]
    [InlineData(6, 3, 2)]
    [InlineData(9, 3, 3)]
    [InlineData(10, 3, 6)]
    [InlineData(10, 5, 2)]
    [InlineData(500, 3, Home.MaxParts)]
    public void The_plan_takes_the_fewest_parts_that_fill_all_nodes_evenly(int nodes, int replicas, int parts) =>
        Assert.Equal(parts, PartCount.For(nodes, replicas));

    [Theory]
    [InlineData(9, 9, 9)]
    [InlineData(4, 9, 6)]
    public void The_plan_never_lowers_the_number_of_parts(int present, int nodes, int parts) =>
        Assert.Equal(parts, PartCount.For(nodes, replicas: 3, present));
}
