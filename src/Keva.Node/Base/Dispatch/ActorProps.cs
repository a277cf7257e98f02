using Akka.Actor;

namespace Keva.Node.Base.Dispatch;

/// <summary>
/// Creates Props from a function. Akka's <c>Props.Create</c> takes an expression instead, and compiles it for each new actor.
/// </summary>
internal static class ActorProps
{
    /// <param name="make">
    /// Runs inside the new actor, so <c>Self</c>, <c>Sender</c> and <c>Context</c> belong to the new actor. If the function needs the
    /// caller's <c>Self</c>, <c>Sender</c> or <c>Context</c>, copy the value into a variable first.
    /// </param>
    public static Props Of<T>(Func<T> make)
        where T : ActorBase => Props.CreateBy(new Producer<T>(make));

    private sealed class Producer<T>(Func<T> make) : IIndirectActorProducer
        where T : ActorBase
    {
        public Type ActorType => typeof(T);

        public ActorBase Produce() => make();

        public void Release(ActorBase actor)
        {
            // Nothing to do: actors release their resources in PostStop.
        }
    }
}
