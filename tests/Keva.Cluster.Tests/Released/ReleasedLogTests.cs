using Keva.Cluster.Tests.Released.Lists;
using Keva.Tests;

namespace Keva.Cluster.Tests.Released;

/// <summary>Nodes of different releases must compute the same state from the same log.</summary>
[Trait(Tier.Name, Tier.Quick)]
public sealed class ReleasedLogTests
{
    private static IEnumerable<string[]> Lists => Releases.Directories
        .Select(directory => Path.Combine(directory, LogList.FileName))
        .Where(File.Exists)
        .Select(File.ReadAllLines);

    /// <summary>The logs of all releases are users' data, so no upgrade step can allow a difference.</summary>
    [Fact]
    public void Every_released_command_step_and_condition_keeps_its_definition()
    {
        Releases.Write(LogList.FileName, LogList.Current());

        Assert.NotEmpty(Lists);
        Assert.All(Lists, list => Assert.Empty(list.Except(LogList.Current(), StringComparer.Ordinal)));
    }

    [Fact]
    public void A_new_command_step_or_condition_requires_an_unreleased_command_version() =>
        Assert.All(Lists, list => Assert.Empty(LogList.UnknownTo(list, LogList.Current())));

    [Fact]
    public void The_check_reports_an_addition_to_any_released_command_version()
    {
        string[] released = ["version 02: step 1", "version 15: step 2"];
        string[] today = [.. released, "version 07: step 3", "version 15: step 4", "version 16: step 5"];

        Assert.Equal(["version 07: step 3", "version 15: step 4"], LogList.UnknownTo(released, today));
    }
}
