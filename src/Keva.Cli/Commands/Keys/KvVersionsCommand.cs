using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Keva.Api;
using Keva.Cli.Commands.Gossip;
using Keva.Cli.Commands.Shell;
using Keva.Cli.Connection;
using Keva.Cli.Outputs;
using Keva.Cli.Printing;
using Keva.Client.Operations;
using Keva.Node.Base.Text;
using Keva.Node.Configuration.Hocon;

namespace Keva.Cli.Commands.Keys;

/// <summary><c>keva kv versions keep|list|drop|purge</c>: chooses the keys whose versions the cluster keeps.</summary>
internal static class KvVersionsCommand
{
    private const string KeepDescription = """
        Keeps the last values of all keys with a prefix, with the time and the token's name.
        Beyond the count or the budget, repeated values go first, and then the oldest versions. The whole budget counts towards each node's
        store.max-bytes at once. To change a rule, give the command again.
        Example:
          keva kv versions keep settings/
          keva kv versions keep settings/ --count 50 --max-bytes 32MiB
        """;

    private const string ListDescription = """
        Lists the rules, and how much of its budget each rule uses.
        Example:
          keva kv versions list
        """;

    private const string DropDescription = """
        Removes a rule, and purges all its versions. The keys stay. Exits with 4 if no rule has this prefix.
        Example:
          keva kv versions drop settings/
        """;

    private const string PurgeDescription = """
        Removes the versions of a key, such as a leaked secret. The key and its rule stay. Exits with 4 if there are none.
        Change or delete the key first, because the present value stays. Afterwards, no watch and no read of a past revision returns the
        earlier values. Backups still have them.
        Example:
          keva kv versions purge settings/password
          keva kv versions purge --prefix settings/secrets/
        """;

    private const string RemainingCopies =
        "earlier backups, saved changes and exports still have the values. So do the nodes' files for a while, a node that is down until "
        + "it has caught up, and for ten minutes the answers to requests with an idempotency key";

    public static Command Create(NodeOptions node) => new("versions", "Chooses the keys whose versions are kept. Needs the right 'admin'.")
    {
        CreateKeep(node), CreateList(node), CreateDrop(node), CreatePurge(node),
    };

    private static Command CreateKeep(NodeOptions node)
    {
        var prefix = PrefixArgument();
        var count = new Option<int?>("--count")
        {
            HelpName = "number",
            Description = "how many versions each key keeps, from 2 to 100 (default: 10)",
        };
        var maxBytes = new Option<long?>("--max-bytes")
        {
            HelpName = "size",
            Description = "the budget for all versions, from 64KiB to 64MiB (default: 8MiB)",
            CustomParser = ParseSize,
        };
        var keep = new Command("keep", KeepDescription) { prefix, count, maxBytes };
        count.Validators.Add(result =>
        {
            if (result.Tokens is [var given] && int.TryParse(given.Value, CultureInfo.InvariantCulture, out var n) && n is < 2 or > 100)
            {
                result.AddError($"--count is a number from 2 to 100, not '{given.Value}'");
            }
        });
        keep.SetAction((parsed, cancellation) => node.RunAsync(parsed, async (connection, output) =>
        {
            var rule = await connection.Keys.Operations.KeepVersionsAsync(
                parsed.GetRequiredValue(prefix), parsed.GetValue(count), parsed.GetValue(maxBytes), cancellation);
            var keys = $"each key under '{Terminal.OneLine(rule.Prefix)}'";
            output.Print(
                rule,
                CliJson.Default.KevaVersionRule,
                Text($"{keys} keeps its last {rule.Count} versions, within {SizeText.Format(rule.MaxBytes)} for all"));
            return ExitCode.Ok;
        }));
        return keep;
    }

    private static Command CreateList(NodeOptions node)
    {
        var list = new Command("list", ListDescription);
        list.SetAction((parsed, cancellation) => node.RunAsync(parsed, async (connection, output) =>
        {
            var rules = await connection.Keys.Operations.GetVersionRulesAsync(cancellation);
            var text = rules.Count == 0
                ? "no key has versions; see 'keva kv versions keep'"
                : Columns.Align([["prefix", "per key", "versions", "used", "budget"], .. rules.Select(RowOf)]);
            output.Print(new VersionRulesOutput(rules), CliJson.Default.VersionRulesOutput, text);
            return ExitCode.Ok;
        }));
        return list;
    }

