using System.CommandLine;
using Keva.Api;
using Keva.Cli.Connection;
using Keva.Cli.Printing;
using Keva.Client.Json;

namespace Keva.Cli.Commands.Gossip;

/// <summary><c>keva keys</c>: changes or lists the keys with which all nodes encrypt gossip.</summary>
internal static class KeysCommand
{
    private const string Description = """
        Changes or lists the gossip keys of all nodes. To replace the key with which the nodes encrypt, run the command three times: first
        with -install NEW_KEY, then with -use NEW_KEY, and finally with -remove OLD_KEY. Exits with 1 if the operation fails on any node.

        Example:
          keva keys -install "$(keva keygen)"
          keva keys -list
        """;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);

    public static Command Create()
    {
        var node = new NodeOptions();
        var install = GossipOption.Create<string?>("install", "add a key to all nodes, so that they can decrypt with it");
        var use = GossipOption.Create<string?>("use", "make all nodes encrypt with this key, which must already be installed");
        var remove = GossipOption.Create<string?>(
            "remove", "remove a key from all nodes; it must not be the key that they currently encrypt with");
        var list = GossipOption.Create<bool>("list", "print all keys, and how many nodes have each of them");
        var command = new Command("keys", Description) { install, use, remove, list };
        node.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var asked = new[] { ("install", parsed.GetValue(install)), ("use", parsed.GetValue(use)), ("remove", parsed.GetValue(remove)) }
                .Where(operation => operation.Item2 is not null)
                .Append(("list", null))
                .Where(operation => operation.Item1 != "list" || parsed.GetValue(list))
                .ToList();
            if (asked is not [var (operation, key)])
            {
                Terminal.Error(asked.Count == 0
                    ? "one of -install, -use, -remove and -list is needed ('keva keys --help' explains them)"
                    : "Only one of -install, -use, -remove, or -list allowed");
                return ExitCode.Usage;
            }

            return await node.RunAsync(
                parsed, (connection, output) => ChangeAsync(connection, operation, key, output, cancellation), Timeout);
        });
        return command;
    }

    private static async Task<int> ChangeAsync(
        NodeConnection connection, string operation, string? key, CommandOutput output, CancellationToken cancellation)
    {
        var text = new KeyringText(operation);
        if (!output.IsJson)
        {
            Terminal.Line(text.Beginning);
        }

        var body = KevaJson.Write(new KeyringRequest(operation, key), ApiJson.Default.KeyringRequest);
        var result = await connection.PostAsync("/v1/keys", body, ApiJson.Default.KeyringModel, cancellation);
        var hasSucceeded = KeyringText.ProblemOf(result) is null;
        if (output.IsJson || hasSucceeded)
        {
            output.Print(result, CliJson.Default.KeyringModel, text.Success(result));
        }
        else
        {
            Console.Error.WriteLine(text.Failure(result));
        }

        return hasSucceeded ? ExitCode.Ok : ExitCode.Failure;
    }
}
