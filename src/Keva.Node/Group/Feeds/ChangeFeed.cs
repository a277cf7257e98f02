using System.Buffers;
using Keva.Store;
using Keva.Store.Backups;
using Keva.Store.Spaces;

namespace Keva.Node.Group.Feeds;

/// <summary>
/// The latest changes of one replica, for the nodes that write them into their backup directories. The replica never waits for a reader:
/// a reader that falls too far behind learns that changes are gone. The store actor writes, and <see cref="ChangeFeeds"/> reads.
/// </summary>
/// <param name="state">Says whether the replica is <see cref="FeedState.Live"/>, or must not be read at all.</param>
internal sealed class ChangeFeed(ChangeFeeds node, uint group, Func<FeedState> state) : IChangeSink
{
    private readonly Queue<FeedChunk> chunks = new();
    private ChangeRecorder? recorder;
    private FeedChunk? newest;
    private SpaceTable spaces = SpaceTable.Empty;
    private FeedHead? head;
    private FeedPosition last;

    // The feed has all changes after this position.
    private FeedPosition from;

    /// <summary>When the replica stopped; null while it runs.</summary>
    public long? ClosedAt { get; private set; }

    public long Bytes { get; private set; }

    public FeedChunk? Oldest => chunks.TryPeek(out var oldest) ? oldest : null;

    private bool IsMain => group == RaftGroup.Main.Number;

    /// <summary>Begins a batch of entries. Returns null if nobody wants its changes.</summary>
    public ChangeRecorder? BeginBatch() => recorder = node.IsWanted ? recorder ?? new ChangeRecorder(this, group) : null;

    public void EndBatch(StateMachine applied) => Publish(applied, hasAllChanges: recorder is not null);

    /// <summary>Begins anew, with a state that was loaded from a checkpoint or a snapshot.</summary>
    public void Restart(StateMachine loaded) => Publish(loaded, hasAllChanges: false);

    /// <summary>The changes stay for a while, because no other replica may have the last changes of a deleted group.</summary>
    public void Close()
    {
        lock (node.Gate)
        {
            ClosedAt = node.Timestamp;
        }
    }

    /// <summary>Frees the changes that are too old, in all feeds of the node.</summary>
    public void Tick() => node.DropOld();

    public void Add(long index, in Change change)
    {
        lock (node.Gate)
        {
            last = new FeedPosition(index, index == last.Index ? last.Count + 1 : 1);
            if (newest?.TryAdd(last, change) != true)
            {
                chunks.Enqueue(newest = new FeedChunk(change) { ChangedAt = node.Timestamp });
                newest.TryAdd(last, change);
                Bytes += newest.Capacity;
                node.OnAllocated(newest.Capacity);
            }
        }
    }

    public void Break(long index)
    {
        lock (node.Gate)
        {
            Clear(FeedPosition.After(index));
        }
    }

    /// <summary>The caller must hold the node's lock.</summary>
    public FeedPage Read(FeedPosition? after, int maxBytes)
    {
        var present = ClosedAt is null ? state() : FeedState.Stale;
        if (head is null || present == FeedState.Missing)
        {
            return FeedPage.Missing;
        }

        present = IsMain || spaces.IsEmpty ? present : FeedState.Ended;
        if (after is { } position)
        {
            return from.IsAfter(position) ? new FeedPage(FeedState.Compacted) : ReadPage(present, position, maxBytes);
        }

        var groups = new ArrayBufferWriter<byte>();
        if (IsMain)
        {
            new Change(ChangeKind.Groups, head.Revision) { Value = GroupList.Of(spaces).Encode() }.AppendTo(groups);
        }

        return new FeedPage(present, groups.WrittenMemory, FeedPosition.After(head.Index), head);
    }

    /// <summary>The caller must hold the node's lock.</summary>
    public void DropOldest()
    {
        var dropped = chunks.Dequeue();
        from = dropped.End.IsAfter(from) ? dropped.End : from;
        newest = chunks.Count > 0 ? newest : null;
        Bytes -= dropped.Capacity;
        node.OnFreed(dropped.Capacity);
    }

    /// <summary>The caller must hold the node's lock.</summary>
    public void Clear(FeedPosition next)
    {
        while (chunks.Count > 0)
        {
            DropOldest();
        }

        from = next;
    }

    private FeedPage ReadPage(FeedState present, FeedPosition position, int maxBytes)
    {
        var start = position;
        FeedChunk[] unread = [.. chunks.Where(chunk => chunk.End.IsAfter(start))];
        var page = unread.Length > 1 ? new ArrayBufferWriter<byte>(maxBytes) : new ArrayBufferWriter<byte>();
        foreach (var chunk in unread)
        {
            if (!chunk.CopyTo(page, maxBytes, ref position))
            {
                return new FeedPage(present, page.WrittenMemory, position);
            }
        }

        var applied = FeedPosition.After(head!.Index);
        return new FeedPage(present, page.WrittenMemory, applied.IsAfter(position) ? applied : position, head);
    }

    private void Publish(StateMachine applied, bool hasAllChanges)
    {
        var revision = applied.Revision;
        var next = new FeedHead(applied.AppliedIndex, applied.AppliedTerm, revision, applied.Rounds.Hold?.Revision ?? revision);
        lock (node.Gate)
        {
            var before = head?.Index;
            (head, spaces) = (next, applied.Spaces);
            if (!hasAllChanges)
            {
                Clear(last = FeedPosition.After(next.Index));
            }
            else if (last.Index > before)
            {
                newest?.ChangedAt = node.Timestamp;
            }
        }

        node.NotifyIfFilling();
    }
}
