using Akka.Actor;
using Keva.Node.Dispatch;

namespace Keva.Tests;

/// <summary>An actor whose behaviour the test supplies.</summary>
internal sealed class ScriptedActor(Action<ScriptedActor, object> handle) : UntypedActor, IWithTimers
{
    public Action<ScriptedActor>? Starting { get; init; }

    public IActorRef Me => Self;

    public IActorRef From => Sender;

    /// <summary>A counter for the test. A restart of the actor resets it.</summary>
    public int Count { get; set; }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(Action<ScriptedActor, object> handle, Action<ScriptedActor>? starting = null) =>
        ActorProps.Create(() => new ScriptedActor(handle) { Starting = starting });

    protected override void OnReceive(object message) => handle(this, message);

    protected override void PreStart() => Starting?.Invoke(this);
}
