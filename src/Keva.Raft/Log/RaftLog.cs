using System.Runtime.InteropServices;
using Keva.Raft.History;

namespace Keva.Raft.Log;

/// <summary>
/// The log entries that have not been trimmed. They are all in memory, so that the core never waits for a disk. This class also tracks
/// which entries have been passed to the journal, and which of them are durable.
/// <para>
/// Invariants: Start.Index ≤ AppliedIndex ≤ CommitIndex ≤ LastIndex; DurableIndex ≤ LastIndex; committed entries never
/// change.
/// </para>
/// </summary>
internal sealed class RaftLog
{
    // The log remembers this many recent batches, so that it can send them without encoding their entries again. That is enough for
    // followers that keep up with the leader. For a follower that lags further behind, the log builds a new batch.
    private const int RememberedBatches = 64;

    private readonly List<LogEntry> entries = [];
    private readonly Queue<EntryBatch> recentBatches = new();
    private readonly List<PendingBatch> pending = [];
    private int head;

    /// <param name="start">The entry directly before the first recovered one.</param>
    /// <param name="recovered">The entries that the journal contains after <paramref name="start"/>. All of them are durable.</param>
    /// <param name="applied">
    /// The last index that the recovered state machine has applied. The log is committed at least up to that index.
    /// </param>
    public RaftLog(EntryId start, IEnumerable<LogEntry> recovered, LogIndex applied)
    {
        Start = start;
        foreach (var entry in recovered)
        {
            Invariant.Check(entry.Index == LastIndex.Next(), "the recovered log has no gap");
            entries.Add(entry);
            RetainedBytes += entry.Size;
            UnappliedBytes += entry.Index > applied ? entry.Size : 0;
        }

        Invariant.Check(applied >= start.Index && applied <= LastIndex, "the recovered log contains the end of the checkpoint");
        CommitIndex = applied;
        AppliedIndex = applied;
        DurableIndex = LastIndex;
        RecallTerms(TermHistory.Empty);
    }

    /// <summary>The entry directly before the first one in this log. Zero in a new log.</summary>
    public EntryId Start { get; private set; }

    /// <summary>
    /// A server deletes its log when it is removed from the group. This is the id of the last entry in that deleted log; zero if this
    /// server has never deleted its log.
    /// </summary>
    public EntryId Forgotten { get; init; }

    public LogIndex LastIndex => Start.Index + (entries.Count - head);

    public EntryId LastEntry => Count == 0 ? Start : entries[^1].Id;

    public LogIndex CommitIndex { get; private set; }

    /// <summary>The highest index that was passed to the state machine.</summary>
    public LogIndex AppliedIndex { get; private set; }

    /// <summary>All entries up to this index are on this server's disk.</summary>
    public LogIndex DurableIndex { get; private set; }

    /// <summary>The total size of all entries in this log, as measured by <see cref="LogEntry.Size"/>.</summary>
    public long RetainedBytes { get; private set; }

    /// <summary>The total size of the entries that have not been passed to the state machine yet.</summary>
    public long UnappliedBytes { get; private set; }

    /// <summary>Whether the log contains batches that the journal has not received yet.</summary>
    public bool HasUnwritten => pending.Count > 0 && pending[^1].Sequence == 0;

    /// <summary>The total size of the appended batches that are not durable yet.</summary>
    public long PendingBytes { get; private set; }

    /// <summary>The recent terms. The last span does not grow with each entry, so read it with <see cref="TermHistory.Through"/>.</summary>
    internal TermHistory Terms { get; private set; } = TermHistory.Empty;

    private int Count => entries.Count - head;

    /// <summary>
    /// Whether a server whose log ends with <paramref name="last"/> has everything that this server may have acknowledged (§3.6.1). That
    /// includes the entries of a log that this server has deleted (<see cref="Forgotten"/>).
    /// </summary>
    public bool IsCoveredBy(EntryId last) => last.IsAtLeastAsUpToDateAs(LastEntry) && last.IsAtLeastAsUpToDateAs(Forgotten);

    /// <summary>The term of the entry at <paramref name="index"/>; null if the log does not contain the entry.</summary>
    public Term? TermAt(LogIndex index)
    {
        if (index == Start.Index)
        {
            return Start.Term;
        }

        return index < Start.Index || index > LastIndex ? null : At(index).Term;
    }

    /// <summary>The id of an entry in the log, or of the start of the log.</summary>
    public EntryId IdAt(LogIndex index)
    {
        var term = TermAt(index);
        Invariant.Check(term is not null, "the log contains the entry or starts there");
        return new EntryId(index, term!.Value);
    }

    public bool Contains(EntryId id) => TermAt(id.Index) == id.Term;

    /// <summary>Like <see cref="TermAt"/>, but also for trimmed entries of recent terms.</summary>
    internal Term? KnownTermAt(LogIndex index) => index < Start.Index ? Terms.Through(Start).TermAt(index) : TermAt(index);

    /// <summary>Whether the entry is certainly no part of this server's history, trimmed entries included.</summary>
    internal bool Excludes(EntryId id) => id.Index < Start.Index ? Terms.Through(Start).Excludes(id) : !Contains(id);

