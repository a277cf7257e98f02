using System.CommandLine;
using Keva.Cli.Connection;
using Keva.Cli.Outputs;
using Keva.Cli.Printing;
using Keva.Client;

namespace Keva.Cli.Commands.Cluster;

/// <summary>
/// <c>keva cluster status</c>: shows what is wrong, how many failures the cluster still tolerates, and what is safe to do.
/// </summary>
internal static class ClusterStatusCommand
{
    private const string Description = """
        Reports what is wrong with the cluster, and which actions are safe. Shows the leader, each member's progress in the log, whether all
        members have the same data, and how many more node failures the cluster can survive. Asks the node at --address for the list of
        members, and then asks each member how it sees the cluster. If the cluster has no leader, the command still works, and reports that
        there is no leader. Exits with 1 only if members have different data, or if no node answers.

        Example:
          keva cluster status
          keva cluster status --address http://127.0.0.1:3802 --format json
          keva cluster status --watch
        """;

    // The timeout is short, because a healthy node answers at once. If a node hangs, the command should fail quickly, so that the user can
    // try another node.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public static Command Create()
    {
        var node = new NodeOptions();
        var watch = new Option<bool>("--watch") { Description = "repeat the output every two seconds, until q or Ctrl-C" };
        var command = new Command("status", Description) { watch };
        node.AddTo(command);
        command.SetAction((parsed, cancellation) => node.RunAsync(parsed, async (connection, output) =>
        {
            if (parsed.GetValue(watch))
            {
                return await WatchAsync(connection.Node, output, cancellation);
            }

            var report = await CollectAsync(connection, output, cancellation);
            var text = new ClusterStatusText(report);
            output.Print(report.ToOutput(), CliJson.Default.StatusOutput, text.ToText, text.ToTable);
            if (!report.State.HasDiverged)
            {
                return ExitCode.Ok;
            }

            Terminal.Error($"members have different data: {report.State.Sentence}");
            return ExitCode.Failure;
        }, Timeout));
        return command;
    }

    private static async Task<ClusterStatusReport> CollectAsync(NodeConnection node, CommandOutput output, CancellationToken cancellation)
    {
        try
        {
            return await ClusterStatusReport.CollectAsync(node, cancellation);
        }
        catch (KevaException exception) when (output.IsJson)
        {
            // Scripts pipe this output into jq -e to check whether a node can be stopped safely. If jq 1.6 gets no input, it reports
            // success, and the script would stop the node. So print a JSON object even after an error.
            var failure = new StatusFailureOutput(Healthy: false, RequestFailure.Explain(exception, node.Node));
            output.Print(failure, CliJson.Default.StatusFailureOutput, "");
            throw;
        }
    }

    private static async Task<int> WatchAsync(NodeAddress node, CommandOutput output, CancellationToken cancellation)
    {
        using var signals = new StopSignals(cancellation);
        try
        {
            await new ClusterStatusWatch(node, output).RunAsync(signals.Token);
        }
        catch (OperationCanceledException) when (signals.Token.IsCancellationRequested)
        {
            // The user has ended the command.
        }

        return ExitCode.Ok;
    }
}
