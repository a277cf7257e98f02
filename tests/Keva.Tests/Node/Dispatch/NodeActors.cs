using Akka.Actor;
using Keva.Node.Configuration;
using Keva.Node.Hosting;
using Keva.Node.Hosting.Settings;

namespace Keva.Tests.Node.Dispatch;

/// <summary>An actor system with the same dispatcher and scheduler as a node.</summary>
internal sealed class NodeActors : IDisposable
{
    public static readonly TimeSpan Deadline = TimeSpan.FromSeconds(20);

    public ActorSystem System { get; } = ActorSystem.Create(
        "test", ActorSystemConfiguration.Create(SettingsLoader.Load(new StartOptions()).Settings!));

    public IActorRef Spawn(Action<ScriptedActor, object> handle) => System.ActorOf(Tests.ScriptedActor.Props(handle));

    public static T Wait<T>(Task<T> task)
    {
        Assert.True(Task.WhenAny(task).Wait(Deadline), "Did not complete in time");
        return task.GetAwaiter().GetResult();
    }

    public void Dispose() => Assert.True(System.Terminate().Wait(Deadline), "The system did not end");
}
