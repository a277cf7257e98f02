using System.CommandLine;
using System.Globalization;
using Keva.Api;
using Keva.Cli.Connection;
using Keva.Cli.Printing;

namespace Keva.Cli.Commands.Gossip;

/// <summary><c>keva rtt</c>: estimates how long a message takes from one member to another and back.</summary>
internal static class RttCommand
{
    private const string Description = """
        Estimates how long a message takes from one member to another and back. If you name only one member, the other is the node at
        --address. Exits with 4 if there is no estimate.

        Example:
          keva rtt host2
          keva rtt host2 host3
        """;

    public static Command Create()
    {
        var node = new NodeOptions { IsAboutOneNode = true, AcceptsAnyDevNode = true };
        var first = new Argument<string>("node1") { Description = "a member" };
        var second = new Argument<string>("node2") { Description = "another member", Arity = ArgumentArity.ZeroOrOne };
        var command = new Command("rtt", Description) { first, second };
        node.AddTo(command);
        command.SetAction((parsed, cancellation) => node.RunAsync(parsed, async (connection, output) =>
        {
            var to = parsed.GetValue(second) is { } name ? "&to=" + Uri.EscapeDataString(name) : "";
            var estimate = await connection.GetAsync(
                $"/v1/rtt?from={Uri.EscapeDataString(parsed.GetValue(first)!)}{to}", ApiJson.Default.RoundTripModel, cancellation);
            output.Print(estimate, CliJson.Default.RoundTripModel, TextOf(estimate));
            return ExitCode.Ok;
        }));
        return command;
    }

    internal static string TextOf(RoundTripModel estimate) =>
        string.Create(CultureInfo.InvariantCulture, $"Estimated {estimate.From} <-> {estimate.To} rtt: {estimate.RttMs:0.000} ms");
}
