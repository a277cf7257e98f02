using Keva.Raft.Log;
using Keva.Raft.Messages;

namespace Keva.Raft.Driver;

/// <summary>
/// Numbers a server's writes to its journal. It also holds back each message until the writes on which the message depends are durable.
/// </summary>
internal sealed class PersistQueue(GroupId group, HardState hardState, IJournalPort journal, Action<NodeId, RaftMessage> send)
{
    private readonly HeldMessages held = new();
    private readonly List<JournalWrite> collected = [];
    private readonly List<OutgoingMessage> deferred = [];
    private readonly Queue<(long Sequence, HardState HardState)> hardStateWrites = new();
    private long lastSequence;
    private long lastHardStateSequence;
    private long persistedSequence;

    /// <summary>The hard state that is on disk.</summary>
    public HardState DurableHardState { get; private set; } = hardState;

    /// <summary>Whether a write is not durable yet.</summary>
    public bool IsWaiting => persistedSequence < lastSequence;

    /// <summary>Whether <paramref name="current"/> is on disk, and no write of another hard state is pending.</summary>
    public bool IsHardStateDurable(HardState current) => hardStateWrites.Count == 0 && DurableHardState == current;

    /// <summary>Queues a write until the next call of <see cref="Flush"/>.</summary>
    /// <returns>The number of the write.</returns>
    public long Write(HardState? changed, LogReset? reset, EntryBatch? entries)
    {
        lastSequence++;
        if (changed is { } hardStateNow)
        {
            lastHardStateSequence = lastSequence;
            hardStateWrites.Enqueue((lastSequence, hardStateNow));
        }

        collected.Add(new JournalWrite(group, lastSequence, changed, reset, entries));
        return lastSequence;
    }

    /// <summary>Passes the queued writes to the journal.</summary>
    public void Flush()
    {
        foreach (var write in collected)
        {
            journal.Write(write);
        }

        collected.Clear();
    }

    /// <summary>Sends a message, or holds it until all state that the message reports or depends on is durable.</summary>
    public void Deliver(OutgoingMessage outgoing)
    {
        var after = outgoing.After == Durability.Log ? lastSequence : lastHardStateSequence;
        if (after <= persistedSequence)
        {
            send(outgoing.To, outgoing.Message);
        }
        else
        {
            held.Hold(after, outgoing.To, outgoing.Message);
        }
    }

    /// <summary>
    /// The message may contain a term that has not been passed to the journal yet. So the message is deferred until the driver's next flush
    /// has created the write that stores this term.
    /// </summary>
    public void SendWhenHardStateIsDurable(NodeId to, RaftMessage message) =>
        deferred.Add(new OutgoingMessage(to, message, Durability.HardState));

    /// <summary>Like <see cref="SendWhenHardStateIsDurable"/>, but the message also waits for the log.</summary>
    public void SendWhenLogIsDurable(NodeId to, RaftMessage message) => deferred.Add(new OutgoingMessage(to, message, Durability.Log));

    public void DeliverDeferred()
    {
        foreach (var message in deferred)
        {
            Deliver(message);
        }

        deferred.Clear();
    }

    /// <summary>Called when the writes up to <paramref name="sequence"/> have become durable.</summary>
    public void OnPersisted(long sequence)
    {
        Invariant.Check(sequence > persistedSequence && sequence <= lastSequence, "each write becomes durable once, and all in order");
        persistedSequence = sequence;
        while (hardStateWrites.TryPeek(out var write) && write.Sequence <= sequence)
        {
            hardStateWrites.Dequeue();
            DurableHardState = write.HardState;
        }
    }

    /// <summary>Sends the messages that no longer wait for a write.</summary>
    public void Release() => held.Release(persistedSequence, send);
}
