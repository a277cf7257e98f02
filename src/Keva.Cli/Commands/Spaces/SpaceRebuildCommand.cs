using System.CommandLine;
using System.Globalization;
using Keva.Api;
using Keva.Cli.Commands.Repairs;
using Keva.Cli.Connection;
using Keva.Cli.Outputs;
using Keva.Cli.Printing;
using Keva.Client;
using Keva.Node.Base.Text;
using Keva.Node.Recovery.Repairs;

namespace Keva.Cli.Commands.Spaces;

/// <summary><c>keva space rebuild</c>: makes a space that has lost its majority serve again, from its best surviving replica.</summary>
internal static class SpaceRebuildCommand
{
    private const string Description = """
        Rebuilds a space that has lost its majority for good, from its best surviving replica. Without a prefix, rebuilds all such spaces.
        First remove the lost nodes with 'keva cluster down-unreachable --force', and make sure that they are stopped. The command shows the
        surviving replicas and what may be lost, and asks before it changes anything. Parts of the spread keys are rebuilt like spaces.

        Example:
          keva space rebuild
          keva space rebuild --yes
        """;

    public static Command Create()
    {
        var prefix = new Argument<string?>("prefix")
        {
            Description = "the space's key prefix, or a part such as part:7 (default: all spaces that have lost their majority for good)",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var yes = new Option<bool>("--yes") { Description = "confirm that the removed nodes are stopped, and rebuild without asking" };
        var empty = new Option<bool>("--empty") { Description = "give up the keys of the named part that no surviving replica has" };
        var node = new NodeOptions();
        var command = new Command("rebuild", Description) { prefix, yes, empty };
        command.Validators.Add(parsed =>
        {
            if (parsed.GetValue(empty) && parsed.GetValue(prefix) is null)
            {
                parsed.AddError("--empty gives up keys, so name the part, such as part:3");
            }
        });
        node.AddTo(command);
        command.SetAction((parsed, cancellation) => node.RunAsync(
            parsed,
            (connection, output) =>
                RunAsync(connection, parsed.GetValue(prefix), parsed.GetValue(yes), parsed.GetValue(empty), output, cancellation)));
        return command;
    }

    private static async Task<int> RunAsync(
        NodeConnection connection, string? prefix, bool isConfirmed, bool mayBeEmpty, CommandOutput output, CancellationToken cancellation)
    {
        var client = new SpaceClient(connection);
        var stopped = prefix is not null ? [prefix] : await client.FindStoppedAsync(cancellation);
        var (plans, exitCode) = await AskEachAsync(
            stopped, async group => await client.RebuildAsync(group, nodesAreStopped: false, mayBeEmpty, cancellation));
        if (plans.Count > 0 && !output.IsJson)
        {
            Terminal.Line(Describe(plans));
        }

        if (plans.Count > 0 && !isConfirmed && (output.IsJson || !Confirm(plans)))
        {
            PrintJson(output, plans);
            Terminal.Error("nothing was changed. If the removed nodes are stopped, give the same command with --yes");
            return ExitCode.Usage;
        }

        using var executor = OperatorMachine.CreateExecutor();
        var cluster = new RemoteRepairCluster(connection);
        var (begun, laterCode) = await AskEachAsync(
            plans.Select(plan => plan.Prefix),
            group => executor.TakeAsync(new RepairStep.Rebuild(group, mayBeEmpty), cluster, cancellation));
        foreach (var plan in begun)
        {
            var space = await client.AwaitServiceAsync(plan.Prefix, cancellation);
            if (!output.IsJson)
            {
                var source = plan.From is null ? "without keys" : $"from {plan.From}";
                var outcome = space is null ? "was deleted meanwhile" : $"serves again, {source}";
                Terminal.Line($"{plan.Prefix} {outcome}{KeysOf(plan)}");
            }
        }

        PrintJson(output, begun);
        if (stopped.Length == 0 && !output.IsJson)
        {
            Terminal.Line("no space needs a rebuild");
        }

        return exitCode == ExitCode.Ok ? laterCode : exitCode;
    }

    /// <summary>A space that cannot be rebuilt does not keep the other spaces from being rebuilt.</summary>
    private static async Task<(List<RebuildModel> Answers, int ExitCode)> AskEachAsync(
        IEnumerable<string> prefixes, Func<string, Task<RebuildModel?>> ask)
    {
        var answers = new List<RebuildModel>();
        var exitCode = ExitCode.Ok;
        foreach (var prefix in prefixes)
        {
            try
            {
                answers.Add((await ask(prefix))!);
            }
            catch (KevaException refusal) when (refusal.Code is not (KevaException.NoAnswer or "unauthenticated" or "no_leader"))
            {
                Terminal.Error($"{Terminal.OneLine(prefix)}: {refusal.Message}");
                exitCode = RequestFailure.ExitCodeOf(refusal);
            }
        }

        return (answers, exitCode);
    }

    private static void PrintJson(CommandOutput output, List<RebuildModel> spaces)
    {
        if (output.IsJson)
        {
            output.Print(new RebuildOutput(spaces), CliJson.Default.RebuildOutput, "");
        }
    }

    private static string Describe(List<RebuildModel> plans) => string.Join('\n', [
        .. plans.SelectMany(plan => plan.Replicas.Select(Describe)
            .Prepend($"{plan.Prefix}{KeysOf(plan)} has lost {string.Join(", ", plan.Removed)}. "
                + (plan.From is null ? "No replica is left." : "These replicas are left, the best one first:"))),
        plans.Exists(plan => plan.From is null) ? "If you rebuild it empty:" : "If you rebuild from the best replica:",
        .. plans.SelectMany(plan => plan.MayBeLost).Distinct(StringComparer.Ordinal).Select(risk => $"- {risk}"),
    ]);

    private static string Describe(SurvivorModel replica) =>
        string.Create(CultureInfo.InvariantCulture, $"    {replica.Node}: last term {replica.LastTerm}, last index {replica.LastIndex}")
        + (replica.Keys is { } keys ? $", {CountText.Of(keys, "key")}" : "")
        + (replica.NewestAt is { } time ? $", at least {ReplicaText.AgeOf(time)} old" : "");

    private static string KeysOf(RebuildModel plan) =>
        SpreadModel.IsPart(plan.Prefix) ? $" ({ReplicaText.KeysUnder(plan.Prefixes)})" : "";

    private static bool Confirm(List<RebuildModel> plans)
    {
        if (Console.IsInputRedirected || Console.IsErrorRedirected)
        {
            return false;
        }

        var removed = plans.SelectMany(plan => plan.Removed).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal);
        Console.Error.Write($"These nodes must be stopped: {Terminal.OneLine(string.Join(", ", removed))}. To rebuild now, type yes: ");
        return Console.ReadLine()?.Trim() is "yes";
    }
}
