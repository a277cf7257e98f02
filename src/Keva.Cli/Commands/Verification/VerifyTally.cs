using Keva.Linearizability;

namespace Keva.Cli.Commands.Verification;

/// <summary>A violated consistency guarantee, with the operations that show the violation.</summary>
internal sealed record VerifyFinding(Guarantee Guarantee, Violation Violation);

/// <summary>Counts what a run did and found. Several threads use it.</summary>
internal sealed class VerifyTally
{
    /// <summary>The maximum number of findings that are stored. Further findings would add little, so they are only counted.</summary>
    private const int MaxFindings = 20;

    private readonly Lock gate = new();
    private readonly List<VerifyFinding> findings = [];
    private readonly OrderedDictionary<VerifiedGroup, GroupCounts> groups = [];

    /// <summary>Reads with an answer.</summary>
    public long Reads { get; private set; }

    /// <summary>Acknowledged writes.</summary>
    public long Writes { get; private set; }

    /// <summary>Requests without an answer, or with an error.</summary>
    public long Failed { get; private set; }

    /// <summary>Keys whose histories were checked.</summary>
    public long Keys { get; private set; }

    /// <summary>The number of keys that lost an acknowledged write.</summary>
    public long KeysWithLostWrites { get; private set; }

    /// <summary>The number of keys whose answers contradict each other for a reason other than a lost write.</summary>
    public long KeysWithWrongAnswers { get; private set; }

    /// <summary>
    /// The number of keys for which the linearizability check gave up without a verdict, because the search took too many steps.
    /// </summary>
    public long Undecided { get; private set; }

    /// <summary>Keys that could not be read at the end.</summary>
    public long Unread { get; private set; }

    public IReadOnlyList<VerifyFinding> Findings => findings;

    /// <summary>What the run has seen so far.</summary>
    public RunEvidence Evidence
    {
        get
        {
            lock (gate)
            {
                return new RunEvidence([.. groups.Values])
                {
                    UnreadKeys = Unread,
                    UndecidedKeys = Undecided,
                    BrokenKeys = KeysWithLostWrites + KeysWithWrongAnswers,
                };
            }
        }
    }

    /// <summary>Names the Raft groups of the run. To be called before the clients begin.</summary>
    public void Begin(IEnumerable<VerifiedGroup> all)
    {
        foreach (var group in all)
        {
            groups.Add(group, new GroupCounts(group.Space));
        }
    }

    public void Count(VerifiedGroup group, Operation operation)
    {
        var failed = operation.IsOutcomeKnown ? 0 : 1;
        var reads = operation is { IsOutcomeKnown: true, IsWrite: false } ? 1 : 0;
        var writes = operation is { IsOutcomeKnown: true, IsWrite: true } ? 1 : 0;
        lock (gate)
        {
            (Reads, Writes, Failed) = (Reads + reads, Writes + writes, Failed + failed);
            var before = groups[group];
            groups[group] = before with { Reads = before.Reads + reads, Writes = before.Writes + writes, Failed = before.Failed + failed };
        }
    }

    /// <summary>Counts a key that was checked.</summary>
    /// <returns>The finding; null if there is none, or if the limit for findings is reached.</returns>
    public VerifyFinding? Count(KeyResult result, bool wasRead)
    {
        lock (gate)
        {
            Keys++;
            Undecided += result.Verdict == Verdict.Undecided ? 1 : 0;
            Unread += wasRead ? 0 : 1;
            KeysWithLostWrites += result.Violated == Guarantee.AcknowledgedWrites ? 1 : 0;
            KeysWithWrongAnswers += result.Violated == Guarantee.Linearizability ? 1 : 0;
            if (result.Violated is not { } broken || findings.Count == MaxFindings)
            {
                return null;
            }

            findings.Add(new VerifyFinding(broken, result.Violation!));
            return findings[^1];
        }
    }
}
