using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using System.Text;
using System.Text.Unicode;
using Keva.Cli.Commands.Spreading;
using Keva.Cli.Connection;
using Keva.Cli.Outputs;
using Keva.Cli.Printing;
using Keva.Client.Json;
using Keva.Client.Requests;

namespace Keva.Cli.Commands.Keys;

/// <summary><c>keva kv</c>: reads and changes keys of a running cluster.</summary>
internal static class KvCommand
{
    private const string GetDescription = """
        Prints the value of a key. Exits with 4 if the key does not exist. If the output is piped, it contains only the bytes of the
        value.

        Example:
          keva kv get greeting
          keva kv get greeting --stale
        """;

    private const string SetDescription = """
        Sets a key, and prints the revision of the change. When the command returns, a majority of the key's replicas has the change on
        disk. Exits with 5 if the condition of --if-revision or --create does not hold.

        Example:
          keva kv set greeting hello
          date | keva kv set time -
          keva kv set leader me --create
          keva kv set session/42 ann --ttl 30m
        """;

    private const string IncrementDescription = """
        Adds to a counter atomically, and prints the new value. A counter is a 64-bit integer in decimal digits, and a missing key counts
        as 0.

        Example:
          keva kv incr visits
          keva kv incr stock -5
          keva kv incr calls/ann --ttl 1m
        """;

    private const string TouchDescription = """
        Gives a key a new time to live. The countdown begins now. The value and its revision do not change. Exits with 4 if the key
        does not exist.

        Example:
          keva kv touch session/42 30m
        """;

    private const string DeleteDescription = """
        Deletes a key. Exits with 4 if the key does not exist, and with 5 if the key's revision differs from --if-revision.

        Example:
          keva kv delete greeting
          keva kv delete --prefix tmp/
          keva kv delete --prefix tmp/ --no-atomic
        """;

    private const int NoSuchKey = 204;

    public static Command Create(CommandInput input)
    {
        var node = new NodeOptions(recursive: true);
        var command = new Command("kv", "Reads and writes keys.");
        node.AddTo(command);
        command.Subcommands.Add(CreateGet(node, input));
        command.Subcommands.Add(CreateSet(node, input));
        command.Subcommands.Add(CreateDelete(node));
        command.Subcommands.Add(KvListCommand.Create(node));
        command.Subcommands.Add(CreateTouch(node));
        command.Subcommands.Add(CreateIncrement(node));
        command.Subcommands.Add(KvWatchCommand.Create(node));
        command.Subcommands.Add(KvHistoryCommand.Create(node));
        command.Subcommands.Add(KvRevertCommand.Create(node));
        command.Subcommands.Add(KvVersionsCommand.Create(node));
        return command;
    }

    private static Command CreateGet(NodeOptions node, CommandInput input)
    {
        var key = KeyArgument();
        var stale = new Option<bool>("--stale") { Description = "read the node's local copy, which may be out of date; needs no leader" };
        var get = new Command("get", GetDescription) { key, stale };
        get.SetAction((parsed, cancellation) => node.RunAsync(parsed, async (connection, output) =>
        {
            var name = parsed.GetValue(key)!;
            var answer = await connection.SendAsync(
                HttpMethod.Get, PathOf(name) + (parsed.GetValue(stale) ? "?consistency=stale" : ""), cancellation);
            if (answer.Status == NoSuchKey)
            {
                Terminal.Error($"there is no key '{name}'");
                return ExitCode.NotFound;
            }

            var value = answer.Body.ToArray();
            if (output.IsJson)
            {
                output.Print(OutputOf(name, value, answer.Revision), CliJson.Default.ValueOutput, "");
                return ExitCode.Ok;
            }

            if (Console.IsOutputRedirected)
            {
                // If the output is a pipe, write only the bytes of the value. In a script for keva shell, add a newline, because the output
                // of the next command follows.
                StandardStreams.Output.Write(input.HasCommands ? [.. value, (byte)'\n'] : value);
            }
            else
            {
                Terminal.Line(Terminal.TextOf(value));
            }

            return ExitCode.Ok;
        }));
        return get;
    }

