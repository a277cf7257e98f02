using System.Text.RegularExpressions;
using Keva.Benchmarks.Hosts;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.CommandLine;

/// <summary>Follows the README's section "Start" word for word. A test host has the default ports to itself.</summary>
public sealed class ReadmeTests(ITestOutputHelper output) : IDisposable
{
    private static readonly TimeSpan MatchTimeout = TimeSpan.FromSeconds(10);

    private readonly TemporaryDirectory directory = new();
    private readonly TestHost host = new(1);

    private Dictionary<string, string> Environment => new() { ["XDG_CONFIG_HOME"] = directory.Sub("config"), ["KEVA_ADDRESS"] = "" };

    public void Dispose()
    {
        host.Dispose();
        directory.Dispose();
    }

    [FactOnHosts]
    public async Task Each_command_prints_what_the_README_says_from_the_start_to_the_restart_of_the_killed_node()
    {
        Directory.CreateDirectory(directory.Sub("scripts"));
        File.CreateSymbolicLink(directory.Sub("scripts/keva"), KevaProcess.ProgramPath);
        var blocks = (await PageCodeBlock.ReadAllAsync("../README.md")).Where(block => block.Section == "Start").ToArray();
        await using var dev = KevaProcess.Start(
            ["-c", $"exec {blocks[0].Commands[0].Line}"], Environment, directory.Path, program: "bash", host: host);
        await WaitForOutputAsync(dev, "Ctrl-C stops all nodes");

        foreach (var block in blocks[1..^1])
        {
            await FollowAsync(block);
        }

        await UndoToTheTimeOfAValueAsync();
        await UndoIntoAClosedPipeAsync();

        var printed = Regex.Match(dev.Output, @"Kill one: +(?<kill>kill -9 \d+) +\((?<node>\w+),", RegexOptions.None, MatchTimeout).Groups;
        await FailOverAsync(dev, printed["node"].Value, printed["kill"].Value, blocks[^1]);

        // The first node usually leads, and only its death takes the default address away.
        if (printed["node"].Value != "host1")
        {
            await FailOverAsync(dev, "host1", "kill -9 $(cat keva-dev/host1/lock.pid)", blocks[^1]);
        }

        dev.Send(UnixSignal.Interrupt);
        Assert.Equal(0, (await dev.WaitForEndAsync()).ExitCode);
        Assert.Empty(Directory.GetFiles(directory.Sub("config/keva")));
    }

    private async Task WaitForOutputAsync(KevaProcess dev, string text)
    {
        try
        {
            await Eventually.BecomesTrueAsync(() => dev.Output.Contains(text, StringComparison.Ordinal), $"keva dev says '{text}'");
        }
        finally
        {
            output.WriteLine(dev.Output + dev.Errors);
        }
    }

    private async Task UndoToTheTimeOfAValueAsync()
    {
        await RunAsync("scripts/keva kv set price good");
        var history = await RunAsync("scripts/keva backup history price");
        var time = history.Output.Split(" at ")[1].Split("  revision")[0];
        await RunAsync("scripts/keva kv set price bad");

        var undone = await RunAsync($"scripts/keva restore --until '{time}' --key price --yes");

        Assert.Equal(0, undone.ExitCode);
        Assert.Equal("good", (await RunAsync("scripts/keva kv get price")).Output);
    }

    private async Task UndoIntoAClosedPipeAsync()
    {
        await RunAsync("scripts/keva kv set greeting oops");

        var undone = await RunAsync("set -o pipefail; scripts/keva restore --until 1 --key greeting --yes | true");

        Assert.Equal((0, "hello"), (undone.ExitCode, (await RunAsync("scripts/keva kv get greeting")).Output));
    }

    private async Task FailOverAsync(KevaProcess dev, string node, string kill, PageCodeBlock afterwards)
    {
        Assert.Equal(0, (await RunAsync(kill)).ExitCode);
        await WaitForVotersAsync("2 of 3 voters serve", node == "host2" ? 3802 : 3801);

        await FollowAsync(afterwards);
        if (node == "host1")
        {
            Assert.Equal("hello", (await RunAsync("echo 'kv get greeting' | scripts/keva shell")).Output.Trim());
            Assert.Equal(1, (await RunAsync("scripts/keva kv get greeting --address http://127.0.0.1:3800")).ExitCode);
            Assert.Equal(1, (await RunAsync("scripts/keva cluster leave --yes")).ExitCode);
        }

        await dev.PressEnterAsync();
        await WaitForOutputAsync(dev, $"{node} is ready.");
        await WaitForVotersAsync("3 of 3 voters serve", 3800);
    }

    private Task WaitForVotersAsync(string text, int port) => Eventually.BecomesTrueAsync(
        async () => (await RunAsync(FormattableString.Invariant($"scripts/keva cluster status --address 127.0.0.1:{port}"))).Output
            .Contains(text, StringComparison.Ordinal),
        text,
        pause: Eventually.ProgramPollInterval);

    /// <summary>The comment after each command is its output. An ellipsis stands for any text.</summary>
    private async Task FollowAsync(PageCodeBlock block)
    {
        foreach (var (line, _) in block.Commands)
        {
            var result = await RunAsync(line);

            var pieces = line.Split(" # ")[1].Split('…').Select(piece => Regex.Escape(piece.Trim()));
            Assert.Equal(0, result.ExitCode);
            Assert.Matches($"(?s)^{string.Join(".*", pieces)}$", result.Output.Trim());
        }
    }

    private async Task<ProgramResult> RunAsync(string line)
    {
        var result = await KevaProcess.RunAsync(
            ["-c", line], environment: Environment, directory: directory.Path, program: "bash", host: host);
        output.WriteLine($"$ {line}\n{result.Output}{result.Errors}");
        return result;
    }
}
