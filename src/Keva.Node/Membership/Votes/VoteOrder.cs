using Keva.Raft;

namespace Keva.Node.Membership.Votes;

/// <summary>
/// The members in the order in which they first got a vote. A stopping node cannot know whether it will return, so it gives its vote away.
/// This order says that the node gets its vote back. Group 0 has the record, and the leader keeps this copy, which any thread may read.
/// </summary>
internal sealed class VoteOrder
{
    private volatile IReadOnlyList<NodeId> members = [];

    public IReadOnlyList<NodeId> Members
    {
        get => members;
        set => members = value;
    }
}
