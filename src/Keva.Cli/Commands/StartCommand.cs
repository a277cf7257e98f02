using System.CommandLine;
using Keva.Cli.Arguments;
using Keva.Cli.Hosting;
using Keva.Cli.Printing;
using Keva.Node.Hosting.Settings;
using Keva.Node.Telemetry;

namespace Keva.Cli.Commands;

/// <summary><c>keva start</c>: runs one node in this process until it is stopped.</summary>
internal static class StartCommand
{
    private const string Description = """
        Runs a node until Ctrl-C or SIGTERM. Without options, the node forms a single-node cluster, and keeps its data in ./keva-data. It
        listens at 127.0.0.1:3700 for other nodes, and at 127.0.0.1:3800 for clients. The word 'start' may be left out.

        Before a node without data founds a cluster, it listens for some seconds whether a cluster expects it, and joins that cluster.
        Beside backups with keys, it waits for 'keva restore' or for --new-cluster.

        Example:
          keva start
          keva start --config-file ./keva.toml --node-identity host1 --working-directory ./workdir1
          keva start --node-identity host4 --working-directory ./workdir4 --keva-address 127.0.0.1:3703 --user-address 127.0.0.1:3803 --join 127.0.0.1:3700
        """;

    public static Command Create()
    {
        var options = new StartOptionSet();
        var command = new Command("start", Description);
        options.AddTo(command);
        command.SetAction((parsed, cancellation) => RunAsync(options, parsed, cancellation));
        return command;
    }

    public static async Task<int> RunAsync(StartOptionSet options, ParseResult parsed, CancellationToken cancellation)
    {
        Terminal.MarksErrorsForJournal = Systemd.IsLoggingToJournal;
        if (OpenFileLimit.IsTooLow(OpenFileLimit.MinForNode) || options.Load(parsed) is not { } settings)
        {
            return ExitCode.Usage;
        }

        if (AllowCheck.FindProblem(settings) is { } problem)
        {
            Terminal.Error(problem.ToString());
            return ExitCode.Usage;
        }

        // A program may read the log as JSON, or take a line in the journal for an error.
        var isReadByPerson = settings.Logging.Format == LogFormat.Text && !Systemd.IsLoggingToJournal;
        if (parsed.Tokens.Count == 0 && isReadByPerson)
        {
            Terminal.Error(FirstSteps.NoCommandNotice);
        }

        return await NodeProcess.RunAsync(settings, cancellation);
    }
}
