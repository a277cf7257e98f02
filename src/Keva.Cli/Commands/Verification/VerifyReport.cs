using Keva.Cli.Outputs;

namespace Keva.Cli.Commands.Verification;

/// <summary>The result of a run.</summary>
internal enum RunVerdict
{
    /// <summary>The cluster has met all its consistency guarantees.</summary>
    Held,

    /// <summary>The answers of the cluster violate a guarantee.</summary>
    Broken,

    /// <summary>No answer violates a guarantee, but the run has checked too little.</summary>
    Undecided,
}

/// <summary>What a run has shown.</summary>
/// <param name="tally">The counts and findings.</param>
/// <param name="evidence">The basis of the verdict.</param>
/// <param name="failures">The failures of nodes.</param>
/// <param name="duration">How long the clients ran.</param>
/// <param name="notes">What else the user should know.</param>
/// <param name="time">Converts the timestamps of the run.</param>
internal sealed class VerifyReport(
    VerifyTally tally, RunEvidence evidence, OutageLog failures, TimeSpan duration, IReadOnlyList<string> notes, RunClock time)
{
    public VerifyTally Tally => tally;

    public RunEvidence Evidence => evidence;

    public OutageLog Failures => failures;

    public TimeSpan Duration => duration;

    public IReadOnlyList<string> Notes => notes;

    public RunClock Time => time;

    /// <summary>The violations of guarantees, with those that are easy to understand first.</summary>
    public IReadOnlyList<FindingText> Findings { get; } =
    [
        .. tally.Findings
            .OrderBy(finding => finding.Guarantee)
            .Select(finding => new FindingText(finding, time))
            .OrderByDescending(finding => finding.IsClear)
            .ThenBy(finding => finding.OperationCount),
    ];

    public RunVerdict Verdict => evidence.Verdict;

    public int ExitCode => Verdict switch
    {
        RunVerdict.Held => Cli.ExitCode.Ok,
        RunVerdict.Broken => Cli.ExitCode.GuaranteeViolated,
        _ => Cli.ExitCode.Undecided,
    };

    public TimeSpan LongestPause => LengthOf(failures.Longest.Length);

    public TimeSpan LengthOf(long ticks) => time.Elapsed(0, ticks);

    public VerifyOutput ToOutput() => new(
        Verdict: Verdict.ToString().ToLowerInvariant(),
        Doubts: evidence.Doubts.Select(doubt => doubt.Reason),
        Advice: evidence.Doubts.Select(doubt => doubt.Advice),
        Seconds: Seconds(duration),
        Keys: tally.Keys,
        Reads: tally.Reads,
        Writes: tally.Writes,
        FailedRequests: tally.Failed,
        KeysWithLostWrites: tally.KeysWithLostWrites,
        KeysWithWrongAnswers: tally.KeysWithWrongAnswers,
        CheckedLists: evidence.MatchingLists,
        WatchContradictions: evidence.WatchContradictions,
        OrderedWrites: evidence.OrderedWrites ?? 0,
        OrderContradictions: evidence.OrderContradiction is { } contradiction ? [contradiction] : [],
        Transfers: evidence.Transfers,
        TransferContradictions: evidence.TransferContradiction is { } broken ? [broken] : [],
        LongestPause: Seconds(LongestPause),
        LongestPauseUnfinished: failures.IsLongestUnfinished,
        FailureCount: failures.Count,
        Failures: failures.Failures.Select(OutputOf),
        Findings: Findings.Select(finding => finding.ToOutput()),
        Spaces: evidence.Groups
            .Where(group => group.Space is not null)
            .Select(group => new CheckedSpaceOutput(group.Space, group.Reads, group.Writes, group.Failed)),
        UncheckedSpaces: evidence.Skipped.Select(space => new UncheckedSpaceOutput(space.Prefix, space.Reason)),
        Notes: notes);

    private static double Seconds(TimeSpan length) => Math.Round(length.TotalSeconds, 3);

    private OutageOutput OutputOf(NodeOutage outage) => new(
        Node: outage.Node,
        WasLeader: outage.WasLeader,
        Began: time.UtcOf(outage.Began),
        Ended: outage.Ended is { } ended ? time.UtcOf(ended) : null,
        LongestPause: Seconds(LengthOf(outage.LongestPause)),
        Reason: outage.Reason);
}
