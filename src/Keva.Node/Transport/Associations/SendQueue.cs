using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Threading.Tasks.Sources;
using Keva.Node.Dispatch;

namespace Keva.Node.Transport.Associations;

/// <summary>
/// A queue of payloads that are waiting to be sent. Many threads may add payloads; one reader takes them. When an actor adds a payload, the
/// waiting reader continues on that actor's thread as soon as the actor's turn (its run through its mailbox) ends. So everything added in
/// that turn is sent together, and no other thread has to wake up.
/// </summary>
internal sealed class SendQueue : IValueTaskSource, IThreadPoolWorkItem
{
    private const int Idle = 0;
    private const int Waiting = 1;
    private const int Signalled = 2;

    private readonly ConcurrentQueue<OutgoingFrame> payloads = new();
    private ManualResetValueTaskSourceCore<bool> waiter;
    private int state;
    private volatile bool isComplete;

    /// <summary>Returns false if the queue is complete.</summary>
    public bool TryAdd(OutgoingFrame payload)
    {
        if (isComplete)
        {
            return false;
        }

        payloads.Enqueue(payload);
        Signal();
        return true;
    }

    public bool TryTake(out OutgoingFrame payload) => payloads.TryDequeue(out payload);

    /// <summary>Waits for a payload. Returns false if the queue is complete and empty. Only one reader may wait at a time.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<bool> WaitAsync()
    {
        while (payloads.IsEmpty)
        {
            if (isComplete)
            {
                return false;
            }

            await SignalAsync();
        }

        return true;
    }

    /// <summary>Closes the queue for new payloads.</summary>
    public void Complete()
    {
        isComplete = true;
        Signal();
    }

    void IThreadPoolWorkItem.Execute() => waiter.SetResult(true);

    void IValueTaskSource.GetResult(short token) => waiter.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => waiter.GetStatus(token);

    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? argument, short token, ValueTaskSourceOnCompletedFlags flags) =>
        waiter.OnCompleted(continuation, argument, token, flags);

    private void Signal()
    {
        if (Interlocked.Exchange(ref state, Signalled) == Waiting)
        {
            // This write may erase a signal that another thread has just set. That does no harm: the reader is about to wake up, and finds
            // that thread's payload, too.
            Volatile.Write(ref state, Idle);
            Turns.Continue(this, next: true);
        }
    }

    /// <summary>Waits for the next signal. If there was a signal since the last call, returns at once.</summary>
    private ValueTask SignalAsync()
    {
        waiter.Reset();
        if (Interlocked.CompareExchange(ref state, Waiting, Idle) == Idle)
        {
            return new ValueTask(this, waiter.Version);
        }

        // A signal has come since the last call. Resetting the state erases all signals so far. Use a full fence, so that the reader's next
        // check of the queue sees every payload that was added before those signals.
        Interlocked.Exchange(ref state, Idle);
        return ValueTask.CompletedTask;
    }
}
