using System.Text.RegularExpressions;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Repairs;

/// <summary>Steps that tests of losses share.</summary>
internal static partial class RepairSteps
{
    private const int MaxRounds = 8;

    /// <summary>Repeats <c>keva cluster repair</c>, and does only what it says. Returns all that the command has printed.</summary>
    public static async Task<string> RepairAsync(this NodeUnderTest[] survivors, string? backup = null)
    {
        var said = "";
        for (var round = 0; round < MaxRounds; round++)
        {
            var asked = survivors.FirstOrDefault(node => node.IsRunning) ?? survivors[0];
            var result = await asked.OperateAsync(
            [
                "cluster", "repair", "--yes",
                .. backup is null ? [] : new[] { "--backup", backup },
                .. survivors.Where(node => !node.IsRunning).SelectMany(node => new[] { "--working-directory", node.DataDirectory }),
            ]);
            said += $"{result.Output}{result.Errors}\n";
            if (result.ExitCode == 0)
            {
                return said;
            }

            var steps = ManualStep().Matches(result.Output).DistinctBy(step => step.Value, StringComparer.Ordinal).ToArray();
            var mayGoOn = steps.Length > 0 || result.Output.Contains("Run this command again", StringComparison.Ordinal);
            Assert.True(mayGoOn, $"round {round + 1} ends with: {result.Errors}\n{said}");
            Assert.True(steps.All(step => survivors.Any(node => node.Name == step.Groups["node"].Value)), said);
            await Task.WhenAll(steps.Select(step => TakeAsync(step, survivors.Single(node => node.Name == step.Groups["node"].Value))));
        }

        throw new InvalidOperationException($"the repair does not end:\n{said}");
    }

    public static async Task<string> ChangeDirectoryAsync(this NodeUnderTest node, params string[] options)
    {
        var result = await KevaProcess.RunAsync(["cluster", "recover", "--working-directory", node.DataDirectory, "--yes", .. options]);
        Assert.True(result.ExitCode == 0, result.Errors);
        return result.Output;
    }

    /// <summary>Waits until the key serves. Returns its value; empty if the key does not exist.</summary>
    public static async Task<string> ReadWhenServedAsync(this NodeUnderTest node, string key) => (await Eventually.ResultOfAsync(
        async () => await node.Client.GetAsync(key) is { IsSuccess: true } answer ? answer : null, $"{key} serves")).Text;

    /// <summary>Waits until the node answers on its HTTP port, even if it is not ready.</summary>
    public static Task WaitUntilLiveAsync(this NodeUnderTest node) =>
        Eventually.BecomesTrueAsync(() => IsLiveAsync(node), $"{node.Name} answers");

    private static async Task TakeAsync(Match step, NodeUnderTest node)
    {
        if (step.Groups["verb"].Value == "stop")
        {
            await node.StopAsync();
            return;
        }

        node.Seeds = step.Groups["seed"] is { Success: true } seed ? [seed.Value] : [];
        node.Start();
        await node.WaitUntilLiveAsync();
    }

    private static async Task<bool> IsLiveAsync(NodeUnderTest node)
    {
        try
        {
            return (await node.Client.SendAsync(HttpMethod.Get, "/health/live")).IsSuccess;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    [GeneratedRegex(
        @"^- (?<verb>start|stop) (?<node>\w+)(.* and --join (?<seed>\S+))?",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 1_000)]
    private static partial Regex ManualStep();
}
