using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using System.Threading.Channels;
using Keva.Node.Base;
using Keva.Node.Contracts;
using Keva.Node.Watching;

namespace Keva.Node.Memory;

/// <summary>
/// Limits the memory that unread changes take, for all watchers of a node together. A change counts once, however many watchers wait for
/// it. Above the limit, the watches that have waited longest are ended. Any thread may use this class.
/// </summary>
internal sealed class WatchBacklog(long maxBytes)
{
    // A watcher's references to one batch of changes.
    private const int BytesPerSlot = 32;

    // A batch without its records, and each change in the batch.
    private const int BytesPerBatch = 176;
    private const int BytesPerChange = 64;

    // Encodings are kept only below this fraction of the limit, so that they leave most of the memory to the changes of slow watchers.
    private const int ShareOfEncodings = 8;

    private readonly Lock gate = new();
    private readonly PinnedMemory records = new();
    private readonly Dictionary<KeyChanges, UnreadBatch> batches = new(ReferenceEqualityComparer.Instance);
    private readonly HashSet<Queue> queues = [];
    private long listBytes;
    private long lastNumber;
    private long endedWatches;
    private long clients;

    public long Bytes => Volatile.Read(ref listBytes) + records.Bytes;

    /// <summary>How many watches were ended because their clients did not read.</summary>
    public long EndedWatches => Volatile.Read(ref endedWatches);

    /// <summary>How many clients watch keys through this node, in whichever groups.</summary>
    public long Clients => Volatile.Read(ref clients);

    private bool HasRoomForEncodings => Bytes < maxBytes / ShareOfEncodings;

    /// <param name="maxBatches">How many batches of changes the queue holds.</param>
    public Queue Open(int maxBatches)
    {
        var queue = new Queue(this, maxBatches);
        lock (gate)
        {
            queues.Add(queue);
        }

        return queue;
    }

    private UnreadBatch Hold(KeyChanges batch)
    {
        listBytes += BytesPerSlot;
        var unread = CollectionsMarshal.GetValueRefOrAddDefault(batches, batch, out _) ??= new UnreadBatch(batch);
        if (unread.Readers++ == 0)
        {
            listBytes += BytesPerBatch + ((long)BytesPerChange * batch.Changes.Count);
            foreach (var change in batch.Changes)
            {
                records.Hold(change.Record.Key);
                records.Hold(change.Previous.IsNone ? default : change.Previous.Key);
            }
        }

        return unread;
    }

    private void Release(UnreadBatch unread)
    {
        listBytes -= BytesPerSlot;
        if (--unread.Readers == 0)
        {
            var batch = unread.Batch;
            batches.Remove(batch);
            listBytes -= BytesPerBatch + ((long)BytesPerChange * batch.Changes.Count) + unread.EncodedBytes;
            foreach (var change in batch.Changes)
            {
                records.Release(change.Record.Key);
                records.Release(change.Previous.IsNone ? default : change.Previous.Key);
            }
        }
    }

    /// <summary>Returns the encoding that counts. Two threads may have encoded the batch at the same time.</summary>
    private byte[] Keep(UnreadBatch unread, EventFormat format, byte[] encoded)
    {
        lock (gate)
        {
            if (unread.Readers > 0 && unread.Find(format) is null)
            {
                unread.Add(format, encoded);
                listBytes += encoded.Length;
            }

            return unread.Find(format) ?? encoded;
        }
    }

    /// <summary>Call this before a batch is added. So a batch of any size reaches the watchers that have read everything before.</summary>
    private void EnforceLimit(KeyChanges next)
    {
        if (Bytes <= maxBytes || batches.ContainsKey(next))
        {
            return;
        }

        foreach (var queue in queues.Where(queue => queue.IsLagging).OrderBy(queue => queue.OldestNumber).ToArray())
        {
            queue.EndAsTooSlow();
            if (Bytes <= maxBytes)
            {
                return;
            }
        }
    }

