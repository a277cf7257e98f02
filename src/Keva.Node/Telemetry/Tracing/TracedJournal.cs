using System.Collections.Concurrent;
using System.Diagnostics;
using Keva.Journal;
using Keva.Journal.Events;
using Keva.Node.Base.Tracing;
using Keva.Raft;
using Keva.Raft.Log;

namespace Keva.Node.Telemetry.Tracing;

/// <summary>Traces writes from the moment when the journal receives them until they are durable.</summary>
internal sealed class JournalSpans(TracedWrites writes)
{
    private readonly ConcurrentQueue<(long Sequence, List<Activity> Spans)> open = new();

    public void Enqueued(EventWrite write)
    {
        if (writes.IsEmpty)
        {
            return;
        }

        foreach (var batch in write.Events.Where(next => next.Kind == LogEventKind.Entries))
        {
            if (EntryBatchCodec.TryDecode(batch.Payload, out var entries)
                && writes.StartFor(entries, "journal", ActivityKind.Internal) is { } spans)
            {
                open.Enqueue((write.LastSequence, spans));
            }
        }
    }

    public void Persisted(long sequence)
    {
        while (open.TryPeek(out var oldest) && oldest.Sequence <= sequence && open.TryDequeue(out oldest))
        {
            oldest.Spans.ForEach(span => span.Dispose());
        }
    }
}

/// <summary>Traces the writes that the journal receives.</summary>
internal sealed class TracedJournal(IJournal inner, JournalSpans spans) : IJournal
{
    public JournalStatistics Statistics => inner.Statistics;

    public void Replay(GroupId group) => inner.Replay(group);

    public void Write(EventWrite write)
    {
        spans.Enqueued(write);
        inner.Write(write);
    }

    public void Delete(GroupId group, long through) => inner.Delete(group, through);

    public void Dispose() => inner.Dispose();
}
