using Akka.Actor;

namespace Keva.Node.Dispatch;

/// <summary>
/// Creates Props from a function. Akka's <c>Props.Create</c> takes an expression instead, and compiles it for each new actor.
/// </summary>
internal static class ActorProps
{
    /// <param name="factory">
    /// Runs inside the new actor, so <c>Self</c>, <c>Sender</c> and <c>Context</c> belong to the new actor. If the function needs the
    /// caller's <c>Self</c>, <c>Sender</c> or <c>Context</c>, copy the value into a variable first.
    /// </param>
    public static Props Create<T>(Func<T> factory)
        where T : ActorBase => Props.CreateBy(new Producer<T>(factory));

    private sealed class Producer<T>(Func<T> factory) : IIndirectActorProducer
        where T : ActorBase
    {
        public Type ActorType => typeof(T);

        public ActorBase Produce() => factory();

        public void Release(ActorBase actor)
        {
            // Nothing to do: actors release their resources in PostStop.
        }
    }
}
