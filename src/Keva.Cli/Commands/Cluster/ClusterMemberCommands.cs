using System.CommandLine;
using Keva.Api;
using Keva.Cli.Connection;
using Keva.Cli.Outputs;
using Keva.Cli.Printing;
using Keva.Client;

namespace Keva.Cli.Commands.Cluster;

/// <summary>
/// <c>keva cluster leave|remove|down|down-unreachable|transfer</c>: changes the members or the leader. If the remaining voters could not
/// tolerate a failure, the cluster refuses the change. The error message describes the voters before and after the change. <c>--yes</c>
/// overrides this check. But even with <c>--yes</c>, the cluster refuses a removal that would leave it without a working majority.
/// </summary>
internal static class ClusterMemberCommands
{
    private const string LeaveDescription = """
        Removes the node at --address from its cluster, and stops the node. The node's data stays on its disk. If the remaining cluster
        could not survive the failure of one voter, the command needs --yes. If the remaining voters would have no working majority, the
        command fails even with --yes. The command refuses several addresses.

        The node's replicas of spaces move to other nodes first, and the command waits for that. With --yes, only those replicas move
        without which a space would lose its majority.

        Example:
          keva cluster leave --address http://127.0.0.1:3802 --yes
        """;

    private const string RemoveDescription = """
        Removes a member from the cluster. If the member is still running, it stops. If the remaining cluster could not survive the failure
        of one voter, the command needs --yes. If the remaining voters would have no working majority, the command fails even with --yes.

        The node's replicas of spaces move to other nodes first, and the command waits for that. With --yes, only those replicas move
        without which a space would lose its majority.

        Example:
          keva cluster remove host3 --yes
        """;

    private const string DownDescription = """
        Removes a member that has failed. If the member still answers, the command refuses to remove it.

        The cluster then has one voter less. If only the node's disk is lost, replace the node instead: start it under the same name
        with an empty directory and --join.

        If a space could lose its majority for good, the command refuses, and names the space. Start the failed nodes with their
        directories instead. If their data is lost for good, add --force, and run 'keva space rebuild' afterwards.

        Example:
          keva cluster down host3
        """;

    private const string DownUnreachableDescription = """
        Removes all members that have failed.

        If a space could lose its majority for good, the command refuses, and names the space. Start the failed nodes with their
        directories instead. If their data is lost for good, add --force, and run 'keva space rebuild' afterwards.

        Example:
          keva cluster down-unreachable
        """;

    private const string TransferDescription = """
        Makes a member the leader. The default is the most up-to-date follower.

        Example:
          keva cluster transfer
          keva cluster transfer host2
        """;

    private static readonly TimeSpan TransferTimeout = TimeSpan.FromSeconds(10);

    public static IEnumerable<Command> Create()
    {
        yield return CreateLeave();
        yield return CreateRemove();
        yield return CreateDown();
        yield return CreateDownUnreachable();
        yield return CreateTransfer();
    }

    private static Command CreateLeave()
    {
        var yes = YesOption();
        var cancel = CancelOption();
        return CreateChange("leave", LeaveDescription, [yes, cancel], async (parsed, client, output, cancellation) =>
        {
            var who = await client.NameOfOnlyNodeAsync(cancellation);
            if (parsed.GetValue(cancel))
            {
                await client.PostAsync("leave", new MemberChangeRequest(Member: null, Cancel: true), cancellation);
                output.PrintDone("stays", $"{who} stays a member", who);
                return ExitCode.Ok;
            }

            await client.RemoveAsync("leave", new MemberChangeRequest(Member: null, Force: parsed.GetValue(yes)), cancellation);
            output.PrintDone("left", $"{who} has left the cluster and stops", who);
            return ExitCode.Ok;
        });
    }

    private static Command CreateRemove()
    {
        var member = MemberArgument();
        var yes = YesOption();
        var cancel = CancelOption();
        var drain = new Option<bool>("--drain") { Description = "only move the member's replicas away; then stop it, and use 'down'" };
        return CreateChange("remove", RemoveDescription, [member, yes, cancel, drain], async (parsed, client, output, cancellation) =>
        {
            var who = await client.NameOfAsync(parsed.GetValue(member)!, cancellation);
            if (parsed.GetValue(cancel))
            {
                await client.PostAsync("remove", new MemberChangeRequest(who, Cancel: true), cancellation);
                output.PrintDone("stays", $"{who} stays a member", who);
                return ExitCode.Ok;
            }

            var request = new MemberChangeRequest(who, Force: parsed.GetValue(yes), Drain: parsed.GetValue(drain));
            await client.RemoveAsync("remove", request, cancellation);
            if (request.Drain)
            {
                output.PrintDone("drained", $"no group needs {who}. Stop it now, and run: keva cluster down {who}", who);
                return ExitCode.Ok;
            }

            output.PrintDone("removed", $"{who} is no longer a member", who);
            return ExitCode.Ok;
        });
    }

