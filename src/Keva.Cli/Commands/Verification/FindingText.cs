using System.Globalization;
using Keva.Cli.Outputs;
using Keva.Linearizability;

namespace Keva.Cli.Commands.Verification;

/// <summary>
/// Explains a violation of a consistency guarantee. The text says what is wrong, and lists the few operations that show the violation.
/// </summary>
internal sealed class FindingText(VerifyFinding finding, RunClock time)
{
    private static readonly string[] Headings = ["sent", "answered", "client", "node", "request", "answer"];

    private readonly Operation offender = finding.Violation.Offender;
    private readonly IReadOnlyList<Operation> conflict = finding.Violation.Conflict;
    private readonly Operation? missed = FindMissed(finding.Violation.Offender, finding.Violation.Conflict);

    public string Headline => finding.Guarantee switch
    {
        Guarantee.AcknowledgedWrites => $"an acknowledged write of the key {offender.Key} was lost",
        _ when offender.Kind == OperationKind.Read => $"a read of the key {offender.Key} did not return the latest value",
        _ => $"the answers about the key {offender.Key} contradict each other",
    };

    /// <summary>Whether <see cref="Sentence"/> explains the contradiction. If not, the user must work it out from the operations.</summary>
    public bool IsClear => missed is not null;

    public string Sentence => missed switch
    {
        null => "No order of these operations explains all the answers.",
        { Kind: OperationKind.Read } =>
            $"The read through {offender.Note} returned {ValueOf(offender)}, "
            + $"although a read through {missed.Note} had returned the later value {ValueOf(missed)} before.",
        _ =>
            $"The read through {offender.Note} returned {ValueOf(offender)}, "
            + $"although {NameOf(missed)} was acknowledged before that read was sent.",
    };

    public int OperationCount => conflict.Count;

    /// <summary>The rows of a table: the column headings, and then one row for each operation.</summary>
    public IReadOnlyList<IReadOnlyList<string>> Rows => [Headings, .. conflict.Select(RowOf)];

    public FindingOutput ToOutput() => new(
        Promise: finding.Guarantee == Guarantee.AcknowledgedWrites ? "acknowledged_writes" : "linearizability",
        Key: offender.Key,
        Sentence: Sentence,
        Operations: conflict.Select(operation => new OperationOutput(
            Sent: time.UtcOf(operation.Invoked),
            Answered: operation.Completed is { } completed ? time.UtcOf(completed) : null,
            Client: operation.Client,
            Node: operation.Note,
            Request: RequestOf(operation),
            Value: operation.Value,
            Existed: operation.Existed)));

    private static string RequestOf(Operation operation) => operation.Kind switch
    {
        OperationKind.Read => "get",
        OperationKind.Set => "set",
        _ => "delete",
    };

    private static string ValueOf(Operation read) => read.Value switch
    {
        null => "nothing",
        VerifiedNode.ForeignValue => "a value that nobody has written",
        { } value => value.ToString(CultureInfo.InvariantCulture),
    };

    private static string NameOf(Operation write) =>
        write.Kind == OperationKind.Set ? string.Create(CultureInfo.InvariantCulture, $"'set {write.Value}'") : "'delete'";

    private static string AnswerOf(Operation operation) => operation switch
    {
        { IsOutcomeKnown: false } => "none: it may have happened",
        { Kind: OperationKind.Read } => ValueOf(operation),
        { Existed: false } => "there was no such key",
        _ => "done",
    };

    private string[] RowOf(Operation operation) =>
    [
        time.ExactTextOf(operation.Invoked),
        operation.Completed is { } completed
            ? string.Create(CultureInfo.InvariantCulture, $"after {time.Elapsed(operation.Invoked, completed).TotalMilliseconds:0.0} ms")
            : "never",
        operation.Client == KeyVerifier.LastReader ? "last" : operation.Client.ToString(CultureInfo.InvariantCulture),
        operation.Note ?? "",
        operation.Kind == OperationKind.Set ? string.Create(CultureInfo.InvariantCulture, $"set {operation.Value}") : RequestOf(operation),
        AnswerOf(operation),
    ];

    /// <summary>
    /// Returns an operation that proves that the read was stale. That operation ended before the read was sent, and wrote or saw a state of
    /// the key that is newer than the state that the read returned. Returns null if there is no such operation, or if the operation with
    /// the wrong answer is not a read.
    /// </summary>
    private static Operation? FindMissed(Operation offender, IReadOnlyList<Operation> conflict)
    {
        var source = SetOf(offender);
        var later = conflict
            .Where(earlier =>
                earlier.Completed < offender.Invoked
                && earlier != source
                && WriteOf(earlier) is { } write
                && (source is null || source.Completed < write.Invoked))
            .OrderBy(earlier => earlier.IsWrite)
            .ThenBy(earlier => earlier.Invoked)
            .LastOrDefault();
        return offender.Kind != OperationKind.Read || (offender.Value is null && later?.Kind == OperationKind.Delete) ? null : later;

        Operation? SetOf(Operation read) =>
            conflict.FirstOrDefault(operation => operation.Kind == OperationKind.Set && operation.Value == read.Value);

        Operation? WriteOf(Operation operation) => operation.IsWrite ? operation : SetOf(operation);
    }
}
