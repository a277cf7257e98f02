using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Raft;
using Keva.Store;

namespace Keva.Node.Routing.Forwarding;

/// <summary>Asks the leader of group 0 to run a write in a round, or between two rounds.</summary>
internal sealed record CoordinateWrite(ClientWrite Write);

/// <summary>Asks a node to answer once it has the latest table of spaces. The answer is a <see cref="ReadOutcome"/>.</summary>
internal sealed record AwaitTable
{
    public static readonly AwaitTable Instance = new();

    /// <summary>A replica answers this read only when it has applied everything that its group has committed.</summary>
    public static readonly ClientRead Probe = new(SystemKeys.Spaces, ReadConsistency.Linearizable);
}

/// <summary>Every node has group 0, so no client's request is forwarded there. On the wire, that group stands for the node.</summary>
internal static class NodeRequests
{
    public static object ToWire(object request) => request switch
    {
        CoordinateWrite message => message.Write,
        AwaitTable => AwaitTable.Probe,
        _ => request,
    };

    public static object FromWire(GroupId group, object request) => request switch
    {
        ClientWrite write when group == GroupId.Zero => new CoordinateWrite(write),
        ClientRead when group == GroupId.Zero => AwaitTable.Instance,
        _ => request,
    };
}