    private static Command CreateSet(NodeOptions node, CommandInput input)
    {
        var key = KeyArgument();
        var value = new Argument<string>("value") { Description = "the value, or - to read it from the standard input" };
        var ifRevision = RevisionOption();
        var create = new Option<bool>("--create") { Description = "only if the key does not exist" };
        var ttl = new Option<string?>("--ttl")
        {
            HelpName = "time",
            Description = "the key expires this long after its last write, such as 30s; or keep, for its present expiry (default: never)",
        };
        var set = new Command("set", SetDescription) { key, value, ifRevision, create, ttl };

        // Validators must not read values: GetValue throws if a value is missing or malformed.
        set.Validators.Add(result =>
        {
            var creates = result.GetResult(create) is { Implicit: false } given && !given.Tokens.Any(IsFalse);
            if (creates && result.GetResult(ifRevision) is not null)
            {
                result.AddError("--create and --if-revision exclude each other");
            }
        });
        set.SetAction((parsed, cancellation) => node.RunAsync(parsed, async (connection, output) =>
        {
            var request = Write(HttpMethod.Put, parsed.GetValue(key)!, parsed.GetValue(ttl)) with
            {
                Body = await ReadValueAsync(parsed.GetValue(value)!, input, cancellation),
                IfRevision = parsed.GetValue(create) ? 0 : parsed.GetValue(ifRevision),
            };
            return await WriteAsync(connection, request, parsed.GetValue(key)!, output, cancellation);
        }));
        return set;
    }

    private static Command CreateIncrement(NodeOptions node)
    {
        var key = KeyArgument();
        var amount = new Argument<long>("amount")
        {
            Description = "what to add; may be negative (default: 1)",
            DefaultValueFactory = _ => 1,
        };
        var ttl = new Option<string?>("--ttl")
        {
            HelpName = "time",
            Description = "if this command creates the key, the key expires after this time, such as 30s",
        };
        var increment = new Command("incr", IncrementDescription) { key, amount, ttl };
        increment.SetAction((parsed, cancellation) => node.RunAsync(parsed, async (connection, output) =>
        {
            var step = new CommandMessage("incr", parsed.GetValue(key)!)
            {
                Val = Encoding.ASCII.GetBytes(parsed.GetValue(amount).ToString(CultureInfo.InvariantCulture)),
                Ttl = parsed.GetValue(ttl),
            };
            var request = new NodeRequest("write", HttpMethod.Post, "/v1/storage/txn")
            {
                Body = KevaJson.Write(new TransactionMessage([], [step], []), KevaJson.Default.TransactionMessage),
                IsJson = true,
            };
            var answer = await connection.WriteAsync(request, cancellation);
            var result = KevaJson.Read(answer.Body.Span, KevaJson.Default.TransactedMessage);
            var value = result.Results is [{ Val: { } digits }] ? Encoding.ASCII.GetString(digits) : throw KevaJson.NotReadable(null);
            output.Print(new CounterOutput(step.Key, value, result.Revision), CliJson.Default.CounterOutput, value);
            return ExitCode.Ok;
        }));
        return increment;
    }

    private static Command CreateTouch(NodeOptions node)
    {
        var key = KeyArgument();
        var ttl = new Argument<string>("ttl") { Description = "how long after its last write the key expires, such as 30s" };
        var touch = new Command("touch", TouchDescription) { key, ttl };
        touch.SetAction((parsed, cancellation) => node.RunAsync(parsed, (connection, output) =>
            WriteAsync(
                connection,
                Write(HttpMethod.Patch, parsed.GetValue(key)!, parsed.GetValue(ttl)),
                parsed.GetValue(key)!,
                output,
                cancellation)));
        return touch;
    }

