using Keva.Cli.Printing;

namespace Keva.Cli.Commands.Backups;

internal enum RestoreForm
{
    NewNode,
    Spread,
    Space,
    Missing,
    Replace,
}

/// <summary>Names the keys that a backup lacks, and decides whether a restore may do without them.</summary>
internal static class BackupGaps
{
    private enum Gap
    {
        Space,

        /// <summary>Any key may be in a part. So its keys cannot wait for another backup, as those of a space can.</summary>
        Part,

        /// <summary>The space or part that the user wants to restore.</summary>
        WantedGroup,

        /// <summary>Some of the wanted keys are under a prefix of <c>backup.changes-without</c>.</summary>
        SomeLeftOut,
        AllLeftOut,
    }

    private enum Verdict
    {
        Warn,
        NeedsYes,
        Refuse,
    }

    /// <exception cref="IOException">The restore must not begin.</exception>
    public static void Judge(OpenBackup backup, RestoreDestination destination, bool isForced)
    {
        var gaps = Find(backup, destination).Select(gap => (Verdict: VerdictOf(destination.Form, gap.Kind), gap.Text)).ToArray();
        var worstAllowed = isForced ? Verdict.NeedsYes : Verdict.Warn;
        var fatal = gaps.Where(gap => gap.Verdict > worstAllowed).ToArray();
        if (fatal.Length > 0)
        {
            var way = fatal.Any(gap => gap.Verdict == Verdict.Refuse) ? "" : ", or add --yes, so that these keys look deleted";
            throw new RestoreRefusedException(
                $"{backup.Name} lacks {string.Join(", and ", fatal.Select(gap => gap.Text))}. Use another backup{way}",
                destination.Form == RestoreForm.Spread ? ExitCode.ConditionFailed : ExitCode.Failure);
        }

        foreach (var gap in gaps)
        {
            Terminal.Error($"warning: {backup.Name} lacks {gap.Text}");
        }
    }

    public static string DescribeLeftOut(string prefix) =>
        $"the keys under '{Terminal.OneLine(prefix)}', which backup.changes-without leaves out";

    private static Verdict VerdictOf(RestoreForm form, Gap gap) => (form, gap) switch
    {
        (RestoreForm.NewNode, Gap.Part) => Verdict.NeedsYes,
        (RestoreForm.Spread, Gap.Space or Gap.Part) => Verdict.NeedsYes,
        (RestoreForm.Space, Gap.WantedGroup) => Verdict.Refuse,
        (RestoreForm.Replace, not Gap.SomeLeftOut) => Verdict.Refuse,
        _ => Verdict.Warn,
    };

    private static Gap KindOf(string prefix, bool isPart, RestoreDestination destination)
    {
        if (prefix == destination.Group)
        {
            return Gap.WantedGroup;
        }

        return isPart ? Gap.Part : Gap.Space;
    }

    private static IEnumerable<(Gap Kind, string Text)> Find(OpenBackup backup, RestoreDestination destination)
    {
        var keys = destination.Keys;
        foreach (var group in backup.Description.Groups.Where(group => group.IsMissing && (group.IsPart || keys.Overlaps(group.Prefix))))
        {
            var kind = KindOf(group.Prefix, group.IsPart, destination);
            var noun = group.IsPart ? "spread keys" : "keys";
            yield return (kind, $"the {noun} of '{Terminal.OneLine(group.Prefix)}'");
        }

        foreach (var prefix in (backup.Description.Without ?? []).Where(keys.Overlaps))
        {
            var kind = keys.Prefix.StartsWith(prefix, StringComparison.Ordinal) ? Gap.AllLeftOut : Gap.SomeLeftOut;
            yield return (kind, DescribeLeftOut(prefix));
        }
    }
}
