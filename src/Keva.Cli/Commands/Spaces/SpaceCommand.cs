using System.CommandLine;
using System.Globalization;
using Keva.Api;
using Keva.Cli.Commands.Spreading;
using Keva.Cli.Connection;
using Keva.Cli.Outputs;
using Keva.Cli.Printing;
using Keva.Client;
using Keva.Client.Operations;
using Keva.Node.Base.Text;
using Spectre.Console;

namespace Keva.Cli.Commands.Spaces;

/// <summary><c>keva space</c>: shows and changes spaces, the parts of the key tree that have a Raft group of their own.</summary>
internal static class SpaceCommand
{
    private const string CreateDescription = """
        Gives all keys with the given prefix a Raft group of their own, on three nodes. Such a prefix is called a space. A space survives
        the failure of one node.

        If keys with the prefix already exist, add --move-keys. The cluster then moves these keys into the space while applications keep
        running, and the command waits until all keys have moved.

        Example:
          keva space create cache/
        """;

    private const string ListDescription = """
        Lists the spaces with their members and their health.

        Example:
          keva space list
        """;

    private const string ShowDescription = """
        Shows the members, the leader and the size of a space, and whether a replica is moving.

        Example:
          keva space show cache/
        """;

    private const string MoveDescription = """
        Moves a replica of a space to another node, and waits until the move is complete. The space keeps serving, but a request through
        the old node may time out. The cluster moves replicas automatically when nodes join or leave, so use this command only to take load
        off a node. With --cancel, the command undoes the move that is under way.

        Example:
          keva space move cache/ --from host1 --to host4
        """;

    private const string DeleteDescription = """
        Deletes a space. If the space has keys, the command needs --yes, and deletes the keys too.

        If most nodes of the space are lost for good, add --force. The command then also deletes the surviving replicas. To keep their keys,
        use 'keva space rebuild' instead.

        Example:
          keva space delete cache/ --yes
        """;

    public static Command Create()
    {
        var command = new Command("space", "Manages spaces: key prefixes that have a Raft group of their own.");
        command.Subcommands.Add(CreateCreate());
        command.Subcommands.Add(CreateList());
        command.Subcommands.Add(CreateShow());
        command.Subcommands.Add(CreateMove());
        command.Subcommands.Add(SpaceRebuildCommand.Create());
        command.Subcommands.Add(CreateDelete());
        return command;
    }

    private static Command CreateCreate()
    {
        var force = new Option<bool>("--force")
        {
            Description = "create the space even if that takes keys from etcd's clients",
        };
        var moveKeys = new Option<bool>("--move-keys") { Description = "move the existing keys with this prefix into the space" };
        var replicas = SpreadCommand.ReplicasOption("how many nodes hold the space; 5 replicas survive two failures (default: 3)");
        return Define("create", CreateDescription, [moveKeys, replicas, force], async (parsed, prefix, connection, output, cancellation) =>
        {
            var movesKeys = parsed.GetValue(moveKeys);
            if (movesKeys)
            {
                await connection.CheckAsync(cancellation);
            }

            var space = await new SpaceClient(connection)
                .CreateAsync(prefix, movesKeys, parsed.GetValue(replicas), parsed.GetValue(force), cancellation);
            if (movesKeys)
            {
                // The node has answered with the space, so that node already knows the move.
                if (await new SpreadClient(connection).AwaitMoveAsync(fromLayout: 1, cancellation) is not ExitCode.Ok and var exitCode)
                {
                    return exitCode;
                }

                await new SpaceClient(connection).AwaitCatchUpAsync(name => name == prefix, cancellation);

                // The first answer has the size of the empty space, and its node may have failed since.
                await using var cluster = new KevaClient(connection.ForCluster(TimeSpan.FromSeconds(30)));
                space = await cluster.Operations.GetSpaceAsync(prefix, cancellation) ?? space;
            }
            else
            {
                SpaceClient.WarnOfProblems(space);
            }

            output.Print(space, CliJson.Default.KevaSpace, $"{space.Prefix} is a space on {string.Join(", ", space.Members)}");
            return ExitCode.Ok;
        });
    }

