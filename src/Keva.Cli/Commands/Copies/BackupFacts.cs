using System.Globalization;
using Keva.Node.Copies;

namespace Keva.Cli.Commands.Copies;

/// <summary>Describes a complete backup. The text output and the JSON output contain the same facts.</summary>
internal sealed record BackupFacts(BackupDescription Description, long Keys, long Length)
{
    public object ToJson(string file) => new
    {
        file,
        cluster = Description.Cluster,
        cluster_id = Description.ClusterId,
        node = Description.Node,
        time = Description.Time,
        revision = Description.Revision,
        keys = Keys,
        bytes = Length,
        spaces = Description.Spaces?.Select(space => space.Prefix) ?? [],
        missing_spaces = Description.MissingSpaces,
        parts = Description.Parts?.Count ?? 0,
        missing_parts = Description.MissingParts,
    };

    public string ToText()
    {
        var spaces = Count(Description.Spaces?.Count ?? 0, Description.MissingSpaces.Count(), "space")
            + Count(Description.Parts?.Count ?? 0, Description.MissingParts.Count(), "part");
        return string.Create(
            CultureInfo.InvariantCulture, $"revision {Description.Revision}: {Keys} keys, {ProgressLine.SizeOf(Length)}{spaces}");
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

    private static string Count(int listed, int missing, string noun) =>
        missing > 0 ? FormattableString.Invariant($", ONLY {listed - missing} of {listed} {noun}s")
        : listed > 0 ? FormattableString.Invariant($", {listed} {noun}{(listed == 1 ? "" : "s")}")
        : "";
}