    /// <summary>Takes the terms of the trimmed entries from a checkpoint or a snapshot.</summary>
    internal void RecallTerms(TermHistory trimmed)
    {
        Terms = trimmed.Through(Start);
        NoteTerms(Start, CollectionsMarshal.AsSpan(entries)[head..]);
    }

    public LogEntry this[LogIndex index]
    {
        get
        {
            Invariant.Check(index > Start.Index && index <= LastIndex, "the log contains the entry");
            return At(index);
        }
    }

    /// <summary>
    /// Appends a batch. The log must already contain the entry that precedes the batch. Existing entries that conflict with the batch are
    /// removed first. If there is no conflict, all existing entries stay, because a delayed request must not shorten the log (§3.5).
    /// </summary>
    /// <returns>The entries that were added. Any old entries at or after the index of the first added entry have been removed.</returns>
    public EntryBatch Append(EntryBatch batch)
    {
        Invariant.Check(!batch.IsEmpty && batch.First.Index <= LastIndex.Next(), "there is no gap between the log and a new batch");
        var known = 0;
        while (known < batch.Count && (batch[known].Index <= Start.Index || Contains(batch[known].Id)))
        {
            known++;
        }

        if (known == batch.Count)
        {
            return EntryBatch.Empty;
        }

        if (known > 0)
        {
            batch = new EntryBatch(batch.Entries[known..].ToArray());
        }

        if (batch.First.Index <= LastIndex)
        {
            RemoveFrom(batch.First.Index);
        }

        NoteTerms(LastEntry, batch.Entries);
        entries.AddRange(batch.Entries);

        RetainedBytes += batch.Size;
        UnappliedBytes += batch.Size;
        pending.Add(new PendingBatch { Batch = batch, DurableTo = batch.Last.Index });
        PendingBytes += batch.Size;
        Remember(batch);
        return batch;
    }

    /// <summary>
    /// Calls <paramref name="write"/> for each batch that the journal has not received yet. The callback returns the sequence number of the
    /// journal write.
    /// </summary>
    public void TakeUnwritten(Func<EntryBatch, long> write)
    {
        foreach (var batch in pending)
        {
            if (batch.Sequence == 0)
            {
                batch.Sequence = write(batch.Batch);
            }
        }
    }

    /// <summary>Called when the journal has made its writes up to <paramref name="sequence"/> durable.</summary>
    public void OnPersisted(long sequence)
    {
        var done = 0;
        while (done < pending.Count && pending[done].Sequence != 0 && pending[done].Sequence <= sequence)
        {
            DurableIndex = LogIndex.Max(DurableIndex, pending[done].DurableTo);
            PendingBytes -= pending[done].Batch.Size;
            done++;
        }

        pending.RemoveRange(0, done);
        Invariant.Check(DurableIndex <= LastIndex, "only entries in the log count as durable");
    }

    public void CommitTo(LogIndex index)
    {
        if (index <= CommitIndex)
        {
            return;
        }

        Invariant.Check(index <= LastIndex, "only entries in the log are committed");
        CommitIndex = index;
    }

    /// <summary>Returns the next entries to apply; null if there are none.</summary>
    /// <param name="maxBytes">About how many bytes of entries to return.</param>
    /// <param name="durableOnly">
    /// Whether to return only entries that are durable on this server. Applying a committed entry is always safe, because a majority has
    /// the entry. But as long as the disk works, the checkpoint must not get ahead of the journal, so the caller sets this flag.
    /// </param>
    public EntryBatch? TakeCommitted(long maxBytes, bool durableOnly)
    {
        var to = durableOnly ? LogIndex.Min(CommitIndex, DurableIndex) : CommitIndex;
        if (to <= AppliedIndex)
        {
            return null;
        }

        var batch = Slice(AppliedIndex.Next(), to, maxBytes);
        AppliedIndex = batch.Last.Index;
        UnappliedBytes -= batch.Size;
        return batch;
    }

    /// <summary>
    /// Returns consecutive entries, starting at <paramref name="from"/>. Their total size is limited to about <paramref name="maxBytes"/>,
    /// but the result always has at least one entry.
    /// </summary>
    public EntryBatch Slice(LogIndex from, LogIndex to, long maxBytes)
    {
        Invariant.Check(from > Start.Index && from <= to && to <= LastIndex, "the log contains the entries");
        foreach (var recent in recentBatches)
        {
            if (recent.First.Index == from && recent.Last.Index <= to && (recent.Count == 1 || recent.Encoded.Length <= maxBytes))
            {
                return recent;
            }
        }

        return Merge(from, to, maxBytes);
    }

    /// <summary>Like <see cref="Slice"/>, but does not stop at the end of a recent batch. The result must be encoded anew.</summary>
    internal EntryBatch Merge(LogIndex from, LogIndex to, long maxBytes)
    {
        var first = Position(from);
        var last = Position(to);
        var count = 0;
        var bytes = 0L;
        while (first + count <= last && (count == 0 || bytes + entries[first + count].Size <= maxBytes))
        {
            bytes += entries[first + count].Size;
            count++;
        }

        return new EntryBatch(CollectionsMarshal.AsSpan(entries).Slice(first, count).ToArray());
    }

