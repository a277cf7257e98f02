using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Http;

/// <summary>
/// Runs the Python and JavaScript programs of docs/reference/HTTP.md at a follower. Each must print what its "prints" comments say.
/// </summary>
public sealed class LanguageExampleTests(ITestOutputHelper output)
{
    // -S hides installed packages, so that the example can use only the standard library.
    [FactIfProgram("python3")]
    public Task The_Python_example_prints_its_documented_output() => CheckAsync("python", "python3 -S", "example.py");

    [FactIfProgram("node")]
    public Task The_JavaScript_example_prints_its_documented_output() => CheckAsync("javascript", "node", "example.mjs");

    private async Task CheckAsync(string language, string interpreter, string file)
    {
        var page = await File.ReadAllTextAsync(Repository.PathOf("docs", "reference/HTTP.md"));

        // A later block continues the program of the first block.
        var code = string.Join('\n', page.Split($"```{language}\n").Skip(1).Select(rest => rest.Split("```")[0]));
        var expected = code.Split(" prints ").Skip(1).Select(rest => rest.Split('\n')[0]).ToArray();
        Assert.NotEmpty(expected);
        using var directory = new TemporaryDirectory();
        await using var cluster = await SharedClusters.BorrowAsync(output);
        var follower = cluster.AllBut(await cluster.LeaderAsync())[0];
        await File.WriteAllTextAsync(
            Path.Combine(directory.Path, file),
            code.Replace("http://127.0.0.1:3800", follower.Url, StringComparison.Ordinal));

        var result = await BashCommand.RunAsync(
            $"{interpreter} {file}", directory.Path, new Dictionary<string, string>(StringComparer.Ordinal) { ["no_proxy"] = "*" });

        Assert.True(result.ExitCode == 0, string.Join('\n', result.ErrorLines));
        Assert.Equal(string.Join('\n', expected), result.Output.Trim());
    }
}
