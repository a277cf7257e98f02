using Akka.Actor;

namespace Keva.Node.Health.Fitness;

/// <summary>Tells a stuck actor from a busy actor. A busy actor may have a long queue, but keeps making steps.</summary>
/// <param name="steps">Returns a count that grows with each message, and during a message that takes long.</param>
internal sealed class ActorProgress(IActorRef actor, Func<long> steps)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(1);

    private (long Steps, TimeSpan Since)? waiting;

    /// <summary>Call this regularly.</summary>
    public bool IsStuck(TimeSpan now)
    {
        var count = steps();
        if (actor is not ActorRefWithCell { Underlying.HasMessages: true })
        {
            waiting = null;
        }
        else if (waiting?.Steps != count)
        {
            waiting = (count, now);
        }

        return now - waiting?.Since >= MaxWait;
    }
}
