using Keva.Raft;

namespace Keva.Node.Contracts;

/// <summary>The kinds of events in the cluster, as one node sees them.</summary>
internal enum ClusterEventKind
{
    /// <summary>This node learnt who the members are, because it started or was admitted to the cluster.</summary>
    MembersKnown,
    LeaderElected,
    LeaderLost,

    /// <summary>A new term began, and there is no leader in it yet.</summary>
    TermChanged,

    /// <summary>A node wants to become a member.</summary>
    MemberJoining,
    MemberJoined,
    MemberPromoted,
    MemberDemoted,

    /// <summary>A member does not answer this node, but gossip still considers the member alive.</summary>
    MemberSuspected,
    MemberFailed,
    MemberRecovered,

    /// <summary>The addresses of a member have changed.</summary>
    MemberMoved,

    /// <summary>
    /// A member has come back without its data, so it has a new node id. The new member has replaced the old member of the same name.
    /// </summary>
    MemberReplaced,
    MemberRemoved,

    /// <summary>A node that is no longer a member has announced through gossip that it has left.</summary>
    MemberLeft,
    NodeReady,
    NodeNotReady,
    NodeStopping,

    /// <summary>A space or a part was rebuilt, or restored from a backup.</summary>
    SpaceReplaced,
}

/// <summary>An event in the cluster.</summary>
/// <param name="Kind">The kind of the event.</param>
/// <param name="Member">The name of the member that the event is about; null if the event is not about a member.</param>
/// <param name="Term">This node's Raft term at the time of the event.</param>
/// <param name="Sentence">A description for people, on one line.</param>
internal sealed record ClusterChange(ClusterEventKind Kind, string? Member, Term Term, string Sentence);

/// <summary>An event with its number and time, as a node recorded it.</summary>
/// <param name="Id">
/// The event's number, which grows with each event. When the node starts, numbering begins at the current time in milliseconds since 1970.
/// So ids continue to grow after a restart, and ids of different nodes are comparable.
/// </param>
/// <param name="Time">When the node recorded the event, by the node's wall clock.</param>
/// <param name="Change">The event.</param>
internal sealed record ClusterEvent(long Id, DateTimeOffset Time, ClusterChange Change);
