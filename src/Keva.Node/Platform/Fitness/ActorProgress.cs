using Akka.Actor;

namespace Keva.Node.Platform.Fitness;

/// <summary>Tells a stuck actor from a busy actor. A busy actor may have a long queue, but keeps taking messages.</summary>
/// <param name="received">Returns how many messages the actor has taken.</param>
internal sealed class ActorProgress(IActorRef actor, Func<long> received)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(1);

    private (long Received, TimeSpan Since)? waiting;

    /// <summary>Call this regularly.</summary>
    public bool IsStuck(TimeSpan now)
    {
        var count = received();
        if (actor is not ActorRefWithCell { Underlying.HasMessages: true })
        {
            waiting = null;
        }
        else if (waiting?.Received != count)
        {
            waiting = (count, now);
        }

        return now - waiting?.Since >= MaxWait;
    }
}
