using System.Buffers.Binary;
using Keva.Journal.Events;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Log;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.World;

/// <summary>
/// The content that a machine's journal certainly has on its disk. It is derived only from the writes that the journal received and the
/// ones that it reported as durable, and never from what the node says.
/// </summary>
internal sealed class DurableLog(string machine)
{
    private readonly List<Term> terms = [];
    private readonly Queue<EventWrite> inFlight = new();
    private EntryId start = EntryId.Zero;

    public HardState HardState { get; private set; } = HardState.Initial;

    /// <summary>Whether the journal has stored any event of the group.</summary>
    public bool HasRows { get; private set; }

    /// <summary>Where the log ended when the node gave its replica up. Null if it never did, or if a snapshot has arrived since.</summary>
    public EntryId? Forgotten { get; private set; }

    /// <summary>Whether the journal has received a write that it has not reported as durable yet.</summary>
    public bool IsWriting => inFlight.Count > 0;

    private LogIndex Last => start.Index + terms.Count;

    public bool Holds(EntryId id) =>
        id == start || (id.Index > start.Index && id.Index <= Last && terms[(int)(id.Index - start.Index) - 1] == id.Term);

    /// <summary>Whether the event deletes a log that had entries, because the node gives its replica up.</summary>
    public static bool Forgets(LogEvent next) => next is { Kind: LogEventKind.Reset, LastIndex: > 0 }
        && LogStart.TryDecode(next.Payload.Span) is { Configuration.Members.IsEmpty: true };

    /// <summary>The journal already contains a trimmed log when the run begins.</summary>
    public void BeginWith(EntryId trimmedThrough, HardState hardState)
    {
        start = trimmedThrough;
        HardState = hardState;
        HasRows = true;
    }

    /// <summary>The journal has received a write.</summary>
    public void Expect(EventWrite write) => inFlight.Enqueue(write);

    /// <summary>The journal has reported that all writes up to this event are durable.</summary>
    public void Confirm(long sequence)
    {
        while (inFlight.TryPeek(out var write) && write.LastSequence <= sequence)
        {
            Apply(inFlight.Dequeue());
        }
    }

    /// <summary>
    /// A new process has read the journal. The journal must contain all writes that it reported as durable. It may also contain some of the
    /// later writes, in their order.
    /// </summary>
    public void Restart(RecoveredLog recovered)
    {
        var reported = $"{HardState} and entries up to {Last}";
        while (!IsSameAs(recovered))
        {
            Require(
                inFlight.TryDequeue(out var write),
                "a journal keeps what it reported",
                $"that of {machine} reported {reported}, "
                + $"and holds {recovered.HardState} and entries up to {recovered.Start.Index + recovered.Entries.Count} after a restart");
            Apply(write!);
        }

        inFlight.Clear();
        terms.RemoveRange(0, (int)(recovered.Start.Index - start.Index));
        start = recovered.Start;
    }

    // The mirror ignores trims, so the journal may begin later than the mirror.
    private bool IsSameAs(RecoveredLog recovered)
    {
        if (recovered.HardState != HardState || !Holds(recovered.Start) || recovered.Start.Index + recovered.Entries.Count != Last)
        {
            return false;
        }

        foreach (var entry in recovered.Entries)
        {
            if (!Holds(entry.Id))
            {
                return false;
            }
        }

        return true;
    }

    private void Apply(EventWrite write)
    {
        HasRows = true;
        foreach (var next in write.Events)
        {
            switch (next.Kind)
            {
                case LogEventKind.HardState:
                    HardState = new HardState(new Term(next.Term), new NodeId(BinaryPrimitives.ReadUInt64LittleEndian(next.Payload.Span)));
                    break;
                case LogEventKind.Reset:
                    start = new EntryId(new LogIndex(next.LastIndex), new Term(next.Term));
                    terms.Clear();
                    Forgotten = Forgets(next) ? start : null;
                    break;
                case LogEventKind.Entries:
                    Append(next);
                    break;
            }
        }
    }

    private void Append(LogEvent next)
    {
        Require(
            EntryBatchCodec.TryDecode(next.Payload, out var entries),
            "what is written can be read",
            $"event {next.Sequence} of {machine} cannot");

        // The batch may begin after the end of the present entries, or before the first one.
        var kept = (int)Math.Clamp(next.FirstIndex - start.Index.Value - 1, 0, terms.Count);
        terms.RemoveRange(kept, terms.Count - kept);
        terms.AddRange(entries.Select(entry => entry.Term));
    }
}
