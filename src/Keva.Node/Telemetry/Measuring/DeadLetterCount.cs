using Akka.Actor;
using Akka.Event;

namespace Keva.Node.Telemetry.Measuring;

/// <summary>
/// Counts the messages in an actor system that could not be delivered. This object subscribes to the event stream directly, so it needs no
/// actor.
/// </summary>
internal sealed class DeadLetterCount : MinimalActorRef
{
    private long count;

    public DeadLetterCount(ActorSystem system)
    {
        Provider = ((ExtendedActorSystem)system).Provider;
        Path = Provider.TempPath();
        system.EventStream.Subscribe(this, typeof(DeadLetter));
    }

    public long Value => Interlocked.Read(ref count);

    public override ActorPath Path { get; }

    public override IActorRefProvider Provider { get; }

    protected override void TellInternal(object message, IActorRef sender) => Interlocked.Increment(ref count);
}
