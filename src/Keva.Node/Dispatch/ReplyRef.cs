using System.Runtime.CompilerServices;
using Akka.Actor;

namespace Keva.Node.Dispatch;

/// <summary>
/// Stands in as the sender of a message, and calls an action for each answer. The action runs on the thread of the answering actor. This
/// reference is not registered with the actor system.
/// </summary>
internal sealed class ReplyRef(IActorRefProvider provider, Action<object> onAnswer) : MinimalActorRef
{
    private ActorPath? path;

    public override ActorPath Path => path ??= provider.TempPath();

    public override IActorRefProvider Provider => provider;

    // Does not use the actor path, because the path is created on first use and most requests never need one.
    public override int GetHashCode() => RuntimeHelpers.GetHashCode(this);

    public override bool Equals(object? obj) => ReferenceEquals(this, obj);

    protected override void TellInternal(object message, IActorRef sender) => onAnswer(message);
}
