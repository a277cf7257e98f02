using System.CommandLine;
using System.Globalization;
using Keva.Cli.Connection;
using Keva.Cli.Outputs;
using Keva.Cli.Printing;
using Keva.Client.Requests;

namespace Keva.Cli.Commands.Keys;

/// <summary><c>keva kv revert</c>: returns a key to one of its versions.</summary>
internal static class KvRevertCommand
{
    private const string Description = """
        Returns a key to its last value that differs from the present one. Deletions in between are skipped, and a deleted key comes
        back. This is an ordinary write, which makes a new version. If the key was created with its present value, and has no other
        value, the revert deletes the key; in a terminal, it asks first. Exits with 4 if the version is not kept, and with 5 if somebody
        else has changed the key meanwhile.
        An existing key keeps its expiry. A deleted key comes back without an expiry, and an expired key comes back only with --to.
        Example:
          keva kv revert settings/price
          keva kv revert settings/price --to 42 --if-revision 57
        """;

    public static Command Create(NodeOptions node)
    {
        var key = KvCommand.KeyArgument();
        var to = new Option<long?>("--to") { HelpName = "revision", Description = "return to this version, from 'keva kv history'" };
        var ifRevision = KvCommand.RevisionOption();
        var revert = new Command("revert", Description) { key, to, ifRevision };
        revert.SetAction((parsed, cancellation) => node.RunAsync(parsed, (connection, output) =>
            RunAsync(connection, parsed.GetRequiredValue(key), parsed.GetValue(to), parsed.GetValue(ifRevision), output, cancellation)));
        return revert;
    }

    private static async Task<int> RunAsync(
        NodeConnection connection, string key, long? to, long? ifRevision, CommandOutput output, CancellationToken cancellation)
    {
        var plan = await new VersionRequests(connection.Requester).PlanRevertAsync(key, to, cancellation);
        if (!plan.IsAt(ifRevision))
        {
            return ReportChange();
        }

        // With --to, the user has chosen the deletion.
        var canAsk = !Console.IsInputRedirected && !Console.IsErrorRedirected;
        if (plan.Deletes && to is null && canAsk && !await ConfirmAsync(cancellation))
        {
            Terminal.Error("nothing was changed");
            return ExitCode.Usage;
        }

        if (await connection.Keys.WriteVersionAsync(key, plan, cancellation) is not { } revision)
        {
            return ReportChange();
        }

        var state = plan.Deletes ? "is deleted, as it was" : "has the value that it had";
        output.Print(
            new RevertOutput(key, revision, plan.Target.Revision, plan.Deletes),
            CliJson.Default.RevertOutput,
            Text($"revision {revision}: '{Terminal.OneLine(key)}' {state} at revision {plan.Target.Revision}"));
        return ExitCode.Ok;
    }

    private static async Task<bool> ConfirmAsync(CancellationToken cancellation)
    {
        await Console.Error.WriteLineAsync("This revert deletes the key, because the key did not exist before it got its present value.");
        await Console.Error.WriteAsync("To delete the key now, type yes: ");
        var answer = await Task.Run(Console.ReadLine, CancellationToken.None).WaitAsync(cancellation);
        return answer?.Trim() is "yes";
    }

    private static int ReportChange()
    {
        Terminal.Error("the key has changed meanwhile; nothing was done. See 'keva kv history'");
        return ExitCode.ConditionFailed;
    }

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
