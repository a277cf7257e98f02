using System.CommandLine;
using System.Globalization;
using Keva.Cli.Commands.Backups;
using Keva.Cli.Commands.Keys;
using Keva.Cli.Connection;
using Keva.Cli.Printing;
using Keva.Client;
using Keva.Node.Base.Text;

namespace Keva.Cli.Commands.ImportExport;

/// <summary><c>keva export</c>: prints keys and values as lines of JSON, for other programs and for <c>keva import</c>.</summary>
internal static class ExportCommand
{
    private const string Description = """
        Prints keys with their values as JSON, one per line: {"key":"a","val":"1"}. A value that is not text appears as base64, in the
        property val64. A key that expires also has the properties ttl and expires. 'keva import' reads this output. The export shows
        the keys of one moment, even if they change meanwhile.

        Example:
          keva export users/
          keva export > keys.jsonl
        """;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    public static Command Create()
    {
        var prefix = new Argument<string?>("prefix")
        {
            Description = "only keys with this prefix (default: all keys)",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var node = new NodeOptions(printsNothing: true);
        var skip = new Option<bool>("--skip-unavailable") { Description = "leave out spaces and parts that do not serve, and name them" };
        var export = new Command("export", Description) { prefix, skip };
        node.AddTo(export);
        export.SetAction((parsed, cancellation) => node.RunAsync(parsed, (connection, _) =>
        {
            var range = new KevaRange { Prefix = parsed.GetValue(prefix) ?? "", SkipsUnavailable = parsed.GetValue(skip) };
            return RunAsync(connection, range, cancellation);
        }));
        return export;
    }

    private static async Task<int> RunAsync(NodeConnection connection, KevaRange range, CancellationToken cancellation)
    {
        await using var cluster = new KevaClient(connection.ForCluster(Timeout));
        using var progress = new ProgressLine(isAlone: Console.IsOutputRedirected);
        var export = new Export(StandardStreams.Output);
        var isFirst = true;
        await export.RunAsync(range, async next =>
        {
            // If the cluster cannot serve the first page, the user should learn that at once. For later pages, retry until the cluster is
            // available again.
            var client = isFirst ? connection.Keys : cluster;
            isFirst = false;
            progress.Print(() => CountText.Of(export.Exported, "key"));
            var page = await client.ListPageAsync(next, cancellation);
            ListMoment.WarnIfNotKept(next, page);
            return page;
        });
        progress.Dispose();
        foreach (var space in export.Skipped)
        {
            Terminal.Error($"the export lacks the keys of {Terminal.OneLine(NameList.JoinSpaces([space]))}, which does not serve");
        }

        if (export.Expired > 0)
        {
            // Usually the cluster deletes these expired keys a moment later, so the export loses nothing by omitting them. But if a clock
            // is wrong, the keys may stay in the cluster, so tell the user that they were left out.
            Terminal.Error(string.Create(
                CultureInfo.InvariantCulture, $"keys left out, because they have expired by the node's clock: {export.Expired}"));
        }

        if (export.OfSessions > 0)
        {
            Terminal.Error(
                string.Create(CultureInfo.InvariantCulture, $"keys left out, because they end with a session: {export.OfSessions}"));
        }

        return ExitCode.Ok;
    }
}
