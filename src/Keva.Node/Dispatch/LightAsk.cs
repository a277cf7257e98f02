using System.Runtime.CompilerServices;
using Akka.Actor;

namespace Keva.Node.Dispatch;

/// <summary>
/// A cheap Ask for client requests, which arrive by the tens of thousands each second. Akka's own Ask would create an actor path and a
/// registered temporary actor for each request, and wake another thread for each answer.
/// </summary>
internal static class LightAsk
{
    /// <summary>Sends <paramref name="message"/> and returns the first answer as a task.</summary>
    /// <param name="receiver">A local actor.</param>
    /// <param name="message">The question.</param>
    /// <param name="timeout">Always required, because an actor that has stopped does not answer.</param>
    /// <param name="clock">Measures the timeout.</param>
    /// <param name="inTurn">
    /// If true, the caller continues on the thread of the answering actor, after that actor has handled its queued messages. No other
    /// thread then has to wake up. Only callers that never block may pass true.
    /// </param>
    /// <param name="onTimeout">Creates the answer for a question that has timed out.</param>
    public static Task<T> AskLightly<T>(
        this IActorRef receiver, object message, TimeSpan timeout, TimeProvider clock, bool inTurn, Func<object, T> onTimeout)
    {
        var request = new PendingAsk<T>(((IInternalActorRef)receiver).Provider, message, timeout, clock, inTurn, onTimeout);
        receiver.Tell(message, request);
        return request.Answer;
    }

    /// <summary>Returns null if no answer comes in time, or if the answer has another type.</summary>
    public static async Task<T?> AskWithinAsync<T>(this IActorRef receiver, object message, TimeSpan timeout, TimeProvider clock)
        where T : class => await receiver.AskLightly<object?>(message, timeout, clock, inTurn: false, static _ => null) as T;

    /// <summary>
    /// The sender of a question. It is not registered with the actor system, so nothing needs to be cleaned up after the answer.
    /// </summary>
    private sealed class PendingAsk<T> : MinimalActorRef, IThreadPoolWorkItem
    {
        private readonly TaskCompletionSource<T> completion;
        private readonly IActorRefProvider provider;
        private readonly object request;
        private readonly bool inTurn;
        private readonly Func<object, T> onTimeout;
        private readonly ITimer timer;
        private ActorPath? path;
        private object? answer;
        private int isCompleted;

        public PendingAsk(
            IActorRefProvider provider, object request, TimeSpan timeout, TimeProvider clock, bool inTurn, Func<object, T> onTimeout)
        {
            this.provider = provider;
            this.request = request;
            this.inTurn = inTurn;
            this.onTimeout = onTimeout;
            completion = new TaskCompletionSource<T>(
                inTurn ? TaskCreationOptions.None : TaskCreationOptions.RunContinuationsAsynchronously);

            // This timer has no finalizer. The finalizer of a System.Threading.Timer would make each request more expensive.
            timer = clock.CreateTimer(static self => ((PendingAsk<T>)self!).OnTimeout(), this, timeout, Timeout.InfiniteTimeSpan);
        }

        public Task<T> Answer => completion.Task;

        public override ActorPath Path => path ??= provider.TempPath();

        public override IActorRefProvider Provider => provider;

        public void Execute()
        {
            switch (answer)
            {
                case T wanted:
                    completion.TrySetResult(wanted);
                    break;
                case Status.Failure failure:
                    completion.TrySetException(failure.Cause);
                    break;
                default:
                    completion.TrySetException(
                        new ArgumentException($"the answer to {request.GetType()} is a {answer?.GetType()}, not a {typeof(T)}"));
                    break;
            }
        }

        // Does not use the actor path, because the path is created on first use and most requests never need one.
        public override int GetHashCode() => RuntimeHelpers.GetHashCode(this);

        public override bool Equals(object? obj) => ReferenceEquals(this, obj);

        protected override void TellInternal(object message, IActorRef sender)
        {
            // The answer can race with the timeout. Whichever gets here first completes the task.
            if (Interlocked.Exchange(ref isCompleted, 1) != 0)
            {
                provider.DeadLetters.Tell(message, sender);
                return;
            }

            timer.Dispose();
            answer = message;
            if (inTurn)
            {
                Turns.Continue(this, next: true);
            }
            else
            {
                Execute();
            }
        }

        private void OnTimeout()
        {
            // Do not dispose of the timer here: the constructor may not have stored it yet. A timer that fires only once needs no disposal
            // after it has fired.
            if (Interlocked.Exchange(ref isCompleted, 1) == 0)
            {
                completion.TrySetResult(onTimeout(request));
            }
        }
    }
}
