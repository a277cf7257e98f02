using Keva.Raft;

namespace Keva.Node.Transport.Tcp;

/// <summary>What follows the greetings on a connection. These numbers are part of the protocol.</summary>
internal enum PurposeKind
{
    NewLane = 0,

    /// <summary>An open lane continues on this connection.</summary>
    MovedLane = 1,

    /// <summary>The accepting node echoes one large frame.</summary>
    Probe = 2,

    /// <summary>The accepting node is the relay: it joins this connection to one that it opens to another member.</summary>
    Splice = 3,
}

/// <summary>Why a node opens a connection.</summary>
/// <param name="LaneId">A random number by which both nodes know a lane; 0 for a probe.</param>
/// <param name="Relay">The member through which the connection goes; none if the connection is direct.</param>
/// <param name="Target">For a splice: the member to reach.</param>
internal readonly record struct ConnectionPurpose(PurposeKind Kind, ulong LaneId = 0, NodeId Relay = default, NodeId Target = default);
