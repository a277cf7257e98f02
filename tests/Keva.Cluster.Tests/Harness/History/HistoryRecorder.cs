using System.Diagnostics;
using Keva.Linearizability;

namespace Keva.Cluster.Tests.Harness.History;

/// <summary>
/// Records the requests and responses of all clients for the checker. Timestamps come from <see cref="Stopwatch.GetTimestamp"/>.
/// Thread-safe.
/// </summary>
internal sealed class HistoryRecorder
{
    private readonly Lock gate = new();
    private readonly List<Operation> operations = [];
    private int writesDone;

    /// <summary>How many writes are known to have succeeded.</summary>
    public int WritesDone => Volatile.Read(ref writesDone);

    public void Record(Operation operation)
    {
        lock (gate)
        {
            operations.Add(operation);
            writesDone += operation is { IsWrite: true, IsOutcomeKnown: true } ? 1 : 0;
        }
    }

    /// <summary>All operations so far, in the order in which they ended.</summary>
    public Operation[] ToArray()
    {
        lock (gate)
        {
            return operations.ToArray();
        }
    }

    /// <summary>Asserts that some order explains all answers, and that the revisions give such an order.</summary>
    /// <param name="startRevision">The revision of the store before the first operation.</param>
    /// <param name="hasGaps">Whether revisions may be missing, as in a cluster with several Raft groups.</param>
    public void AssertStrictlySerializable(long startRevision = 0, bool hasGaps = false)
    {
        var history = ToArray();
        foreach (var result in new[] { LinearizabilityChecker.Check(history), RevisionCheck.Check(history, !hasGaps, startRevision) })
        {
            Assert.True(result.Verdict == Verdict.Ok, result.ToString());
        }
    }

    /// <summary>For keys in several Raft groups, whose revisions give no common order.</summary>
    public void AssertLinearizable()
    {
        var result = LinearizabilityChecker.Check(ToArray());
        Assert.True(result.Verdict == Verdict.Ok, result.ToString());
    }

    public override string ToString()
    {
        var history = ToArray();
        var unknown = history.Count(operation => !operation.IsOutcomeKnown);
        var reads = history.Count(operation => !operation.IsWrite);
        return $"{history.Length} operations, {reads} of them reads, {unknown} of unknown outcome";
    }
}