    private static Command CreateList()
    {
        var node = new NodeOptions();
        var command = new Command("list", ListDescription);
        node.AddTo(command);
        command.SetAction((parsed, cancellation) => node.RunAsync(parsed, async (connection, output) =>
        {
            var spaces = await connection.Keys.Operations.GetSpacesAsync(cancellation);
            output.Print(
                new SpacesOutput(spaces),
                CliJson.Default.SpacesOutput,
                () => string.Join('\n', spaces.Select(space => $"{space.Prefix}  {string.Join(' ', MembersOf(space))}")),
                () => TableOf(spaces));
            return ExitCode.Ok;
        }));
        return command;
    }

    private static Command CreateShow() => Define("show", ShowDescription, [], async (parsed, prefix, connection, output, cancellation) =>
    {
        if (await FindAsync(connection, prefix, cancellation) is not { } space)
        {
            return FailNotFound(prefix);
        }

        output.Print(
            space,
            CliJson.Default.KevaSpace,
            () => string.Join('\n', LinesOf(space).Select(line => $"{line.Name}: {line.Value}")),
            () => TableOf([space]));
        return ExitCode.Ok;
    });

    private static Command CreateMove()
    {
        var from = new Option<string?>("--from") { Description = "the node that gives up its replica" };
        var to = new Option<string?>("--to") { Description = "the node that gets the replica" };
        var cancel = new Option<bool>("--cancel") { Description = "undo the move that is under way" };
        from.CompletionSources.Add(MemberNames.Known);
        to.CompletionSources.Add(MemberNames.Known);
        var move = Define("move", MoveDescription, [from, to, cancel], async (parsed, prefix, connection, output, cancellation) =>
        {
            var spaces = new SpaceClient(connection);
            var target = parsed.GetValue(to);
            var begun = target is null
                ? await spaces.CancelMoveAsync(prefix, cancellation)
                : await connection.Keys.Operations.MoveSpaceAsync(prefix, parsed.GetValue(from)!, target, cancellation);
            if (begun is null)
            {
                return FailNotFound(prefix);
            }

            if (await spaces.AwaitAsync(prefix, now => now.MovingTo is null, "moving", cancellation) is not { } space)
            {
                return Fail($"somebody has deleted the space '{prefix}' meanwhile", ExitCode.NotFound);
            }

            if (target is not null && !space.Members.Contains(target, StringComparer.Ordinal))
            {
                return Fail($"the move was undone, perhaps because {target} has failed; {prefix} is on {string.Join(", ", space.Members)}");
            }

            await spaces.AwaitCatchUpAsync(name => name == prefix, cancellation);
            output.Print(space, CliJson.Default.KevaSpace, $"{space.Prefix} is on {string.Join(", ", space.Members)}");
            return ExitCode.Ok;
        });
        move.Validators.Add(result =>
        {
            var given = new[] { from, to }.Count(option => result.GetResult(option) is not null);
            if (given != (result.GetResult(cancel) is { Implicit: false } ? 0 : 2))
            {
                result.AddError("give both --from and --to, or only --cancel");
            }
        });
        return move;
    }

    private static Command CreateDelete()
    {
        var yes = new Option<bool>("--yes") { Description = "delete the space even if it has keys" };
        var force = new Option<bool>("--force")
        {
            Description = "delete the space even if it is unavailable because most of its nodes are lost for good",
        };
        return Define("delete", DeleteDescription, [yes, force], async (parsed, prefix, connection, output, cancellation) =>
        {
            var isForced = parsed.GetValue(force);

            // The node itself refuses to delete a part with keys, and says what to do instead.
            if (!parsed.GetValue(yes) && !SpreadModel.IsPart(prefix) && await FindAsync(connection, prefix, cancellation) is { } space
                && (isForced ? "may have keys" : await DescribeKeysAsync(connection, space, cancellation)) is { } keys)
            {
                return Fail($"'{prefix}' {keys}, which would be deleted with it; nothing was done. To delete the space anyway, add --yes");
            }

            if (!await connection.Keys.Operations.DeleteSpaceAsync(prefix, isForced, cancellation))
            {
                return FailNotFound(prefix);
            }

            output.PrintDone("deleted", $"{prefix} is no longer a space");
            return ExitCode.Ok;
        });
    }