    private static Command CreateDelete(NodeOptions node)
    {
        var key = new Argument<string?>("key") { Description = "the key, without any escaping", Arity = ArgumentArity.ZeroOrOne };
        var ifRevision = RevisionOption();
        var prefix = new Option<string?>("--prefix") { Description = "delete all keys that begin with this text", HelpName = "text" };
        var noAtomic = new Option<bool>("--no-atomic")
        {
            Description = "with --prefix: delete spread keys group by group; a failure may leave some of the keys",
        };
        var delete = new Command("delete", DeleteDescription) { key, ifRevision, prefix, noAtomic };
        delete.Validators.Add(result =>
        {
            var hasPrefix = result.GetResult(prefix) is not null;
            if (result.GetResult(key) is { Tokens.Count: > 0 } == hasPrefix || (hasPrefix && result.GetResult(ifRevision) is not null))
            {
                result.AddError("name a key, as in 'kv delete tmp/a', or give --prefix alone, as in 'kv delete --prefix tmp/'");
            }
            else if (!hasPrefix && result.GetResult(noAtomic) is { Implicit: false })
            {
                result.AddError("--no-atomic needs --prefix");
            }
        });
        delete.SetAction((parsed, cancellation) => node.RunAsync(parsed, async (connection, output) =>
        {
            if (parsed.GetValue(prefix) is { } begin)
            {
                var path = SpreadClient.DeletePath(begin, isAtomic: !parsed.GetValue(noAtomic));

                // No idempotency key covers a deletion in several groups.
                var answer = parsed.GetValue(noAtomic)
                    ? await connection.SendAsync(HttpMethod.Delete, path, cancellation)
                    : await connection.WriteAsync(new NodeRequest("write", HttpMethod.Delete, path), cancellation);
                var (deleted, last) = KevaJson.Read(answer.Body.Span, KevaJson.Default.DeletedMessage);
                output.Print(
                    new PrefixDeletionOutput(begin, deleted, last),
                    CliJson.Default.PrefixDeletionOutput,
                    string.Create(CultureInfo.InvariantCulture, $"{deleted} deleted, revision {last}"));
                return ExitCode.Ok;
            }

            var request = Write(HttpMethod.Delete, parsed.GetValue(key)!) with { IfRevision = parsed.GetValue(ifRevision) };
            return await WriteAsync(connection, request, parsed.GetValue(key)!, output, cancellation);
        }));
        return delete;
    }

    private static bool IsFalse(Token token) => bool.TryParse(token.Value, out var value) && !value;

    public static Argument<string> KeyArgument() => new("key") { Description = "the key, without any escaping" };

    public static Option<long?> RevisionOption() =>
        new("--if-revision") { Description = "only if the key has this revision", HelpName = "n" };

    private static string PathOf(string key) => "/v1/storage/key/" + Uri.EscapeDataString(key);

    private static NodeRequest Write(HttpMethod method, string key, string? timeToLive = null) =>
        new("write", method, PathOf(key) + (timeToLive is null ? "" : "?ttl=" + Uri.EscapeDataString(timeToLive)));

    /// <summary>Writes a key, and prints the revision of the change.</summary>
    private static async Task<int> WriteAsync(
        NodeConnection connection, NodeRequest request, string key, CommandOutput output, CancellationToken cancellation)
    {
        var answer = await connection.WriteAsync(request, cancellation);
        if (answer.Status == NoSuchKey)
        {
            Terminal.Error($"there is no key '{key}'");
            return ExitCode.NotFound;
        }

        var revision = KevaJson.Read(answer.Body.Span, KevaJson.Default.RevisionMessage).Revision;
        var text = string.Create(CultureInfo.InvariantCulture, $"revision {revision}");
        output.Print(new WriteOutput(key, revision), CliJson.Default.WriteOutput, text);
        return ExitCode.Ok;
    }

    private static ValueOutput OutputOf(string key, byte[] value, long revision) =>
        new(key, Utf8.IsValid(value) ? Encoding.UTF8.GetString(value) : null, value, revision);

    private static async Task<byte[]> ReadValueAsync(string value, CommandInput input, CancellationToken cancellation) =>
        value == "-" ? await input.ReadAllAsync(cancellation) : Encoding.UTF8.GetBytes(value);
}
