using System.Globalization;

namespace Keva.Cli.Commands.Verification;

/// <summary>The result of a run.</summary>
internal enum RunVerdict
{
    /// <summary>The cluster has met all its consistency guarantees.</summary>
    Held,

    /// <summary>The answers of the cluster violate a guarantee.</summary>
    Broken,

    /// <summary>No answer violates a guarantee, but the check is incomplete, because some answers are missing.</summary>
    Undecided,
}

/// <summary>What a run has shown.</summary>
/// <param name="tally">The counts and findings.</param>
/// <param name="failures">The failures of nodes.</param>
/// <param name="unread">The members that have failed and answered none of the final reads. They may have lost writes.</param>
/// <param name="lasted">How long the clients ran.</param>
/// <param name="notes">What else the user should know.</param>
/// <param name="time">Converts the timestamps of the run.</param>
internal sealed class VerifyReport(
    VerifyTally tally, FailureLog failures, IReadOnlyList<string> unread, TimeSpan lasted, IReadOnlyList<string> notes, RunTime time)
{
    public VerifyTally Tally => tally;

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

    public RunVerdict Verdict => tally.KeysWithLostWrites + tally.KeysWithWrongAnswers > 0 ? RunVerdict.Broken
        : Doubts.Any() ? RunVerdict.Undecided
        : RunVerdict.Held;

    public int ExitCode => Verdict switch
    {
        RunVerdict.Held => Cli.ExitCode.Ok,
        RunVerdict.Broken => Cli.ExitCode.PromiseBroken,
        _ => Cli.ExitCode.Undecided,
    };

    /// <summary>The reasons why the run cannot confirm that the cluster has met its guarantees.</summary>
    public IEnumerable<string> Doubts
    {
        get
        {
            if (tally.Writes == 0 || tally.Reads == 0)
            {
                yield return "the cluster has not answered enough requests";
            }

            if (tally.Unread > 0)
            {
                yield return string.Create(CultureInfo.InvariantCulture, $"no node answered the last reads of {tally.Unread} keys");
            }

            if (unread.Count > 0)
            {
                yield return $"the last reads were not answered by {string.Join(", ", unread)}";
            }

            if (tally.Undecided > 0)
            {
                yield return string.Create(
                    CultureInfo.InvariantCulture, $"the requests on {tally.Undecided} keys overlap too much to be checked");
            }
        }
    }

    public TimeSpan LongestPause => LengthOf(failures.Longest.Length);

    public TimeSpan LengthOf(long ticks) => time.Between(0, ticks);

    public object ToJson() => new
    {
        verdict = Verdict.ToString().ToLowerInvariant(),
        doubts = Doubts,
        seconds = Seconds(lasted),
        keys = tally.Keys,
        reads = tally.Reads,
        writes = tally.Writes,
        failed_requests = tally.Failed,
        keys_with_lost_writes = tally.KeysWithLostWrites,
        keys_with_wrong_answers = tally.KeysWithWrongAnswers,
        longest_pause = Seconds(LongestPause),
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
        notes,
    };

    private static double Seconds(TimeSpan length) => Math.Round(length.TotalSeconds, 3);
}
