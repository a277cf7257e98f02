using System.CommandLine;
using System.Globalization;
using Keva.Api;
using Keva.Cli.Connection;
using Keva.Cli.Outputs;
using Keva.Cli.Printing;
using Keva.Node.Configuration.Hocon;

namespace Keva.Cli.Commands.Gossip;

/// <summary><c>keva query</c>: sends a query to all nodes, or to some, and prints the answers.</summary>
internal static class QueryCommand
{
    private const string Description = """
        Sends a query to all nodes, or to some, and prints each answer as it arrives. The name and the payload together must not exceed
        about 1000 bytes.

        Example:
          keva query load
          keva query -node host1 -tag role=web -timeout 2s uptime now
        """;

    private static readonly TimeSpan MaxTimeout = TimeSpan.FromHours(1);

    public static Command Create()
    {
        var node = new NodeOptions();
        var name = new Argument<string>("name") { Description = "the name of the query" };
        var payload = new Argument<string>("payload") { Description = "data that is sent with the query", Arity = ArgumentArity.ZeroOrOne };
        var nodes = GossipOption.Create<string[]>("node", "ask only this node; may be repeated");
        var tags = GossipOption.Tags();
        var timeout = GossipOption.Create<string?>(
            "timeout", "how long to wait for answers, as in 15s or 500ms; the default depends on the size of the cluster");
        timeout.Validators.Add(result =>
        {
            if (result.Tokens is [var token] && DurationFormat.Parse(token.Value) is not { } time)
            {
                result.AddError($"-timeout must be a time such as 15s or 500ms, not '{token.Value}'");
            }
            else if (result.Tokens is [var given]
                && DurationFormat.Parse(given.Value) is { } parsed
                && (parsed.TotalMilliseconds < 1 || parsed > MaxTimeout))
            {
                result.AddError("-timeout must be from 1ms to 1h");
            }
        });
        var noAck = GossipOption.Create<bool>("no-ack", "ask nodes only for answers, not for acknowledgements");
        var relay = GossipOption.Create<int>("relay-factor", "also send each answer through this many other nodes, 0 to 255");
        relay.Validators.Add(result =>
        {
            if (result.Tokens is [var token] && !byte.TryParse(token.Value, NumberStyles.None, CultureInfo.InvariantCulture, out _))
            {
                result.AddError("Relay factor must be between 0 and 255");
            }
        });
        var command = new Command("query", Description) { name, payload, nodes, tags, timeout, noAck, relay };
        node.AddTo(command);
        command.SetAction((parsed, cancellation) => node.RunAsync(
            parsed,
            (connection, output) => AskAsync(
                new GossipClient(connection),
                new QueryRequest(parsed.GetValue(name)!)
                {
                    Payload = parsed.GetValue(payload) ?? "",
                    Nodes = parsed.GetValue(nodes) ?? [],
                    Tags = (parsed.GetValue(tags) ?? [])
                        .Select(tag => tag.Split('=', 2))
                        .GroupBy(tag => tag[0], StringComparer.Ordinal)
                        .ToDictionary(tag => tag.Key, tag => tag.Last()[1], StringComparer.Ordinal),
                    TimeoutMs = parsed.GetValue(timeout) is { } text ? (int)DurationFormat.Parse(text)!.Value.TotalMilliseconds : null,
                    Relay = parsed.GetValue(relay),
                    NoAck = parsed.GetValue(noAck),
                },
                output,
                cancellation),
            MaxTimeout + TimeSpan.FromMinutes(1)));
        return command;
    }

    private static async Task<int> AskAsync(
        GossipClient client, QueryRequest question, CommandOutput output, CancellationToken cancellation)
    {
        var lines = await client.QueryAsync(question, cancellation);
        if (output.IsJson)
        {
            var acks = new List<string>();
            var responses = new SortedDictionary<string, string>(StringComparer.Ordinal);
            await foreach (var line in lines)
            {
                if (line.Type == "ack")
                {
                    acks.Add(line.From!);
                }
                else if (line.Type == "response")
                {
                    responses[line.From!] = line.Text;
                }
            }

            output.Print(new QueryOutput(acks, responses), CliJson.Default.QueryOutput, "");
            return ExitCode.Ok;
        }

        Terminal.Line($"Query '{question.Name}' dispatched");
        await foreach (var line in lines)
        {
            foreach (var text in QueryText.Format(line, question.NoAck))
            {
                Terminal.Line(text);
            }
        }

        return ExitCode.Ok;
    }
}
