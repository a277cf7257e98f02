using Keva.Cluster.Tests.Released.Lists;

namespace Keva.Cluster.Tests.Released;

/// <summary>Nodes of different releases must compute the same state from the same log.</summary>
[Trait(Tier.Name, Tier.Quick)]
public sealed class ReleasedLogTests
{
    [Fact]
    public void Every_released_command_step_and_condition_keeps_its_definition() =>
        Releases.AssertKept(LogList.FileName, LogList.Current());

    [Fact]
    public void A_new_command_step_or_condition_requires_an_unreleased_command_version()
    {
        var lists = Releases.ListsOf(LogList.FileName).ToArray();

        Assert.Contains(lists, list => list.Release == Releases.NeighbourVersion);
        Assert.All(lists, list => Assert.Empty(LogList.UnknownTo(list.Lines, LogList.Current())));
    }

    [Fact]
    public void The_check_reports_an_addition_to_any_released_command_version()
    {
        string[] released = ["version 02: step 1", "version 15: step 2"];
        string[] today = [.. released, "version 07: step 3", "version 15: step 4", "version 16: step 5"];

        Assert.Equal(["version 07: step 3", "version 15: step 4"], LogList.UnknownTo(released, today));
    }
}
