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
/// <param name="lasted">How long the clients ran.</param>
/// <param name="notes">What else the user should know.</param>
/// <param name="time">Converts the timestamps of the run.</param>
internal sealed class VerifyReport(
    VerifyTally tally, RunEvidence evidence, FailureLog failures, TimeSpan lasted, IReadOnlyList<string> notes, RunTime time)
{
    public VerifyTally Tally => tally;

    public RunEvidence Evidence => evidence;

    public FailureLog Failures => failures;

    public TimeSpan Lasted => lasted;

    public IReadOnlyList<string> Notes => notes;

    public RunTime Time => time;

    /// <summary>The violations of guarantees, with those that are easy to understand first.</summary>
    public IReadOnlyList<FindingText> Findings { get; } =
    [
        .. tally.Findings
            .OrderBy(finding => finding.Promise)
            .Select(finding => new FindingText(finding, time))
            .OrderByDescending(finding => finding.IsClear)
            .ThenBy(finding => finding.OperationCount),
    ];

    public RunVerdict Verdict => evidence.Verdict;

    public int ExitCode => Verdict switch
    {
        RunVerdict.Held => Cli.ExitCode.Ok,
        RunVerdict.Broken => Cli.ExitCode.PromiseBroken,
        _ => Cli.ExitCode.Undecided,
    };

    public TimeSpan LongestPause => LengthOf(failures.Longest.Length);

    public TimeSpan LengthOf(long ticks) => time.Between(0, ticks);

    public object ToJson() => new
    {
        verdict = Verdict.ToString().ToLowerInvariant(),
        doubts = evidence.Doubts.Select(doubt => doubt.Reason),
        advice = evidence.Doubts.Select(doubt => doubt.Advice),
        seconds = Seconds(lasted),
        keys = tally.Keys,
        reads = tally.Reads,
        writes = tally.Writes,
        failed_requests = tally.Failed,
        keys_with_lost_writes = tally.KeysWithLostWrites,
        keys_with_wrong_answers = tally.KeysWithWrongAnswers,
        longest_pause = Seconds(LongestPause),
        longest_pause_unfinished = failures.IsLongestUnfinished,
        failure_count = failures.Count,
        failures = failures.Failures.Select(failure => new
        {
            node = failure.Node,
            was_leader = failure.WasLeader,
            began = time.UtcOf(failure.Began),
            ended = failure.Ended is { } ended ? time.UtcOf(ended) : (DateTime?)null,
            longest_pause = Seconds(LengthOf(failure.LongestPause)),
            reason = failure.Reason,
        }),
        findings = Findings.Select(finding => finding.ToJson()),
        spaces = evidence.Groups
            .Where(group => group.Space is not null)
            .Select(group => new { prefix = group.Space, reads = group.Reads, writes = group.Writes, failed_requests = group.Failed }),
        unchecked_spaces = evidence.Skipped.Select(space => new { prefix = space.Prefix, reason = space.Reason }),
        notes,
    };

    private static double Seconds(TimeSpan length) => Math.Round(length.TotalSeconds, 3);
}