    private static Command CreateDrop(NodeOptions node)
    {
        var prefix = PrefixArgument();
        var drop = new Command("drop", DropDescription) { prefix };
        drop.SetAction((parsed, cancellation) => node.RunAsync(parsed, async (connection, output) =>
        {
            var path = $"/v1/versions?prefix={Uri.EscapeDataString(parsed.GetRequiredValue(prefix))}";
            var purged = await connection.AskAsync(HttpMethod.Delete, path, ApiJson.Default.PurgedVersionsModel, cancellation);
            output.Print(purged, CliJson.Default.PurgedVersionsModel, $"dropped the rule and {Versions(purged.Purged)}");
            Terminal.Error(RemainingCopies);
            return ExitCode.Ok;
        }));
        return drop;
    }

    private static Command CreatePurge(NodeOptions node)
    {
        var key = new Argument<string?>("key") { Description = "the key, without any escaping", Arity = ArgumentArity.ZeroOrOne };
        var prefix = new Option<string?>("--prefix") { HelpName = "text", Description = "purge the versions of all keys with this prefix" };
        var purge = new Command("purge", PurgeDescription) { key, prefix };
        purge.Validators.Add(result =>
        {
            var hasKey = result.GetResult(key) is { Tokens.Count: > 0 };
            var hasPrefix = result.GetResult(prefix) is not null;
            if (hasKey == hasPrefix)
            {
                result.AddError("name a key, or give --prefix alone, as in 'kv versions purge --prefix settings/'");
            }
        });
        purge.SetAction((parsed, cancellation) => node.RunAsync(parsed, async (connection, output) =>
        {
            var name = parsed.GetValue(key);
            var named = name ?? parsed.GetValue(prefix)!;
            var count = await connection.Keys.Operations.PurgeVersionsAsync(named, name is null, cancellation);
            output.Print(new PurgedVersionsModel(count), CliJson.Default.PurgedVersionsModel, $"purged {Versions(count)}");
            if (count == 0)
            {
                Terminal.Error(await ExplainEmptyPurgeAsync(connection, named, isPrefix: name is null, cancellation));
                return ExitCode.NotFound;
            }

            Terminal.Error(RemainingCopies);
            return ExitCode.Ok;
        }));
        return purge;
    }

    private static async Task<string> ExplainEmptyPurgeAsync(
        NodeConnection connection, string named, bool isPrefix, CancellationToken cancellation)
    {
        var rules = await connection.Keys.Operations.GetVersionRulesAsync(cancellation);
        if (rules.Any(rule => named.StartsWith(rule.Prefix, StringComparison.Ordinal)))
        {
            return "no such versions are kept. If the name is right, watches and reads of past revisions no longer show earlier values";
        }

        var word = ShellWords.Quote(named);
        return $"no rule covers {(isPrefix ? "this whole prefix" : "this key")}, so watches and reads of past revisions may still show "
            + $"earlier values. To hide them, run 'keva kv versions keep {word}', and then 'keva kv versions drop {word}'";
    }

    private static Argument<string> PrefixArgument() => new("prefix") { Description = "the beginning of the keys, such as settings/" };

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);

    private static string Versions(int count) => count == 1 ? "1 version" : Text($"{count} versions");

    private static string[] RowOf(KevaVersionRule rule) =>
    [
        Terminal.OneLine(rule.Prefix), Text($"{rule.Count}"), Text($"{rule.Versions}"), SizeText.Short(rule.UsedBytes),
        SizeText.Short(rule.MaxBytes),
    ];

    private static long? ParseSize(ArgumentResult result)
    {
        if (!ByteSizeFormat.TryParse(result.Tokens[0].Value, out var bytes, out _) || bytes is < 64 << 10 or > 64 << 20)
        {
            result.AddError($"--max-bytes is a size from 64KiB to 64MiB, not '{result.Tokens[0].Value}'");
        }

        return bytes;
    }
}
