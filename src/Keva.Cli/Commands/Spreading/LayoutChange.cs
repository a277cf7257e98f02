using Keva.Api;
using Keva.Cli.Commands.Spaces;
using Keva.Cli.Connection;
using Keva.Cli.Printing;

namespace Keva.Cli.Commands.Spreading;

/// <summary>Shows the plan of a change of the layout, asks the user, begins the change, and waits until the keys have moved.</summary>
/// <param name="connection">The cluster.</param>
/// <param name="output">The format of the result.</param>
/// <param name="prefix">The prefix of the keys.</param>
/// <param name="verb">The name of the command.</param>
internal sealed class LayoutChange(NodeConnection connection, CommandOutput output, string prefix, string verb)
{
    /// <summary>Sends the request. The argument says whether the request is a dry run.</summary>
    public required Func<bool, Task<SpreadPlanModel>> Send { private get; init; }

    public required Func<SpreadPlanModel, string> Describe { private get; init; }

    /// <summary>What is true when the keys have moved.</summary>
    public required string Outcome { private get; init; }

    /// <summary>Whether the keys are wanted in the parts.</summary>
    public required bool Spreads { private get; init; }

    public async Task<int> RunAsync(bool isDryRun, bool isConfirmed, CancellationToken cancellation)
    {
        await connection.CheckAsync(cancellation);
        var plan = await Send(true);
        if (Spreads && !plan.SpansGroups)
        {
            Terminal.Error("the cluster's command version is too low for this command. First run 'keva cluster upgrade'");
            return ExitCode.Failure;
        }

        if (!plan.Changes && FindBlocker(plan) is { } blocker)
        {
            output.Print(plan, CliJson.Default.SpreadPlanModel, SpreadPlanText.KeptOf(plan));
            var way = blocker.Reason == "versions" ? "drop their rule" : "spread the keys anyway with --force";
            Terminal.Error($"nothing can move, because {SpreadPlanText.ReasonOf(blocker)}. Name another prefix, or {way}");
            return ExitCode.Failure;
        }

        Print(plan.Changes ? Describe(plan) + "\n" : "the layout is already as asked");
        if (isDryRun)
        {
            output.Print(plan, CliJson.Default.SpreadPlanModel, "nothing was changed");
            return ExitCode.Ok;
        }

        if (plan.Changes && !isConfirmed && (output.IsJson || !Confirm()))
        {
            PrintJson(plan);
            Terminal.Error("nothing was changed. To carry out this plan, give the same command with --yes");
            return ExitCode.Usage;
        }

        // The dry run has brought the node's layout up to date.
        var layout = (await SpreadClient.GetAsync(connection.Requester, cancellation)).Layout;
        if (plan.Changes)
        {
            // The nodes have gone on counting while the user read the plan.
            var begun = await Send(false);
            if (!begun.Kept.Select(kept => kept.Prefix).SequenceEqual(plan.Kept.Select(kept => kept.Prefix), StringComparer.Ordinal))
            {
                Print($"The plan has changed meanwhile. {SpreadPlanText.KeptOf(begun)}");
            }

            Print("the move has begun; Ctrl-C only stops the waiting");
            plan = begun;
        }

        // Even without a change, an earlier command may have left a move in progress.
        var client = new SpreadClient(connection);
        var exitCode = await client.AwaitMoveAsync(plan.Changes ? layout + 1 : layout, cancellation);
        if (exitCode == ExitCode.Ok && plan.Changes)
        {
            exitCode = await ReportOutcomeAsync(client, plan, cancellation);
        }

        PrintJson(plan with { DryRun = false });
        return exitCode;
    }

    /// <summary>Says "done" only if the cluster is now as the plan has promised.</summary>
    private async Task<int> ReportOutcomeAsync(SpreadClient client, SpreadPlanModel plan, CancellationToken cancellation)
    {
        var isKept = plan.Kept.Any(kept => kept.Prefix == prefix);
        if (!isKept && (client.Settled!.RuleOf(prefix)?.Home == SpreadRuleModel.InParts) != Spreads)
        {
            Terminal.Error("another command has called this move off; 'keva spread --status' shows where the keys are");
            return ExitCode.Failure;
        }

        var replicas = (2 * plan.FailuresSurvivedAfter) + 1;
        if (Spreads && plan.FailuresSurvivedAfter > plan.FailuresSurvivedBefore && !await client.AwaitReplicasAsync(replicas, cancellation))
        {
            Terminal.Error($"{Outcome}, but not all parts have {SpreadText.Count(replicas, "replica")}; 'keva cluster status' says why");
            return ExitCode.Failure;
        }

        await new SpaceClient(connection).AwaitCatchUpAsync(name => Spreads && SpreadModel.IsPart(name), cancellation);
        Print($"done: {Outcome}");
        return ExitCode.Ok;
    }

    /// <summary>The use by a program that keeps all keys with the prefix from moving; null if there is none.</summary>
    private KeptPrefixModel? FindBlocker(SpreadPlanModel plan) =>
        plan.Kept.FirstOrDefault(kept => kept.Reason != "asked" && prefix.StartsWith(kept.Prefix, StringComparison.Ordinal));

    private bool Confirm()
    {
        if (Console.IsInputRedirected || Console.IsErrorRedirected)
        {
            return false;
        }

        Console.Error.Write($"To {verb} the keys now, type yes: ");
        return Console.ReadLine()?.Trim() is "yes";
    }

    private void Print(string text)
    {
        if (!output.IsJson)
        {
            Terminal.Line(text);
        }
    }

    private void PrintJson(SpreadPlanModel plan)
    {
        if (output.IsJson)
        {
            output.Print(plan, CliJson.Default.SpreadPlanModel, "");
        }
    }
}
