using Akka.Event;

namespace Keva.Node.Dispatch;

/// <summary>
/// Replaces Akka's logger for the standard output. When the actor system stops, Akka hands that logger all lines that are left in the
/// mailbox of <see cref="ActorSystemLogger"/>, whatever <c>akka.stdout-loglevel</c> says.
/// </summary>
internal sealed class SilentLogger : MinimalLogger
{
    protected override void Log(object message)
    {
    }
}
