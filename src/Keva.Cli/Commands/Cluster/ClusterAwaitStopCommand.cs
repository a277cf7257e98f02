using System.CommandLine;
using System.Diagnostics;
using Keva.Api;
using Keva.Cli.Connection;
using Keva.Cli.Printing;
using Keva.Client;
using Keva.Node.Configuration.Hocon;
using Keva.Node.Http.Routes.Cluster;

namespace Keva.Cli.Commands.Cluster;

/// <summary><c>keva cluster await-stop</c>: for supervisors that are about to stop a node.</summary>
internal static class ClusterAwaitStopCommand
{
    private const string Description = """
        Waits until the cluster can spare the node. This is for a supervisor that must stop the node in any case, such as Kubernetes. One
        member at a time gets the permit to stop, and should stop within half a minute. The command itself stops nothing.

        The command also ends if waiting cannot help: the node has no data or no majority, or the cluster is meant to have fewer than three
        voters. It fails if the node does not answer for 15 s. It needs the right 'operate', or --working-directory. Run it only for a node
        that will stop; 'keva cluster status' shows why a node waits.

        Example:
          keva cluster await-stop --working-directory ./workdir1
        """;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(15);

    // A node that is silent for this long counts as down anyway.
    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(15);

    public static Command Create()
    {
        var directory = new Option<string?>("--working-directory")
        {
            HelpName = "directory",
            Description = "the node's directory, whose secret stands in for a token; if left out, KEVA_WORKING_DIRECTORY",
        };
        var delay = new Option<string>("--delay")
        {
            HelpName = "time",
            Description = "how long to wait first, so that a load balancer stops sending requests",
            DefaultValueFactory = _ => "0s",
        };
        var shutdown = new Option<bool>("--shutdown")
        {
            Description = "the whole cluster is to stop: once all running members ask with this option, all may stop at once",
        };
        var node = new NodeOptions { IsAboutOneNode = true };
        var command = new Command("await-stop", Description) { directory, delay, shutdown };
        node.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            string? secret = null;

            // Kubernetes expands no variable in the command of a hook.
            var path = parsed.GetValue(directory) ?? Environment.GetEnvironmentVariable("KEVA_WORKING_DIRECTORY");
            if (!string.IsNullOrEmpty(path) && !Directory.Exists(path))
            {
                throw new InputException($"the working directory {path} does not exist, or this user cannot reach it");
            }

            if (!string.IsNullOrEmpty(path) && !TokenCommand.TryReadFounder(path, out secret))
            {
                return ExitCode.Usage;
            }

            byte[] request = parsed.GetValue(shutdown) ? [.. """{"shutdown":true}"""u8] : [.. """{"terminating":true}"""u8];
            await Task.Delay(TimeOf(parsed.GetRequiredValue(delay)), cancellation);
            return await node.RunAsync(
                parsed,
                (connection, output) => WaitAsync(new StoppingNode(connection.Node, path), request, output, cancellation),
                RequestTimeout,
                secret);
        });
        return command;
    }

    private static TimeSpan TimeOf(string text)
    {
        if (DurationFormat.Parse(text) is not { } time || time > TimeSpan.FromHours(1))
        {
            throw new InputException($"--delay is a time of up to an hour, such as 3s, not '{text}'");
        }

        return time;
    }

    private static async Task<int> WaitAsync(StoppingNode node, byte[] request, CommandOutput output, CancellationToken cancellation)
    {
        var silence = Stopwatch.StartNew();
        string? told = null;
        while (true)
        {
            string reason;
            try
            {
                using var connection = new NodeConnection(await node.FindAsync(cancellation), RequestTimeout);
                var permit = await connection.PostAsync(StopPermitEndpoint.Path, request, ApiJson.Default.StopPermitModel, cancellation);
                if (permit.Granted)
                {
                    output.Print(permit, CliJson.Default.StopPermitModel, $"the node may stop: {permit.Reason}");
                    return ExitCode.Ok;
                }

                reason = permit.Reason;
                silence.Restart();
            }
            catch (KevaException failure) when (silence.Elapsed < MaxSilence
                && failure.Code is not ("unauthenticated" or "forbidden" or "not_found" or "bad_request"))
            {
                reason = RequestFailure.ReasonOf(failure);
            }

            if (reason != told)
            {
                told = reason;
                Terminal.Error($"waiting: {reason}");
            }

            await Task.Delay(Interval, cancellation);
        }
    }
}
