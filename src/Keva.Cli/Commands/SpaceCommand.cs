using System.CommandLine;
using System.Globalization;
using Keva.Client.Operations;
using Spectre.Console;

namespace Keva.Cli.Commands;

/// <summary><c>keva space</c>: shows and changes spaces, the parts of the key tree that have a Raft group of their own.</summary>
internal static class SpaceCommand
{
    private const string CreateDescription = """
        Gives all keys with the given prefix a Raft group of their own, on three nodes. Such a prefix is called a space. A space survives
        the failure of one node. The command fails if a key with the prefix already exists. Once the cluster has a space, its nodes cannot
        be downgraded to an older release.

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
        off a node.

        Example:
          keva space move cache/ --from host1 --to host4
        """;

    private const string DeleteDescription = """
        Deletes a space. If the space has keys, the command needs --yes, and deletes the keys too.

        If most nodes of the space are lost for good, add --force. The command then also deletes the surviving replicas. To save the keys in
        these replicas, first stop a node that has one, and back it up: keva backup FILE --working-directory DIRECTORY

        Example:
          keva space delete cache/ --yes
        """;

    private static readonly TimeSpan BetweenLooks = TimeSpan.FromMilliseconds(250);

    public static Command Create()
    {
        var command = new Command("space", "Manages spaces: key prefixes that have a Raft group of their own.");
        command.Subcommands.Add(CreateCreate());
        command.Subcommands.Add(CreateList());
        command.Subcommands.Add(CreateShow());
        command.Subcommands.Add(CreateMove());
        command.Subcommands.Add(CreateDelete());
        return command;
    }

    private static Command CreateCreate() =>
        OfOne("create", CreateDescription, [], async (parsed, prefix, connection, output, cancellation) =>
        {
            var space = await connection.Keys.Operations.CreateSpaceAsync(prefix, cancellation);
            output.Show(space, $"{space.Prefix} is a space on {string.Join(", ", space.Members)}");
            return ExitCode.Ok;
        });

    private static Command CreateList()
    {
        var node = new NodeOptions();
        var command = new Command("list", ListDescription);
        node.AddTo(command);
        command.SetAction((parsed, cancellation) => node.RunAsync(parsed, async (connection, output) =>
        {
            var spaces = await connection.Keys.Operations.GetSpacesAsync(cancellation);
            output.Show(
                new { spaces },
                () => string.Join('\n', spaces.Select(space => $"{space.Prefix}  {string.Join(' ', space.Members)}")),
                () => TableOf(spaces));
            return ExitCode.Ok;
        }));
        return command;
    }

    private static Command CreateShow() => OfOne("show", ShowDescription, [], async (parsed, prefix, connection, output, cancellation) =>
    {
        if (await FindAsync(connection, prefix, cancellation) is not { } space)
        {
            return FailWithout(prefix);
        }

        output.Show(space, () => string.Join('\n', LinesOf(space).Select(line => $"{line.Name}: {line.Value}")), () => TableOf([space]));
        return ExitCode.Ok;
    });

    private static Command CreateMove()
    {
        var from = new Option<string>("--from") { Description = "the node that gives up its replica", Required = true };
        var to = new Option<string>("--to") { Description = "the node that gets the replica", Required = true };
        from.CompletionSources.Add(MemberNames.Known);
        to.CompletionSources.Add(MemberNames.Known);
        return OfOne("move", MoveDescription, [from, to], async (parsed, prefix, connection, output, cancellation) =>
        {
            var space = await connection.Keys.Operations.MoveSpaceAsync(prefix, parsed.GetValue(from)!, parsed.GetValue(to)!, cancellation);
            if (space is null)
            {
                return FailWithout(prefix);
            }

            while (space is { MovingTo: not null })
            {
                await Task.Delay(BetweenLooks, cancellation);
                space = await FindAsync(connection, prefix, cancellation);
            }

            if (space is null)
            {
                return Fail($"somebody has deleted the space '{prefix}' meanwhile", ExitCode.NotFound);
            }

            output.Show(space, $"{space.Prefix} is on {string.Join(", ", space.Members)}");
            return ExitCode.Ok;
        });
    }

    private static Command CreateDelete()
    {
        var yes = new Option<bool>("--yes") { Description = "delete the space even if it has keys" };
        var force = new Option<bool>("--force")
        {
            Description = "delete the space even if it is unavailable because most of its nodes are lost for good",
        };
        return OfOne("delete", DeleteDescription, [yes, force], async (parsed, prefix, connection, output, cancellation) =>
        {
            // Without a leader, a replica does not know whether its last entries are committed, and may wrongly report no keys. So --force
            // always needs --yes, whatever the key count is.
            var isForced = parsed.GetValue(force);
            if (!parsed.GetValue(yes) && await FindAsync(connection, prefix, cancellation) is { } space && (isForced || space.Keys != 0))
            {
                var keys = space.Keys is { } count && !isForced
                    ? string.Create(CultureInfo.InvariantCulture, $"has {count:n0} {(count == 1 ? "key" : "keys")}")
                    : "may have keys";
                return Fail($"'{prefix}' {keys}, which would be deleted with it; nothing was done. To delete the space anyway, add --yes");
            }

            if (!await connection.Keys.Operations.DeleteSpaceAsync(prefix, isForced, cancellation))
            {
                return FailWithout(prefix);
            }

            output.Done("deleted", $"{prefix} is no longer a space");
            return ExitCode.Ok;
        });
    }

    private static Command OfOne(
        string name,
        string description,
        IEnumerable<Option> options,
        Func<ParseResult, string, NodeConnection, CommandOutput, CancellationToken, Task<int>> run)
    {
        var prefix = new Argument<string>("prefix") { Description = "the space's key prefix; it must end with a slash" };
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

    private static int FailWithout(string prefix) => Fail($"there is no space '{prefix}'", ExitCode.NotFound);

    /// <summary>The space with this prefix; null if there is none.</summary>
    internal static Task<KevaSpace?> FindAsync(NodeConnection connection, string prefix, CancellationToken cancellation) =>
        connection.Keys.Operations.GetSpaceAsync(prefix, cancellation);

    private static IEnumerable<(string Name, string Value)> LinesOf(KevaSpace space)
    {
        yield return ("prefix", space.Prefix);
        yield return ("members", string.Join(", ", space.Members));
        yield return ("leader", space.Leader ?? "nobody");
        yield return ("holds", space.Keys is null ? "not known: no member answers" : $"{space.Keys:n0} keys, {space.Bytes:n0} bytes");
        yield return ("health", space.Health.Sentence);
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
        foreach (var space in spaces)
        {
            var members = string.Join(", ", space.Members) + (space.MovingTo is { } next ? $" → {string.Join(", ", next)}" : "");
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
