using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.CommandLine;

/// <summary>The examples of commands that fill, move and delete a space.</summary>
public sealed class SpaceExampleTests(ITestOutputHelper output)
{
    [FactOnLinux]
    public async Task The_space_examples_work_in_sequence()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 4, name: "orders");
        var runner = new ExampleRunner(cluster);
        string[] before = ["keva kv set cache/a 1", "keva backup nightly.backup", "keva kv delete cache/a"];
        var restore = Examples.Of("keva restore").Where(example => example.Contains("--space ", StringComparison.Ordinal));
        foreach (var example in before.Concat(Examples.Of("keva space create"))
            .Concat(restore)
            .Concat(Examples.ForSpaces.SelectMany(Examples.Of)))
        {
            var result = await runner.RunAsync(example);
            Assert.True(result.ExitCode == 0, $"$ {example}\nexits with {result.ExitCode}: {result.Errors}");
        }
    }
}
