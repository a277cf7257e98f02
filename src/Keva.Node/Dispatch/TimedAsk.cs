using Akka.Actor;

namespace Keva.Node.Dispatch;

/// <summary>An Ask whose timeout runs on the caller's clock, so that it also expires in the simulator.</summary>
internal static class TimedAsk
{
    /// <summary>Returns the first answer; null if none comes in time.</summary>
    public static async Task<T?> AskWithinAsync<T>(this IActorRef receiver, object message, TimeSpan timeout, TimeProvider clock)
        where T : class
    {
        var answer = new TaskCompletionSource<T?>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var timer = clock.CreateTimer(_ => answer.TrySetResult(null), state: null, timeout, Timeout.InfiniteTimeSpan);
        receiver.Tell(message, new ReplyRef(((IInternalActorRef)receiver).Provider, reply => answer.TrySetResult(reply as T)));
        return await answer.Task;
    }
}
