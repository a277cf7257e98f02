using System.Collections.Immutable;

namespace Keva.Raft.Messages;

/// <summary>Why a node should not lead. Of two nodes, the node with the lower value is the better leader.</summary>
internal enum Handicap : byte
{
    None = 0,

    /// <summary>The node is in none of the zones that should lead.</summary>
    OtherZone = 1,

    /// <summary>The node is healthy, but had a fault within the last minutes.</summary>
    Recovering = 2,

    /// <summary>An operator has moved the leaders off the node.</summary>
    SteppedDown = 3,

    /// <summary>The node's disk is much slower than the disks of its peers.</summary>
    SlowDisk = 4,

    /// <summary>A store, a gateway or the responder of the node handles no messages.</summary>
    Stuck = 5,

    /// <summary>Small messages pass between the node and its peers, but large messages do not.</summary>
    LinksStall = 6,
}

/// <summary>What a node needs from its peers to compare itself with them.</summary>
internal enum Inquiry : byte
{
    None = 0,
    Reports = 1,
    ReportsAndProbes = 2,
}

/// <summary>
/// A node tells all members how fit it is to lead, and what it has measured. Consensus does not use this message, and it belongs to no
/// term.
/// </summary>
/// <param name="SyncTime">The median duration of the journal's latest transactions; zero if the journal is idle.</param>
/// <param name="IsStuck">Whether a store, a gateway or the responder has left its messages waiting for a second.</param>
/// <param name="Hears">The members from which a large message has just arrived.</param>
internal sealed record FitnessReport(Handicap Handicap, Inquiry Asks, TimeSpan SyncTime, bool IsStuck, ImmutableArray<NodeId> Hears)
    : RaftMessage(Term.Zero);

/// <summary>A large message without a meaning. It travels with the entries, so its arrival shows that entries can arrive.</summary>
internal sealed record FitnessProbe(ReadOnlyMemory<byte> Padding) : RaftMessage(Term.Zero);
