using System.Collections.Concurrent;
using System.Diagnostics;
using Keva.Raft.Log;
using Keva.Raft.Messages;
using Keva.Store.Commands;

namespace Keva.Node.Base.Tracing;

/// <summary>
/// Tracks each traced write of this node's clients from the time it arrives until it is answered. The journal and the connections to peers
/// ask this class whether a write is traced, so no other code needs to pass this information along. Thread-safe.
/// </summary>
internal sealed class TracedWrites
{
    private readonly ConcurrentDictionary<ProposalOrigin, ActivityContext> open = new();
    private int count;

    /// <summary>True if no write is being traced, which is nearly always the case. This check is cheap.</summary>
    internal bool IsEmpty => Volatile.Read(ref count) == 0;

    internal void Begin(ProposalOrigin origin, Activity trace)
    {
        if (open.TryAdd(origin, trace.Context))
        {
            Interlocked.Increment(ref count);
        }
    }

    internal void End(ProposalOrigin origin)
    {
        if (open.TryRemove(origin, out _))
        {
            Interlocked.Decrement(ref count);
        }
    }

    /// <summary>Starts a span for each traced write among the entries. Returns null if there is none.</summary>
    internal List<Activity>? StartFor(ReadOnlySpan<LogEntry> entries, string name, ActivityKind kind)
    {
        List<Activity>? spans = null;
        foreach (ref readonly var entry in entries)
        {
            if (entry.Kind == EntryKind.Command && CommandCodec.TryReadEnvelope(entry.Payload, out var envelope))
            {
                Start(envelope.Origin, name, kind, ref spans);
            }
        }

        return spans;
    }

    /// <summary>
    /// Starts a span for each traced write among proposals that are on their way to the leader. Returns null if there is none.
    /// </summary>
    internal List<Activity>? StartFor(IReadOnlyList<Proposal> proposals, string name, ActivityKind kind)
    {
        List<Activity>? spans = null;
        foreach (var proposal in proposals)
        {
            Start(new ProposalOrigin(proposal.Id.Session, proposal.Id.Sequence), name, kind, ref spans);
        }

        return spans;
    }

    private void Start(ProposalOrigin origin, string name, ActivityKind kind, ref List<Activity>? spans)
    {
        if (open.TryGetValue(origin, out var parent) && KevaActivity.StartDetached(name, kind, parent) is { } span)
        {
            (spans ??= []).Add(span);
        }
    }
}
