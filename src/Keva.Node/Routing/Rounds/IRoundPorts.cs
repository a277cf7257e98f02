using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Raft;
using Keva.Store.Rounds;
using Keva.Store.Spaces;

namespace Keva.Node.Routing.Rounds;

/// <summary>The cluster as the classes for rounds see it. They name groups, because a group may be rebuilt during a round.</summary>
internal interface IRoundPorts
{
    /// <summary>Monotonic time.</summary>
    TimeSpan Now { get; }

    /// <summary>The table in this node's replica of group 0.</summary>
    SpaceTable Table { get; }

    /// <summary>The rounds in this node's replica of group 0.</summary>
    RoundState Main { get; }

    /// <summary>The term in which this node leads group 0; null if it does not lead.</summary>
    Term? LedTerm { get; }

    /// <summary>Writes to one group usually keep their order. The answer comes later, on the caller's thread, or never.</summary>
    void Write(string group, ClientWrite write, Action<WriteOutcome> done);
}

internal static class RoundPorts
{
    public static void Write(this IRoundPorts ports, string group, RoundCommand command, Action<WriteOutcome>? done = null) =>
        ports.Write(group, new ClientWrite(command.ToTransaction(), WriteRouting.Forward), done ?? (static _ => { }));
}
