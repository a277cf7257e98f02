using System.Collections.Concurrent;
using System.Threading.Channels;
using Keva.Node.Dispatch;

namespace Keva.Etcd.Calls;

/// <summary>
/// Wakes a stream only when the current actor's turn is over. By then, all watches of the stream have the change, so their events share
/// one write to the connection. Thread-safe.
/// </summary>
internal sealed class StreamSignal
{
    private static readonly PendingSignals Pending = new();

    private readonly Channel<bool> wakeUps = Channel.CreateUnbounded<bool>(new UnboundedChannelOptions { SingleReader = true });
    private bool isSet;

    public void Set()
    {
        if (!Interlocked.Exchange(ref isSet, value: true))
        {
            Pending.Add(this);
        }
    }

    public void Close() => wakeUps.Writer.TryComplete();

    /// <summary>Returns false after <see cref="Close"/>.</summary>
    public ValueTask<bool> WaitAsync() => wakeUps.Reader.WaitToReadAsync(CancellationToken.None);

    /// <summary>Call this after each wait, before looking for work.</summary>
    public void Reset()
    {
        wakeUps.Reader.TryRead(out _);
        Interlocked.Exchange(ref isSet, value: false);
    }

    // A turn can put off only a few items of work, so all signals share one item.
    private sealed class PendingSignals : IThreadPoolWorkItem
    {
        // The connections of these streams send before further streams wake. Otherwise all streams would fill buffers at the same time,
        // and the pool of buffers would run out.
        private const int SignalsAtOnce = 8;

        private readonly ConcurrentQueue<StreamSignal> signals = new();
        private bool isScheduled;

        public void Add(StreamSignal signal)
        {
            signals.Enqueue(signal);
            if (!Interlocked.Exchange(ref isScheduled, value: true))
            {
                Turns.Continue(this);
            }
        }

        public void Execute()
        {
            Interlocked.Exchange(ref isScheduled, value: false);
            for (var left = SignalsAtOnce; left > 0 && signals.TryDequeue(out var signal); left--)
            {
                signal.wakeUps.Writer.TryWrite(item: true);
            }

            if (!signals.IsEmpty && !Interlocked.Exchange(ref isScheduled, value: true))
            {
                ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
            }
        }
    }
}
