using Keva.Node.Contracts;
using Keva.Node.Transport.Associations;

namespace Keva.Node.Transport.Links;

/// <summary>An open lane that this node has dialled. The lock of <see cref="LinkMonitor"/> protects it.</summary>
internal sealed class OutboundLane(PeerLane name, SocketAssociation association)
{
    public PeerLane Name => name;

    public SocketAssociation Association => association;

    /// <summary>The route of the lane's current connection.</summary>
    public required PeerRoute Route { get; set; }

    /// <summary>The <see cref="RoutePolicy.Generation"/> in which that connection was opened.</summary>
    public int Generation { get; set; }

    public bool IsMoving { get; set; }

    /// <summary>The first tick in which the lane may try to move.</summary>
    public long MayMoveAt { get; set; }
}