    /// <summary>The changes for one watcher. A batch counts as unread until the reader asks for the next one.</summary>
    internal sealed class Queue : Channel<KeyChanges>, IDisposable
    {
        private readonly WatchBacklog backlog;
        private readonly int maxBatches;
        private readonly Queue<(UnreadBatch Batch, long Number)> unread = new();

        // Lets a reader wait. It has an item while a batch is unread, unless the reader listens instead.
        private readonly Channel<bool> signal = Channel.CreateBounded<bool>(1);
        private readonly CancellationTokenSource tooSlow = new();
        private long? writtenThrough;
        private Func<long, bool>? continuation;
        private volatile UnreadBatch? reading;
        private volatile Action? onChanged;
        private long readingNumber;
        private bool isSignalled;
        private bool isClosed;
        private bool isEnded;
        private bool isClientWatch;

        public Queue(WatchBacklog backlog, int maxBatches)
        {
            this.backlog = backlog;
            this.maxBatches = maxBatches;
            (Reader, Writer) = (new QueueReader(this), new QueueWriter(this));
        }

        /// <summary>Cancelled when the watch is ended because its reader is too slow.</summary>
        public CancellationToken TooSlow => tooSlow.Token;

        /// <summary>
        /// The function is called once, when the first writer ends the watch, with the last revision that it has written. If it returns
        /// true, the queue stays open for another writer.
        /// </summary>
        public void ContinueWith(Func<long, bool> tryContinue) => continuation = tryContinue;

        public bool IsLagging => reading is not null || unread.Count > 0;

        public long OldestNumber => reading is null ? unread.Peek().Number : readingNumber;

        /// <summary>Counts the changes that a new watcher has missed. They do not go through its queue.</summary>
        public static void CountMissed(ChannelWriter<KeyChanges> watcher, KeyChanges missed) =>
            (watcher as QueueWriter)?.CountMissed(missed);

        /// <summary>Ends the watch of a reader whose queue is full.</summary>
        public static void EndAsTooSlow(ChannelWriter<KeyChanges> watcher)
        {
            (watcher as QueueWriter)?.EndAsTooSlow();
            watcher.TryComplete();
        }

        /// <summary>Counts this watch among the <see cref="Clients"/> until it ends.</summary>
        public void CountClient()
        {
            lock (backlog.gate)
            {
                isClientWatch = !isEnded;
                backlog.clients += isClientWatch ? 1 : 0;
            }
        }

        public void Dispose()
        {
            lock (backlog.gate)
            {
                End();
            }
        }

        internal void EndAsTooSlow()
        {
            if (!isEnded)
            {
                End();
                backlog.endedWatches++;

                // The callbacks close a connection, and must not run within the lock.
                _ = tooSlow.CancelAsync();
            }
        }

        private void End()
        {
            backlog.clients -= isClientWatch && !isEnded ? 1 : 0;
            isEnded = true;
            isClosed = true;
            backlog.queues.Remove(this);
            FinishReading();

            // The reader gets no further change, so it sees no gap.
            while (unread.TryDequeue(out var dropped))
            {
                backlog.Release(dropped.Batch);
            }

            UpdateSignal();
        }

        private (UnreadBatch Batch, long Number) Hold(KeyChanges batch) => (backlog.Hold(batch), ++backlog.lastNumber);

        private void BeginReading((UnreadBatch Batch, long Number) next)
        {
            reading = next.Batch;
            readingNumber = next.Number;
        }

        private void FinishReading()
        {
            if (reading is { } finished)
            {
                reading = null;
                backlog.Release(finished);
            }
        }

        private void UpdateSignal()
        {
            if (isSignalled != (unread.Count > 0 && onChanged is null))
            {
                isSignalled = !isSignalled;
                _ = isSignalled ? signal.Writer.TryWrite(item: true) : signal.Reader.TryRead(out _);
            }

            if (isClosed && unread.Count == 0)
            {
                signal.Writer.TryComplete();
            }
        }

