using System.CommandLine;
using System.Diagnostics;
using Keva.Api;
using Keva.Cli.Connection;
using Keva.Cli.Printing;

namespace Keva.Cli.Commands.Gossip;

/// <summary><c>keva reachability</c>: tests whether all live members answer a node.</summary>
internal static class ReachabilityCommand
{
    private const string Description = """
        Tests whether all live members answer. The node at --address asks all members for an acknowledgement. The members that answer are
        then compared with the members that this node considers alive. Exits with 1 if the two sets differ.

        Example:
          keva reachability -verbose
        """;

    public static Command Create()
    {
        var node = new NodeOptions { IsAboutOneNode = true, AcceptsAnyDevNode = true };
        var verbose = GossipOption.Create<bool>("verbose", "show each answer, and how long it took");
        var command = new Command("reachability", Description) { verbose };
        node.AddTo(command);
        command.SetAction((parsed, cancellation) => node.RunAsync(
            parsed,
            (connection, output) => TestAsync(new GossipClient(connection), parsed.GetValue(verbose), output, cancellation),
            TimeSpan.FromMinutes(2)));
        return command;
    }

    private static async Task<int> TestAsync(GossipClient client, bool isVerbose, CommandOutput output, CancellationToken cancellation)
    {
        var members = await client.GetMembersAsync([], cancellation);
        var report = new ReachabilityReport(members.Members);
        Action<string> print = output.IsJson ? _ => { } : Terminal.Line;
        print(report.Heading);
        var lines = await client.QueryAsync(new QueryRequest("_serf_ping"), cancellation);
        print("Starting reachability test...");
        var time = Stopwatch.StartNew();
        var last = TimeSpan.Zero;
        await foreach (var line in lines)
        {
            if (line is { Type: "ack", From: { } from })
            {
                last = time.Elapsed;
                foreach (var text in report.Acknowledge(from, isVerbose))
                {
                    print(text);
                }
            }
        }

        output.Print(report.ToOutput(), CliJson.Default.ReachabilityOutput, report.Conclusion(isVerbose ? (time.Elapsed, last) : null));
        return report.IsSuccess ? ExitCode.Ok : ExitCode.Failure;
    }
}
