using Akka.Actor;
using Akka.Actor.Internal;
using Akka.Dispatch.SysMsg;

namespace Keva.Node.Transport.Associations;

/// <summary>
/// A local reference without an actor, like a <see cref="MinimalActorRef"/>. Akka.Remote never caches the path of a minimal reference, and
/// parses that path again for each message. The base class here is the simplest other one to which Akka.Remote delivers messages.
/// </summary>
internal abstract class CacheableActorRef(ActorSystem system, ActorPath path)
    : RepointableActorRef((ActorSystemImpl)system, props: null, dispatcher: null, mailboxType: null, ActorRefs.Nobody, path)
{
    public override bool IsLocal => true;

    public override bool IsTerminated => false;

    public override IInternalActorRef Parent => ActorRefs.Nobody;

    public override IEnumerable<IActorRef> Children => [];

    public override IActorRef GetChild(IReadOnlyList<string> name) => name.All(string.IsNullOrEmpty) ? this : ActorRefs.Nobody;

    public override IInternalActorRef GetSingleChild(string name) => ActorRefs.Nobody;

    public override void SendSystemMessage(ISystemMessage message)
    {
        // There is no actor to watch or to supervise.
    }

    public override void Stop()
    {
        // There is no actor to stop.
    }

    protected abstract override void TellInternal(object message, IActorRef sender);
}
