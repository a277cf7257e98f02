using Microsoft.Extensions.Primitives;

namespace Keva.Client.Mirroring;

/// <summary>
/// A change token that runs each callback on the thread pool, even a callback that is registered after the change.
/// <c>ChangeToken.OnChange</c> registers again from within its callback. An ordinary token would run the next callback on the same stack,
/// and that stack overflows if something changes during each callback.
/// </summary>
/// <remarks>
/// If <see cref="HasChanged"/> is true right after a registration, <c>ChangeToken.OnChange</c> assumes that the callback has run. It
/// disposes of the registration, so its own caller can no longer stop that callback. So a late registration hides the change until
/// the callback begins. And once <see cref="HasChanged"/> has returned true, disposing of a registration no longer stops its callback.
/// </remarks>
/// <param name="onFailure">Receives the exception of a callback.</param>
internal sealed class PooledChangeToken(Action<Exception> onFailure, CancellationToken changed) : IChangeToken
{
    private volatile bool hidesChange;
    private volatile bool hasShownChange;

    public bool ActiveChangeCallbacks => true;

    public bool HasChanged
    {
        get
        {
            if (changed.IsCancellationRequested && !hidesChange)
            {
                hasShownChange = true;
            }

            return hasShownChange;
        }
    }

    public IDisposable RegisterChangeCallback(Action<object?> callback, object? state)
    {
        ArgumentNullException.ThrowIfNull(callback);
        if (changed.IsCancellationRequested)
        {
            hidesChange = true;
        }

        var registration = new Registration(this, callback, state, changed);
        registration.Begin();
        return registration;
    }

    private void Run(Action<object?>? callback, object? state)
    {
        hidesChange = false;
        try
        {
            callback?.Invoke(state);
        }
        catch (Exception exception)
        {
            onFailure(exception);
        }
    }

    private sealed class Registration(PooledChangeToken token, Action<object?> callback, object? state, CancellationToken changed)
        : IDisposable, IThreadPoolWorkItem
    {
        [ThreadStatic]
        private static Registration? running;

        private readonly Lock gate = new();
        private CancellationTokenRegistration waiting;
        private Registration? successor;
        private volatile bool isStopped;

        /// <summary>If a callback registers itself again, it must return first: <c>ChangeToken.OnChange</c> fails on an overlap.</summary>
        public void Begin()
        {
            if (running is { successor: null } current && current.Calls(callback, state))
            {
                current.successor = this;
            }
            else
            {
                WaitForChange();
            }
        }

        public void Execute()
        {
            SetRunning(this);
            token.Run(isStopped ? null : callback, state);
            SetRunning(registration: null);
            successor?.WaitForChange();
        }

        public void Dispose()
        {
            if (token.hasShownChange)
            {
                return;
            }

            lock (gate)
            {
                isStopped = true;
                waiting.Unregister();
            }
        }

        private static void SetRunning(Registration? registration) => running = registration;

        private static void Queue(object? registration) =>
            ThreadPool.UnsafeQueueUserWorkItem((Registration)registration!, preferLocal: false);

        private bool Calls(Action<object?> otherCallback, object? otherState) =>
            callback.Equals(otherCallback) && ReferenceEquals(state, otherState);

        private void WaitForChange()
        {
            lock (gate)
            {
                // After the change, even a stopped registration is queued, because it must reveal the change.
                if (!isStopped || changed.IsCancellationRequested)
                {
                    waiting = changed.UnsafeRegister(Queue, this);
                }
            }
        }
    }
}
