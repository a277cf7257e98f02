using System.Globalization;
using Keva.Cli.Outputs;
using Keva.Cli.Printing;
using Keva.Node.Backups.Files;
using Keva.Node.Backups.Moments;
using Keva.Node.Base.Text;

namespace Keva.Cli.Commands.Backups;

/// <summary>Describes a complete backup. The text output and the JSON output contain the same facts.</summary>
internal sealed record BackupSummary(BackupDescription Description, long Keys, long Length)
{
    public string TimeText => Moment.TextOf(Description.TakenAt);

    public BackupOutput ToOutput(string file) => new(
        File: file,
        Cluster: Description.Cluster,
        ClusterId: Description.ClusterId,
        Node: Description.Node,
        Time: Description.Time,
        Revision: Description.Revision,
        Keys: Keys,
        Bytes: Length,
        Spaces: Description.Spaces?.Select(space => space.Prefix) ?? [],
        MissingSpaces: Description.MissingSpaces,
        Parts: Description.Parts?.Count ?? 0,
        MissingParts: Description.MissingParts);

    public string ToText()
    {
        var spaces = Count(Description.Spaces?.Count ?? 0, Description.MissingSpaces.Count(), "space")
            + Count(Description.Parts?.Count ?? 0, Description.MissingParts.Count(), "part");
        return string.Create(
            CultureInfo.InvariantCulture,
            $"revision {Description.Revision}: {CountText.Of(Keys, "key")}, {SizeText.Short(Length)}{spaces}");
    }

    /// <summary>Uses the standard error, so that the warning is also seen if the backup or the report goes into a pipe.</summary>
    public void WarnOfMissingSpaces(string reason, string? partReason = null)
    {
        foreach (var prefix in Description.MissingSpaces)
        {
            Terminal.Error($"the backup has no keys of the space '{Terminal.OneLine(prefix)}', because {reason}");
        }

        foreach (var part in Description.MissingParts)
        {
            Terminal.Error($"the backup lacks the spread keys of '{part}', because {partReason ?? reason}");
        }
    }

    public void WarnOfLeftOutPrefixes()
    {
        if (Description.Without is { } prefixes)
        {
            var names = NameList.Join(prefixes.Select(prefix => $"'{Terminal.OneLine(prefix)}'"));
            Terminal.Error($"the keys under {names} are left out, because of backup.changes-without");
        }
    }

    private static string Count(int listed, int missing, string noun)
    {
        if (missing > 0)
        {
            return FormattableString.Invariant($", ONLY {listed - missing} of {listed} {noun}s");
        }

        return listed > 0 ? FormattableString.Invariant($", {listed} {noun}{(listed == 1 ? "" : "s")}") : "";
    }
}
