namespace Keva.Cli.Outputs;

// What keva verify prints with --format json. Durations are in seconds.

internal sealed record VerifyOutput(
    string Verdict,
    IEnumerable<string> Doubts,
    IEnumerable<string> Advice,
    double Seconds,
    long Keys,
    long Reads,
    long Writes,
    long FailedRequests,
    long KeysWithLostWrites,
    long KeysWithWrongAnswers,
    long CheckedLists,
    IEnumerable<string> WatchContradictions,
    long OrderedWrites,
    IEnumerable<string> OrderContradictions,
    long Transfers,
    IEnumerable<string> TransferContradictions,
    double LongestPause,
    bool LongestPauseUnfinished,
    int FailureCount,
    IEnumerable<OutageOutput> Failures,
    IEnumerable<FindingOutput> Findings,
    IEnumerable<CheckedSpaceOutput> Spaces,
    IEnumerable<UncheckedSpaceOutput> UncheckedSpaces,
    IEnumerable<string> Notes);

internal sealed record OutageOutput(string Node, bool WasLeader, DateTime Began, DateTime? Ended, double LongestPause, string Reason);

internal sealed record FindingOutput(string Promise, string Key, string Sentence, IEnumerable<OperationOutput> Operations);

internal sealed record OperationOutput(
    DateTime Sent, DateTime? Answered, int Client, string? Node, string Request, long? Value, bool? Existed);

internal sealed record CheckedSpaceOutput(string? Prefix, long Reads, long Writes, long FailedRequests);

internal sealed record UncheckedSpaceOutput(string? Prefix, string Reason);
