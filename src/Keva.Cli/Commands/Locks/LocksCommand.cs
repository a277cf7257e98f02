using System.CommandLine;
using System.Globalization;
using Keva.Api;
using Keva.Cli.Connection;
using Keva.Cli.Printing;
using Spectre.Console;

namespace Keva.Cli.Commands.Locks;

/// <summary><c>keva locks</c>: lists the locks, and revokes a holder.</summary>
internal static class LocksCommand
{
    private const string Description = """
        Lists the locks with their holders, fences and waiters. Elections and semaphores are locks, too.

        Example:
          keva locks
          keva locks --prefix shop/
        """;

    private const string RevokeDescription = """
        Revokes the holder of a lock. Its session gets no further renewal. The lock passes on when that session ends.

        Example:
          keva locks revoke nightly-report --fence 17
        """;

    public static Command Create()
    {
        var prefix = new Option<string?>("--prefix") { HelpName = "text", Description = "list only names that begin with this text" };
        var node = new NodeOptions();
        var command = new Command("locks", Description) { prefix, CreateRevoke(node) };
        node.AddTo(command);
        command.SetAction((parsed, cancellation) => node.RunAsync(parsed, async (connection, output) =>
        {
            var locks = await ListAsync(connection, parsed.GetValue(prefix) ?? "", cancellation);
            output.Print(
                new LocksModel(locks),
                CliJson.Default.LocksModel,
                () => string.Join('\n', locks.Select(held => string.Join('\t', CellsOf(held)))),
                () => locks is [] ? new Text("no lock is held\n") : TableOf(locks));
            return ExitCode.Ok;
        }));
        return command;
    }

    /// <param name="node">The options of <c>keva locks</c>, so that an address also counts if it precedes <c>revoke</c>.</param>
    private static Command CreateRevoke(NodeOptions node)
    {
        var name = new Argument<string>("name") { Description = "the name of the lock" };
        var fence = new Option<long>("--fence")
        {
            HelpName = "number",
            Description = "the holder's fence from 'keva locks', so that no later holder is revoked",
            Required = true,
        };
        var command = new Command("revoke", RevokeDescription) { name, fence };
        node.AddTo(command);
        command.SetAction((parsed, cancellation) => node.RunAsync(parsed, async (connection, output) =>
        {
            var wanted = parsed.GetValue(name)!;
            var path = string.Create(
                CultureInfo.InvariantCulture, $"/v1/locks/{Uri.EscapeDataString(wanted)}?fence={parsed.GetValue(fence)}");
            await connection.SendAsync(HttpMethod.Delete, path, cancellation);
            output.PrintDone("revoked", $"revoked: {Terminal.OneLine(wanted)} passes on when its holder's session ends", wanted);
            return ExitCode.Ok;
        }));
        return command;
    }

    private static async Task<LockModel[]> ListAsync(NodeConnection connection, string prefix, CancellationToken cancellation)
    {
        var locks = new List<LockModel>();
        for (var after = ""; after is not null;)
        {
            var path = $"/v1/locks?prefix={Uri.EscapeDataString(prefix)}&after={Uri.EscapeDataString(after)}";
            var page = await connection.GetAsync(path, ApiJson.Default.LocksModel, cancellation);
            locks.AddRange(page.Locks);
            after = page.Next;
        }

        return [.. locks.OrderBy(held => held.Name, StringComparer.Ordinal)];
    }

    private static Table TableOf(LockModel[] locks)
    {
        var table = TerminalTable.Create("lock", "holder", "fence", "waiting", "next");
        foreach (var held in locks)
        {
            table.AddRow(CellsOf(held).Select(cell => new Text(cell)));
        }

        return table;
    }

    private static string[] CellsOf(LockModel held) =>
    [
        Terminal.OneLine(held.Name),
        NameOf(held.Holder),
        held.Holder.Fence.ToString(CultureInfo.InvariantCulture),
        held.Waiting.ToString(CultureInfo.InvariantCulture),
        string.Join(", ", held.Waiters.Select(NameOf)),
    ];

    private static string NameOf(LockClaimModel claim) => Terminal.OneLine(claim.Name ?? "unnamed") + (claim.Revoked ? " (revoked)" : "");
}