    /// <summary>
    /// Returns the last entry at or before <paramref name="index"/> whose term is not above <paramref name="term"/>. This is used for fast
    /// backtracking. Suppose that another server's log has an entry with the given index and term. Up to that index, the returned entry is
    /// then the last one that the two logs can have in common.
    /// </summary>
    public EntryId LastEntryNotAbove(LogIndex index, Term term)
    {
        index = LogIndex.Min(index, LastIndex);
        while (index > Start.Index && At(index).Term > term)
        {
            index = index.Previous();
        }

        return index <= Start.Index ? Start : At(index).Id;
    }

    /// <summary>Removes the entries up to and including <paramref name="index"/>, because a checkpoint contains their effects.</summary>
    public void TrimTo(LogIndex index)
    {
        Invariant.Check(index <= AppliedIndex, "only applied entries are trimmed");
        if (index <= Start.Index)
        {
            return;
        }

        var start = At(index).Id;
        var trimmed = (int)(index - Start.Index);
        for (var i = head; i < head + trimmed; i++)
        {
            RetainedBytes -= entries[i].Size;
            entries[i] = default;
        }

        head += trimmed;
        Start = start;
        if (head > entries.Count / 2)
        {
            entries.RemoveRange(0, head);
            head = 0;
        }

        while (recentBatches.Count > 0 && recentBatches.Peek().First.Index <= index)
        {
            recentBatches.Dequeue();
        }
    }

    /// <summary>
    /// Returns the index up to which the log can be trimmed after a checkpoint at <paramref name="checkpoint"/>. The last
    /// <paramref name="retainedEntries"/> entries stay, or fewer if their size exceeds <paramref name="retainedBytes"/>.
    /// </summary>
    public LogIndex TrimPoint(LogIndex checkpoint, long retainedEntries, long retainedBytes)
    {
        var limit = LogIndex.Min(checkpoint, LogIndex.Min(AppliedIndex, DurableIndex));
        var index = Start.Index;
        var bytes = RetainedBytes;
        while (index < limit && (LastIndex - index > retainedEntries || bytes > retainedBytes))
        {
            index = index.Next();
            bytes -= At(index).Size;
        }

        return index;
    }

    /// <summary>Discards the whole log, because a snapshot has replaced it (§5, figure 5.3).</summary>
    public void ResetTo(EntryId snapshot)
    {
        Invariant.Check(snapshot.Index > CommitIndex, "a snapshot replaces only a log that lags behind it");
        entries.Clear();
        recentBatches.Clear();
        pending.Clear();
        PendingBytes = 0;
        head = 0;
        RetainedBytes = 0;
        UnappliedBytes = 0;
        Start = snapshot;
        CommitIndex = snapshot.Index;
        AppliedIndex = snapshot.Index;
        DurableIndex = snapshot.Index;
        RecallTerms(TermHistory.Empty);
    }

    private void RemoveFrom(LogIndex index)
    {
        Invariant.Check(index > CommitIndex, "a committed entry is never removed");
        var position = Position(index);
        for (var i = position; i < entries.Count; i++)
        {
            RetainedBytes -= entries[i].Size;
            UnappliedBytes -= entries[i].Size;
        }

        entries.RemoveRange(position, entries.Count - position);
        Terms = Terms.Through(LastEntry);
        recentBatches.Clear();
        DurableIndex = LogIndex.Min(DurableIndex, index.Previous());
        foreach (var batch in pending)
        {
            // The writes of these batches may still complete. But these writes must not make the removed entries count as durable, because
            // a later write will overwrite those entries on disk. This holds even if the same entries are appended again later.
            batch.DurableTo = LogIndex.Min(batch.DurableTo, index.Previous());
        }
    }

    private void Remember(EntryBatch batch)
    {
        if (recentBatches.Count == RememberedBatches)
        {
            recentBatches.Dequeue();
        }

        recentBatches.Enqueue(batch);
    }

    private void NoteTerms(EntryId previous, ReadOnlySpan<LogEntry> following)
    {
        foreach (ref readonly var entry in following)
        {
            if (entry.Term != previous.Term)
            {
                Terms = Terms.Begin(previous, entry);
            }

            previous = entry.Id;
        }
    }

    private int Position(LogIndex index) => head + (int)(index - Start.Index) - 1;

    private LogEntry At(LogIndex index) => entries[Position(index)];

    private sealed class PendingBatch
    {
        public required EntryBatch Batch { get; init; }

        /// <summary>
        /// The sequence number of the journal write that stores the batch; zero if the journal has not received the batch yet.
        /// </summary>
        public long Sequence { get; set; }

        /// <summary>
        /// The highest index that becomes durable with this batch. This index is lowered if entries of the batch are removed from the log.
        /// </summary>
        public LogIndex DurableTo { get; set; }
    }
}
