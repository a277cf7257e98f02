using System.CommandLine;
using System.Globalization;
using Keva.Api;
using Keva.Cli.Connection;
using Keva.Cli.Outputs;
using Keva.Cli.Printing;
using Keva.Client;
using Keva.Client.Json;

namespace Keva.Cli.Commands.Spreading;

/// <summary><c>keva spread</c> and <c>keva unspread</c>: move live keys onto all nodes, and back to the main group.</summary>
internal static class SpreadCommand
{
    private const int MaxParts = 64;

    private const string SpreadDescription = """
        Spreads keys evenly over all nodes, while applications keep running. The keys move into several Raft groups, called parts. Keys
        of sessions, prefix deletes, and transactions over several parts then get slower. So the command shows a plan, and asks before it
        changes anything. The plan keeps the prefixes on which the nodes have seen programs use these features.

        The cluster moves the keys by itself: Ctrl-C only stops the waiting. After you have added nodes, run the command again.

        Example:
          keva spread --dry-run
          keva spread user: --keep user:admin/ --dry-run
          keva spread order/ --together / --dry-run
          keva spread --status
        """;

    private const string UnspreadDescription = """
        Moves spread keys back to the main group, while applications keep running. The command also works while 'keva spread' is still
        moving the keys. It shows a plan, and asks before it changes anything.

        Example:
          keva unspread app/ --dry-run
          keva unspread --dry-run
        """;

    /// <summary>The node asks all members for their counts before it answers with a plan.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    public static Command Create()
    {
        var prefix = PrefixArgument("only keys with this prefix (default: all keys outside spaces)");
        var keep = new Option<string[]>("--keep")
        {
            HelpName = "prefix",
            Description = "leave the keys with this prefix in the main group; may be given several times",
        };
        var together = new Option<string?>("--together")
        {
            HelpName = "delimiter",
            Description = "keys that are equal up to the first such delimiter after the prefix stay in one part",
        };
        var parts = NumberOption(
            "--parts",
            "how many parts there are (default: the fewest that fill the nodes evenly)",
            "from 1 to 64",
            n => n is > 0 and <= MaxParts);
        var replicas = ReplicasOption("how many nodes hold each part; 5 replicas survive two failures (default: 3)");
        var force = new Option<bool>("--force") { Description = "also spread the prefixes that the plan would keep" };
        var status = new Option<bool>("--status") { Description = "change nothing; show where the keys are, and how far they have moved" };
        var yes = YesOption();
        var dryRun = DryRunOption();
        var node = new NodeOptions();
        var command = new Command("spread", SpreadDescription) { prefix, keep, together, parts, replicas, force, yes, dryRun, status };
        node.AddTo(command);
        command.Validators.Add(result =>
        {
            Option[] ofChange = [keep, together, parts, replicas, force, yes, dryRun];
            if (result.GetResult(status) is { Implicit: false }
                && (result.GetResult(prefix) is { Tokens.Count: > 0 } || ofChange.Any(one => result.GetResult(one) is { Implicit: false })))
            {
                result.AddError("--status changes nothing, so it takes no prefix and no option of a change");
            }
        });
        command.SetAction((parsed, cancellation) => node.RunAsync(parsed, async (connection, output) =>
        {
            if (parsed.GetValue(status))
            {
                var spread = await SpreadClient.GetAsync(connection.Requester, cancellation);
                output.Print(SpreadOutput.Of(spread), CliJson.Default.SpreadOutput, SpreadText.Format(spread));
                return ExitCode.Ok;
            }

            var request = new SpreadRequest
            {
                Prefix = parsed.GetValue(prefix) ?? "",
                Keep = parsed.GetValue(keep) ?? [],
                Force = parsed.GetValue(force),
                Together = parsed.GetValue(together),
                Parts = parsed.GetValue(parts),
                Replicas = parsed.GetValue(replicas),
            };
            var change = new LayoutChange(connection, output, request.Prefix, "spread")
            {
                Send = isDryRun => connection.AskAsync(
                    HttpMethod.Put,
                    SpreadClient.Path,
                    ApiJson.Default.SpreadPlanModel,
                    cancellation,
                    KevaJson.Write(request with { IsDryRun = isDryRun }, ApiJson.Default.SpreadRequest)),
                Describe = plan => SpreadPlanText.FormatSpread(plan, request.Prefix),
                Outcome = "the keys are spread",
                Spreads = true,
            };
            return await change.RunAsync(parsed.GetValue(dryRun), parsed.GetValue(yes), cancellation);
        }, Timeout));
        return command;
    }

    public static Command CreateUnspread()
    {
        var prefix = PrefixArgument("only keys with this prefix (default: all spread keys)");
        var yes = YesOption();
        var dryRun = DryRunOption();
        var node = new NodeOptions();
        var force = new Option<bool>("--force") { Description = "begin even if the estimate exceeds a node's limit" };
        var command = new Command("unspread", UnspreadDescription) { prefix, force, yes, dryRun };
        node.AddTo(command);
        command.SetAction((parsed, cancellation) => node.RunAsync(parsed, (connection, output) =>
        {
            var keys = parsed.GetValue(prefix) ?? "";
            var path = $"{SpreadClient.Path}?prefix={RequestText.EscapePart(keys)}{(parsed.GetValue(force) ? "&force=true" : "")}";
            var change = new LayoutChange(connection, output, keys, "unspread")
            {
                Send = isDryRun => connection.AskAsync(
                    HttpMethod.Delete, isDryRun ? path + "&dry-run=true" : path, ApiJson.Default.SpreadPlanModel, cancellation),
                Describe = plan => SpreadPlanText.FormatUnspread(plan, keys),
                Outcome = "the keys are back in the main group",
                Spreads = false,
            };
            return change.RunAsync(parsed.GetValue(dryRun), parsed.GetValue(yes), cancellation);
        }, Timeout));
        return command;
    }

    public static Option<int?> ReplicasOption(string description)
    {
        var option = NumberOption("--replicas", description, "of replicas, 3 or 5", number => number is 3 or 5);
        option.HelpName = "3|5";
        option.CompletionSources.Add("3", "5");
        return option;
    }

    private static Argument<string?> PrefixArgument(string description) =>
        new("prefix") { Description = description, Arity = ArgumentArity.ZeroOrOne };

    private static Option<bool> YesOption() => new("--yes") { Description = "carry out the plan without asking" };

    private static Option<bool> DryRunOption() => new("--dry-run") { Description = "change nothing; only show the plan" };

    private static Option<int?> NumberOption(string name, string description, string range, Func<int, bool> isValid) => new(name)
    {
        HelpName = "number",
        Description = description,
        CustomParser = result =>
        {
            var text = result.Tokens[0].Value;
            if (!int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) || !isValid(number))
            {
                result.AddError($"{name} is a number {range}, not '{text}'");
            }

            return number;
        },
    };
}
