using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Keva.Node.Http.Routes.Cluster;
using Keva.Node.Http.Routes.Gossip;

namespace Keva.Tests.Node.Http;

/// <summary>
/// Runs the commands on the HTTP page and compares their output with the page. In the page, "…" matches any text. On a line of its own, "…"
/// matches any number of lines.
/// </summary>
public sealed class HttpDocumentTests
{
    // The shell variables that the examples have set.
    private readonly Dictionary<string, string> variables = new(StringComparer.Ordinal) { ["no_proxy"] = "*" };

    [CurlTheory]
    [InlineData("reference/HTTP.md", 45)]
    [Trait(Tier.Name, Tier.All)]
    public async Task The_examples_of_the_manual_print_their_documented_output(string page, int least)
    {
        var events = new ScriptedClusterEvents();
        events.Events.Complete();
        await using var leader = await TestGateway.StartAsync(
            moreRoutes: [.. GossipRoutes.Of(new ScriptedGossipService()), new ClusterEventsEndpoint(events).Route]);
        await using var follower = await TestGateway.StartAsync();
        var addresses = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["127.0.0.1:3800"] = $"127.0.0.1:{leader.Port}",
            ["127.0.0.1:3801"] = $"127.0.0.1:{follower.Port}",
        };
        leader.Service.View = Views.Leading("host1", addresses["127.0.0.1:3800"]).WithHealth();
        follower.Service.View = leader.Service.View;
        follower.Service.IsFollower = true;
        var examples = Examples(await File.ReadAllTextAsync(Repository.PathOf("docs", page))).ToList();
        Assert.True(examples.Count >= least, $"the page has {examples.Count} examples");

        foreach (var (command, expected) in examples)
        {
            // The page shows what a person sees; -s only silences the progress meter, which a terminal would not mix in.
            var printed = await RunAsync(Localize(command.Replace("curl ", "curl -s ", StringComparison.Ordinal), addresses));

            var pattern = "^"
                + Regex.Escape(Localize(expected, addresses))
                    .Replace("\\n…", "(\n.*)*", StringComparison.Ordinal)
                    .Replace("…", ".*", StringComparison.Ordinal)
                + "$";
            if (command.Contains("%header{keva-ttl}", StringComparison.Ordinal))
            {
                // The remaining time depends on the speed of the machine.
                pattern = Regex.Replace(pattern, "[0-9]+\\$$", "[0-9]+$", RegexOptions.None, TimeSpan.FromSeconds(1));
            }

            Assert.True(
                Regex.IsMatch(printed, pattern, RegexOptions.None, TimeSpan.FromSeconds(1)),
                $"$ {command}\nexpected:\n{expected}\nprinted:\n{printed}");
        }
    }

    private static IEnumerable<(string Command, string Expected)> Examples(string page)
    {
        foreach (var block in page.Split("```console\n").Skip(1))
        {
            var text = block[..block.IndexOf("```", StringComparison.Ordinal)];
            foreach (var example in $"\n{text}".Split("\n$ ").Skip(1))
            {
                var command = example.Split('\n')[0];
                yield return (command, example[command.Length..].Trim());
            }
        }
    }

    private static string Localize(string text, IReadOnlyDictionary<string, string> addresses) =>
        addresses.Aggregate(text, (changed, pair) => changed.Replace(pair.Key, pair.Value, StringComparison.Ordinal));

    private async Task<string> RunAsync(string command)
    {
        if (command.IndexOf("=$(", StringComparison.Ordinal) is > 0 and var end && command[..end].All(char.IsAsciiLetter))
        {
            variables[command[..end]] = await RunAsync($"printf %s \"{command[(end + 1)..]}\"");
            return "";
        }

        var start = new ProcessStartInfo("/bin/sh", ["-c", command]) { RedirectStandardOutput = true, UseShellExecute = false };
        foreach (var (variable, value) in variables)
        {
            start.Environment[variable] = value;
        }

        using var process = Process.Start(start)!;
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        var printed = await process.StandardOutput.ReadToEndAsync(deadline.Token);
        await process.WaitForExitAsync(deadline.Token);
        return printed.ReplaceLineEndings("\n").Trim();
    }
}

/// <summary>Skipped, with the reason, where there is no curl that knows <c>%header{}</c> (7.84).</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class CurlTheoryAttribute : TheoryAttribute
{
    public CurlTheoryAttribute([CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
        : base(file, line)
    {
        Skip = FindCurl() is { } version && version >= new Version(7, 84) ? null : "needs curl 7.84 or newer";
    }

    private static Version? FindCurl()
    {
        try
        {
            using var process = Process.Start(
                new ProcessStartInfo("curl", ["--version"]) { RedirectStandardOutput = true, UseShellExecute = false })!;
            var words = process.StandardOutput.ReadToEnd().Split(' ');
            return words.Length > 1 && Version.TryParse(words[1], out var version) ? version : null;
        }
        catch (System.ComponentModel.Win32Exception)
        {
            return null;
        }
    }
}
