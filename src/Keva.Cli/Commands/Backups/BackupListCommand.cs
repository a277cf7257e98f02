using System.CommandLine;
using System.Globalization;
using Keva.Cli.Outputs;
using Keva.Cli.Printing;
using Keva.Node.Backups.Moments;
using Keva.Node.Base.Text;

namespace Keva.Cli.Commands.Backups;

/// <summary><c>keva backup list</c>: shows the backups in a directory, and the moments that can be restored.</summary>
internal static class BackupListCommand
{
    private const string Description = """
        Shows the backups in a directory, and the spans of time that can be restored. Needs no node. The command checks all change files,
        but only the beginning of each backup. Exits with 1 if no moment can be restored.

        Example:
          keva backup list /backup/keva
        """;

    public static Command Create()
    {
        var path = MomentOptions.DirectoryArgument();
        var format = new OutputFormatOption();
        var list = new Command("list", Description) { path };
        format.AddTo(list);
        list.SetAction((parsed, cancellation) => DirectoryReader.RunAsync(
            parsed.GetRequiredValue(path),
            async (directory, _) =>
            {
                ListedClusterOutput[] clusters = [.. (await directory.ReadCatalogAsync()).Clusters.Select(one => Describe(one, directory))];
                directory.ClearProgress();
                var text = clusters.Length == 0 ? "no backups" : string.Join("\n\n", clusters.Select(ToText));
                format.Read(parsed).Print(new BackupListOutput(clusters), CliJson.Default.BackupListOutput, text);
                if (clusters.Any(cluster => cluster.Spans.Count > 0))
                {
                    return ExitCode.Ok;
                }

                Terminal.Error("the directory has no complete backup, so no moment can be restored");
                return ExitCode.Failure;
            },
            cancellation));
        return list;
    }

    private static ListedClusterOutput Describe(ClusterFiles cluster, DirectoryReader directory)
    {
        var backups = cluster.Backups.Select(one => new ListedBackupOutput(
            one.File, one.Description.Node, one.Moment.Time.UtcDateTime, one.Moment.Revision, one.Bytes, one.IsComplete));
        var spans = new MomentFinder(directory.Disk, cluster, directory.OnFrame).ListSpans().Select(span => new SpanOutput(
            span.First.Description.Node,
            span.From.Time.UtcDateTime,
            span.From.Revision,
            span.To.Time.UtcDateTime,
            span.To.Revision,
            span.First.Without,
            span.Damage,
            [.. span.Gaps.Select(gap => new GapOutput(gap.From.UtcDateTime, gap.To.UtcDateTime))]));
        return new ListedClusterOutput(cluster.Name, cluster.Id, [.. backups], [.. spans]);
    }

    private static string TextOf(DateTime utc) => Moment.TextOf(new DateTimeOffset(utc));

    private static string ToText(ListedClusterOutput cluster)
    {
        IEnumerable<string> lines =
        [
            $"cluster {cluster.ClusterId}" + (cluster.Cluster.Length > 0 ? $" ('{cluster.Cluster}')" : ""),
            cluster.Backups.Count > 0 ? "  backups:" : "  no backups",
            .. cluster.Backups.Select(ToText),
            cluster.Spans.Count > 0 ? "  can be restored:" : "  nothing can be restored",
            .. cluster.Spans.SelectMany(span => span.Gaps.Select(ToText).Prepend(ToText(span))),
        ];
        return string.Join('\n', lines.Select(Terminal.OneLine));
    }

    private static string ToText(ListedBackupOutput backup) => string.Create(
        CultureInfo.InvariantCulture,
        $"    {TextOf(backup.Time)}  revision {backup.Revision}  {SizeText.Short(backup.Bytes)}  {backup.File}")
        + (backup.Complete ? "" : "  (lacks a space or a part)");

    private static string ToText(GapOutput gap) => $"      except the times from {TextOf(gap.From)} to {TextOf(gap.To)}";

    private static string ToText(SpanOutput span)
    {
        var (from, to) = (TextOf(span.From), TextOf(span.To));
        var moments = span.From == span.To
            ? string.Create(CultureInfo.InvariantCulture, $"only {from}  revision {span.FromRevision}")
            : string.Create(CultureInfo.InvariantCulture, $"{from} to {to}  revisions {span.FromRevision} to {span.ToRevision}");
        var without = span.Without.Count > 0 ? $"  without {string.Join(", ", span.Without)}" : "";
        return $"    {moments}  from {span.Node}{without}" + (span.Damage is null ? "" : $"  (then {span.Damage})");
    }
}
