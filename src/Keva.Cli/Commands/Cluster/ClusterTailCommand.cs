using System.CommandLine;
using Keva.Cli.Connection;
using Keva.Node.Configuration.Hocon;

namespace Keva.Cli.Commands.Cluster;

/// <summary><c>keva cluster tail</c>: shows the events of the cluster until the user ends the command.</summary>
internal static class ClusterTailCommand
{
    private const string Description = """
        Shows changes of the leader and of the members as they happen, until Ctrl-C. If the node that reports the events stops, the
        command continues with another member. With --since, the command first shows past events. Each node keeps its last 200 events. With
        --format json, each event is an object on a line of its own.

        Example:
          keva cluster tail
          keva cluster tail --since 1h
          keva cluster tail --format json > events.ndjson
        """;

    public static Command Create()
    {
        var node = new NodeOptions();
        var since = new Option<string?>("--since")
        {
            Description = "first show past events from this far back, such as 90s, 10m or 1h30m; 'all' shows every stored event",
            HelpName = "time|all",
        };
        since.Validators.Add(result =>
        {
            if (result.Tokens is [var token] && token.Value != "all" && DurationFormat.Parse(token.Value) is null)
            {
                result.AddError($"--since is a time such as 10m or 1h30m, or all, not '{token.Value}'");
            }
        });
        var command = new Command("tail", Description) { since };
        node.AddTo(command);
        command.SetAction((parsed, cancellation) => node.RunAsync(parsed, async (connection, output) =>
        {
            using var signals = new StopSignals(cancellation);
            var tail = new ClusterTail(connection, new ClusterTailPrinter(output), SinceOf(parsed.GetValue(since)));
            try
            {
                await tail.RunAsync(signals.Token);
            }
            catch (OperationCanceledException) when (signals.Token.IsCancellationRequested)
            {
                // The user has ended the command.
            }

            return ExitCode.Ok;
        }));
        return command;
    }

    // Event ids are based on the time in milliseconds since 1970, so such a time can serve as an id.
    private static long? SinceOf(string? text) => text switch
    {
        null => null,
        "all" => 0,
        _ => Math.Max(0, ClockOffset.Now - (long)DurationFormat.Parse(text)!.Value.TotalMilliseconds),
    };
}
