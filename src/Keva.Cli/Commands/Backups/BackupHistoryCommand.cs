using System.CommandLine;
using System.Globalization;
using System.Text;
using System.Text.Unicode;
using Keva.Cli.Outputs;
using Keva.Node.Recovery.Moments;

namespace Keva.Cli.Commands.Backups;

/// <summary><c>keva backup history</c>: lists the values that a key had.</summary>
internal static class BackupHistoryCommand
{
    private const string Description = """
        Lists the values that a key had, oldest first. Reads the backups and the changes in a directory, and needs no node. On a healthy
        cluster, each change was made at most 2 s before its time. If only a backup shows a change, its time says 'before'.

        Example:
          keva backup history /backup/keva settings/price
        """;

    public static Command Create()
    {
        var path = MomentOptions.DirectoryArgument();
        var key = new Argument<string>("key") { Description = "the key" };
        var cluster = MomentOptions.ClusterOption();
        var format = new OutputFormatOption();
        var history = new Command("history", Description) { path, key, cluster };
        format.AddTo(history);
        history.SetAction((parsed, cancellation) => DirectoryReader.RunAsync(
            parsed.GetRequiredValue(path),
            (directory, stop) => PrintAsync(directory, parsed.GetValue(cluster), parsed.GetRequiredValue(key), format.Read(parsed), stop),
            cancellation));
        return history;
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
            past.Moment.Time.UtcDateTime,
            past.IsFromBackup,
            past.Kind == PastChange.Set && isText ? Encoding.UTF8.GetString(past.Value) : null,
            isText ? null : Convert.ToBase64String(past.Value));
    }

    private static string ToText(PastValue past)
    {
        var time = $"{(past.IsFromBackup ? "before" : "    at")} {Moment.TextOf(past.Moment.Time)}";
        var value = past.Kind == PastChange.Set ? $"  {Terminal.OneLine(Terminal.TextOf(past.Value))}" : "";
        return string.Create(CultureInfo.InvariantCulture, $"{time}  revision {past.Moment.Revision}  {NameOf(past.Kind)}{value}");
    }
}
