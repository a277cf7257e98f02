using System.CommandLine;
using System.Globalization;
using System.Text;
using System.Text.Unicode;
using Keva.Cli.Arguments;
using Keva.Cli.Commands.Backups.Fetching;
using Keva.Cli.Connection;
using Keva.Cli.Outputs;
using Keva.Cli.Printing;
using Keva.Node.Backups.Moments;

namespace Keva.Cli.Commands.Backups;

/// <summary><c>keva backup history</c>: lists the values that a key had.</summary>
internal static class BackupHistoryCommand
{
    private const string Description = """
        Lists the values that a key had, oldest first. On a healthy cluster, each change was made at most 2 s before its time. If only a
        backup shows a change, its time says 'before'. To bring a value back, give its revision, or its time with all digits, to
        'keva restore --until'.

        The command fetches the backups and changes from the nodes, through any one address. The token needs the right 'backup'.
        If you name a backup directory, the command reads that, and needs no node.

        Example:
          keva backup history settings/price
          keva backup history /backup/keva settings/price
        """;

    public static Command Create()
    {
        // The parser fills the arguments from the left, so a key without a directory arrives in the first argument.
        var first = new Argument<string?>("directory")
        {
            Description = "a backup directory, or a copy of one (default: the nodes' files)",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var second = new Argument<string?>("key") { Description = "the key; required", Arity = ArgumentArity.ZeroOrOne };
        var cluster = MomentOptions.ClusterOption();
        var node = new NodeOptions();
        var history = new Command("history", Description) { first, second, cluster };
        node.AddTo(history);
        history.SetAction((parsed, cancellation) =>
        {
            if (parsed.GetValue(first) is not { } word)
            {
                Terminal.Error(UsageError.Describe(parsed, "'keva backup history' needs a key"));
                return Task.FromResult(ExitCode.Usage);
            }

            var clusterId = parsed.GetValue(cluster);
            if (parsed.GetValue(second) is { } key)
            {
                return DirectoryReader.RunAsync(
                    word, (directory, stop) => PrintAsync(directory, clusterId, key, node.OutputOf(parsed), stop), cancellation);
            }

            return node.RunAsync(parsed, (connection, output) =>
                DirectoryReader.ReportFailuresAsync(stop => FetchAndPrintAsync(connection, clusterId, word, output, stop), cancellation));
        });
        return history;
    }

    private static async Task<int> FetchAndPrintAsync(
        NodeConnection connection, string? clusterId, string key, CommandOutput output, CancellationToken cancellation)
    {
        if (Directory.Exists(key) && key.Contains(Path.DirectorySeparatorChar, StringComparison.Ordinal))
        {
            Terminal.Error($"taking '{Terminal.OneLine(key)}' for a key. To read that directory, name a key after it");
        }

        await connection.CheckAsync(cancellation);
        using var progress = new ProgressLine();
        using var disk = await ClusterDisk.OpenAsync(connection, clusterId, progress, cancellation);
        using var files = new DirectoryReader(disk, progress, cancellation);
        if (disk.Listing.Lag is { } lag)
        {
            files.Warn([lag]);
        }

        var exitCode = await PrintAsync(files, disk.ClusterId, key, output, cancellation);
        files.Warn(disk.Losses);
        if (exitCode != ExitCode.Ok)
        {
            files.Warn([ClusterListing.OnlyOwnFiles]);
        }

        return exitCode;
    }

    private static async Task<int> PrintAsync(
        DirectoryReader directory, string? clusterId, string key, CommandOutput output, CancellationToken cancellation)
    {
        var cluster = await directory.ChooseClusterAsync(clusterId);
        var past = new KeyPast(directory.Disk, cluster, Encoding.UTF8.GetBytes(key), directory.OnFrame);
        var hasValues = false;
        await foreach (var value in past.ReadAsync(cancellation))
        {
            hasValues = true;
            directory.ClearProgress();
            Terminal.Line(output.IsJson ? CommandOutput.LineOf(ToOutput(value), CliJson.Default.PastValueOutput) : ToText(value));
        }

        directory.Warn(past.Warnings);
        if (!hasValues)
        {
            Terminal.Error($"the files have no value of '{Terminal.OneLine(key)}'");
        }

        return hasValues ? ExitCode.Ok : ExitCode.Failure;
    }

    private static string NameOf(PastChange kind) => kind switch
    {
        PastChange.Set => "set",
        PastChange.Expired => "expired",
        _ => "deleted",
    };

    private static PastValueOutput ToOutput(PastValue past)
    {
        var isText = Utf8.IsValid(past.Value);
        return new PastValueOutput(
            NameOf(past.Kind),
            past.Moment.Revision,
            past.Time.UtcDateTime,
            past.IsFromBackup,
            past.Kind == PastChange.Set && isText ? Encoding.UTF8.GetString(past.Value) : null,
            isText ? null : Convert.ToBase64String(past.Value),
            past.OnlyIn);
    }

    private static string ToText(PastValue past)
    {
        var time = $"{(past.IsFromBackup ? "before" : "    at")} {MarkedTime.TextOf(past.Time)}";
        var source = past.OnlyIn is { } file ? $"    in {Terminal.OneLine(file)}" : time;
        var value = past.Kind == PastChange.Set ? $"  {Terminal.OneLine(Terminal.TextOf(past.Value))}" : "";
        return string.Create(CultureInfo.InvariantCulture, $"{source}  revision {past.Moment.Revision}  {NameOf(past.Kind)}{value}");
    }
}