    private static Command CreateDown()
    {
        var member = MemberArgument();
        var yes = YesOption();
        var force = ForceOption();
        return CreateChange("down", DownDescription, [member, yes, force], async (parsed, client, output, cancellation) =>
        {
            var who = await client.NameOfAsync(parsed.GetValue(member)!, cancellation);
            var affected = await client.DownAsync(who, parsed.GetValue(yes), parsed.GetValue(force), cancellation);
            PrintRemoved(output, $"{who} is no longer a member", [who], affected);
            return ExitCode.Ok;
        });
    }

    private static Command CreateDownUnreachable()
    {
        var yes = YesOption();
        var force = ForceOption();
        return CreateChange("down-unreachable", DownUnreachableDescription, [yes, force], async (parsed, client, output, cancellation) =>
        {
            var cluster = await client.GetAsync(cancellation);
            var removed = new List<string>();
            var affected = new SortedSet<string>(StringComparer.Ordinal);
            var exitCode = ExitCode.Ok;
            foreach (var who in cluster.Members.Where(member => member.Status == "failed").Select(member => member.Name))
            {
                try
                {
                    affected.UnionWith(await client.DownAsync(who, parsed.GetValue(yes), parsed.GetValue(force), cancellation));
                    removed.Add(who);
                }
                catch (KevaException refusal) when (refusal.Code == "quorum_at_risk")
                {
                    // A space needs this member, but perhaps no space needs the next one.
                    Terminal.Error(refusal.Message);
                    exitCode = RequestFailure.ExitCodeOf(refusal);
                }
            }

            if (removed.Count > 0 || exitCode == ExitCode.Ok)
            {
                var sentence = removed.Count == 0 ? "no member has failed" : $"no longer members: {string.Join(", ", removed)}";
                PrintRemoved(output, sentence, removed, affected);
            }

            return exitCode;
        });
    }

    private static void PrintRemoved(CommandOutput output, string sentence, List<string> members, IReadOnlyCollection<string> affected)
    {
        if (affected.Count == 0)
        {
            output.PrintDone("removed", sentence, members);
            return;
        }

        output.Print(
            new ForcedRemovalOutput("removed", members, affected),
            CliJson.Default.ForcedRemovalOutput,
            $"""
            {sentence}
            spaces at stake: {string.Join(", ", affected)}
            Make sure that the removed nodes are stopped, and keep their directories. Then run: keva space rebuild
            """);
    }

    private static Command CreateTransfer()
    {
        var member = new Argument<string?>("member") { Description = "the member's name", Arity = ArgumentArity.ZeroOrOne };
        member.CompletionSources.Add(MemberNames.Known);
        return CreateChange("transfer", TransferDescription, [member], async (parsed, client, output, cancellation) =>
        {
            var before = (await client.GetAsync(cancellation)).Leader;
            await client.PostAsync("transfer", new MemberChangeRequest(parsed.GetValue(member)), cancellation);
            var after = await AwaitLeaderAsync(client, before, parsed.GetValue(member), cancellation);
            if (after is null)
            {
                var leader = (await client.GetAsync(cancellation)).Leader ?? "nobody";
                Terminal.Error($"the transfer did not succeed within {TransferTimeout.TotalSeconds} s; {leader} leads");
                return ExitCode.Failure;
            }

            output.PrintDone("leader", $"{after} leads", after);
            return ExitCode.Ok;
        });
    }

    private static Command CreateChange(
        string name,
        string description,
        IEnumerable<Symbol> symbols,
        Func<ParseResult, ClusterClient, CommandOutput, CancellationToken, Task<int>> change)
    {
        var node = new NodeOptions { IsAboutOneNode = name is "leave" };
        var command = new Command(name, description);
        foreach (var symbol in symbols)
        {
            if (symbol is Argument argument)
            {
                command.Arguments.Add(argument);
            }
            else
            {
                command.Options.Add((Option)symbol);
            }
        }

        node.AddTo(command);
        command.SetAction((parsed, cancellation) => node.RunAsync(
            parsed, (connection, output) => change(parsed, new ClusterClient(connection), output, cancellation)));
        return command;
    }

    private static async Task<string?> AwaitLeaderAsync(
        ClusterClient client, string? before, string? wanted, CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(TransferTimeout);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        try
        {
            do
            {
                if ((await client.GetAsync(deadline.Token)).Leader is { } leader && (wanted is null ? leader != before : leader == wanted))
                {
                    return leader;
                }
            }
            while (await timer.WaitForNextTickAsync(deadline.Token));
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // The leadership has not moved in time.
        }

        return null;
    }

    private static Argument<string> MemberArgument()
    {
        var member = new Argument<string>("member") { Description = "the member's name, or one of its addresses as host:port" };
        member.CompletionSources.Add(MemberNames.Known);
        return member;
    }

    private static Option<bool> CancelOption() =>
        new("--cancel") { Description = "remove nobody, but let a member stay whose replicas have begun to move away" };

    private static Option<bool> ForceOption() =>
        new("--force") { Description = "remove a failed member even if a space loses its majority" };

    private static Option<bool> YesOption() =>
        new("--yes")
        {
            Description = "remove the member even if the cluster or a space could not survive a failure afterwards",
        };
}
