using Keva.Cli.Arguments;
using Keva.Cli.Commands.Shell;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.CommandLine;

/// <summary>The examples of commands that run until they are stopped.</summary>
public sealed class LongRunningExampleTests(ITestOutputHelper output)
{
    [FactOnLinux]
    public async Task Long_running_help_examples_start_and_exit_cleanly_on_Ctrl_C()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, name: "orders");
        var runner = new ExampleRunner(cluster);
        foreach (var (command, line) in Examples.All.Where(example => Examples.Kind(example) == Examples.LongRunning))
        {
            var words = ShellWords.Split(runner.WithOwnAddresses(line, HelpText.PathOf(command))).Words
                .TakeWhile(word => word != ">")
                .Skip(1);
            output.WriteLine($"$ {line}");
            await using var process = KevaProcess.Start(words, runner.Environment, runner.NewDirectory());
            var sign = HelpText.PathOf(command) switch
            {
                "keva cluster tail" => "following",
                "keva cluster status" => "survives",
                "keva monitor" or "keva kv watch" => null,
                _ when line.Contains("verify", StringComparison.Ordinal) => "Ctrl-C ends the run",
                _ when line.Contains(" dev", StringComparison.Ordinal) => "Ctrl-C stops all nodes",
                _ => "Serving keys on",
            };
            await Eventually.BecomesTrueAsync(
                () => process.HasExited
                    ? throw new InvalidOperationException($"$ {line}\nended: {process.Errors}")
                    : sign is null || (process.Output + process.Errors).Contains(sign, StringComparison.Ordinal),
                $"'{line}' has begun");
            if (sign is not null)
            {
                process.Send(UnixSignal.Interrupt);

                // On a busy machine, several nodes take a while to stop. Wait long enough for 'dev' to report which node hangs.
                var end = await process.WaitForEndAsync(2 * Eventually.Deadline);
                Assert.True(end.ExitCode == 0, $"$ {line}\nexits with {end.ExitCode}: {end.Errors}");
            }
        }
    }
}