    /// <summary>Returns null only if a linearizable read finds no key, because the count of a replica may be out of date.</summary>
    private static async Task<string?> DescribeKeysAsync(NodeConnection connection, KevaSpace space, CancellationToken cancellation)
    {
        if (space.Keys is > 0 and var count)
        {
            return $"has {CountText.Grouped(count, "key")}";
        }

        try
        {
            var page = await connection.Keys.ListPageAsync(new KevaRange { Prefix = space.Prefix }, cancellation);
            var keys = CountText.Grouped(page.Keys.Count, "key");
            return page.Keys.Count == 0 ? null : $"has {(page.Next is null ? "" : "more than ")}{keys}";
        }
        catch (KevaException)
        {
            return "may have keys";
        }
    }

    private static Command Define(
        string name,
        string description,
        IEnumerable<Option> options,
        Func<ParseResult, string, NodeConnection, CommandOutput, CancellationToken, Task<int>> run)
    {
        var prefix = new Argument<string>("prefix")
        {
            Description = name is "show" or "move"
                ? "the space's key prefix, such as cache/, or the name of a part, such as part:7"
                : "the space's key prefix; it must end with a slash",
        };
        var node = new NodeOptions();
        var command = new Command(name, description) { prefix };
        foreach (var option in options)
        {
            command.Add(option);
        }

        node.AddTo(command);
        command.SetAction((parsed, cancellation) =>
            node.RunAsync(parsed, (connection, output) => run(parsed, parsed.GetValue(prefix)!, connection, output, cancellation)));
        return command;
    }

    private static int Fail(string sentence, int code = ExitCode.Failure)
    {
        Terminal.Error(sentence);
        return code;
    }

    private static int FailNotFound(string prefix) => Fail($"there is no space '{prefix}'", ExitCode.NotFound);

    /// <summary>The space with this prefix; null if there is none.</summary>
    internal static Task<KevaSpace?> FindAsync(NodeConnection connection, string prefix, CancellationToken cancellation) =>
        connection.Keys.Operations.GetSpaceAsync(prefix, cancellation);

    private static IEnumerable<string> MembersOf(KevaSpace space) =>
        space.Members.Select(member => space.Removed.Contains(member, StringComparer.Ordinal) ? $"{member}(removed)" : member);

    private static IEnumerable<(string Name, string Value)> LinesOf(KevaSpace space)
    {
        yield return ("prefix", space.Prefix);
        yield return ("members", string.Join(", ", MembersOf(space)));
        yield return ("leader", space.Leader ?? "nobody");
        yield return (
            "holds",
            space.Keys is { } keys ? $"{CountText.Grouped(keys, "key")}, {CountText.Grouped(space.Bytes ?? 0, "byte")}" : "not known");
        yield return ("health", space.Health.Sentence);
        foreach (var problem in space.Health.Problems)
        {
            yield return ("problem", problem);
        }

        if (space.MovingTo is { } next)
        {
            yield return ("moving to", string.Join(", ", next));
        }

        if (space.IsEnding)
        {
            yield return ("state", "being deleted");
        }
    }

    private static Table TableOf(IEnumerable<KevaSpace> spaces)
    {
        var table = TerminalTable.Create("prefix", "members", "leader", "keys", "bytes", "health");

        // If no column may wrap, a narrow terminal gets a table without the short columns.
        table.Columns[1].NoWrap = table.Columns[^1].NoWrap = false;
        foreach (var space in spaces)
        {
            var members = string.Join(", ", MembersOf(space)) + (space.MovingTo is { } next ? $" → {string.Join(", ", next)}" : "");
            table.AddRow(
                new Text(space.Prefix),
                new Text(members),
                new Text(space.Leader ?? ""),
                new Text(space.Keys?.ToString(CultureInfo.InvariantCulture) ?? ""),
                new Text(space.Bytes?.ToString(CultureInfo.InvariantCulture) ?? ""),
                new Text(space.IsEnding ? "being deleted" : space.Health.Sentence));
        }

        return table;
    }
}