        private sealed class QueueWriter(Queue queue) : ChannelWriter<KeyChanges>
        {
            public void CountMissed(KeyChanges missed)
            {
                lock (queue.backlog.gate)
                {
                    queue.writtenThrough = missed.Revision;
                    if (missed.Changes.Count > 0 && !queue.isEnded)
                    {
                        queue.backlog.EnforceLimit(missed);
                        queue.BeginReading(queue.Hold(missed));
                    }
                }
            }

            public void EndAsTooSlow()
            {
                lock (queue.backlog.gate)
                {
                    queue.EndAsTooSlow();
                }
            }

            public override bool TryWrite(KeyChanges item)
            {
                lock (queue.backlog.gate)
                {
                    queue.backlog.EnforceLimit(item);
                    if (queue.isClosed || queue.unread.Count >= queue.maxBatches)
                    {
                        return false;
                    }

                    queue.writtenThrough = Math.Max(queue.writtenThrough ?? 0, item.Revision);
                    queue.unread.Enqueue(queue.Hold(item));
                    queue.UpdateSignal();
                }

                queue.onChanged?.Invoke();
                return true;
            }

            public override bool TryComplete(Exception? error = null)
            {
                Func<long, bool>? tryContinue;
                long? revision;
                lock (queue.backlog.gate)
                {
                    tryContinue = queue.isEnded ? null : queue.continuation;
                    revision = queue.writtenThrough;
                    queue.continuation = null;
                }

                if (revision is not null && tryContinue?.Invoke(revision.Value) == true)
                {
                    return true;
                }

                bool wasOpen;
                lock (queue.backlog.gate)
                {
                    wasOpen = !queue.isClosed;
                    queue.isClosed = true;
                    queue.UpdateSignal();
                }

                queue.onChanged?.Invoke();
                return wasOpen;
            }

            public override ValueTask<bool> WaitToWriteAsync(CancellationToken cancellationToken = default) =>
                ValueTask.FromResult(!queue.isClosed);
        }

        private sealed class QueueReader(Queue queue) : ChannelReader<KeyChanges>, IWatchQueue
        {
            public override Task Completion { get; } = queue.signal.Reader.Completion;

            public override bool CanCount => true;

            public override int Count
            {
                get
                {
                    // Without the lock, a reader could find that its batches are gone before it sees the watch's end.
                    lock (queue.backlog.gate)
                    {
                        return queue.unread.Count;
                    }
                }
            }

            public override bool CanPeek => true;

            public override bool TryPeek([MaybeNullWhen(false)] out KeyChanges item)
            {
                lock (queue.backlog.gate)
                {
                    item = queue.unread.TryPeek(out var next) ? next.Batch.Batch : null;
                    return item is not null;
                }
            }

            public override bool TryRead([MaybeNullWhen(false)] out KeyChanges item)
            {
                lock (queue.backlog.gate)
                {
                    queue.FinishReading();
                    if (queue.unread.TryDequeue(out var next))
                    {
                        queue.BeginReading(next);
                        queue.UpdateSignal();
                    }

                    item = queue.reading?.Batch;
                    return item is not null;
                }
            }

            public override ValueTask<bool> WaitToReadAsync(CancellationToken cancellationToken = default)
            {
                FinishReading();
                return queue.signal.Reader.WaitToReadAsync(cancellationToken);
            }

            public void Listen(Action onChanged)
            {
                lock (queue.backlog.gate)
                {
                    queue.onChanged = onChanged;
                }
            }

            public void FinishReading()
            {
                if (queue.reading is not null)
                {
                    lock (queue.backlog.gate)
                    {
                        queue.FinishReading();
                    }
                }
            }

            public byte[]? EncodeOnce<TState>(KeyChanges batch, EventFormat format, TState state, Func<KeyChanges, TState, byte[]> encode)
            {
                if (queue.reading is not { } current || !ReferenceEquals(current.Batch, batch))
                {
                    return null;
                }

                return current.Find(format) ?? (current.Readers > 1 && queue.backlog.HasRoomForEncodings
                    ? queue.backlog.Keep(current, format, encode(batch, state))
                    : null);
            }
        }
    }
}
