using Keva.Journal;
using Keva.Journal.Events;
using Keva.Node.Telemetry.Tracing;
using Keva.Raft;

namespace Keva.Node.Telemetry.Measuring;

/// <summary>Measures the journal's transactions, and ends the trace span of each write once the write is durable.</summary>
internal sealed class MeasuredJournalEvents(IJournalEvents inner, JournalLatency latency, JournalSpans spans) : IJournalEvents
{
    public void Replayed(GroupId group, IReadOnlyList<LogEvent> events) => inner.Replayed(group, events);

    public void Persisted(GroupId group, long sequence)
    {
        spans.Persisted(sequence);
        inner.Persisted(group, sequence);
    }

    public void Committed(JournalCommit commit)
    {
        inner.Committed(commit);
        latency.Record(commit.Duration);
    }

    public void Deleted(GroupId group, long through) => inner.Deleted(group, through);

    public void Stalled(StorageProblem problem) => inner.Stalled(problem);

    public void Resumed() => inner.Resumed();

    public void Failed(StorageProblem problem, Exception cause) => inner.Failed(problem, cause);
}
