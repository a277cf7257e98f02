using Keva.Raft;

namespace Keva.Node.Routing.Forwarding;

/// <summary>
/// What the forwarder knows about a space: its members, and its leader. A member counts as the leader only if that member has just said so
/// itself. So no write goes to a node that has hung for a while.
/// </summary>
/// <param name="electionTimeout">How long a member's word that it leads is trusted.</param>
internal sealed class RemoteGroup(GroupId id, TimeSpan electionTimeout)
{
    private readonly List<NodeId> members = [];
    private NodeId leader;
    private TimeSpan heardAt;

    public GroupId Id => id;

    /// <summary>The members, in the order in which to ask them.</summary>
    public IReadOnlyList<NodeId> Members => members;

    /// <summary>The leader's term; null until a leader has answered.</summary>
    public Term? Term { get; private set; }

    /// <summary>When the members were last asked who leads.</summary>
    public TimeSpan? SearchedAt { get; set; }

    public bool IsDropped { get; set; }

    /// <summary>The leader; none if it must be searched.</summary>
    public NodeId LeaderAt(TimeSpan now) => now - heardAt < electionTimeout ? leader : NodeId.None;

    public void OnSpace(SpaceChanged change)
    {
        var possible = SpaceMembers.Possible(change.Space).OrderBy(member => member != change.PreferredLeader).ToArray();
        members.RemoveAll(member => !possible.Contains(member));
        members.AddRange(possible.Except(members));
    }

    /// <summary>Records what an answer says about its sender. Returns whether the answer revealed a leader.</summary>
    public bool OnAnswer(NodeId from, Wire.Answer answer, TimeSpan now)
    {
        var named = new NodeId(answer.Leader);
        if (named != from || answer.Term < Term?.Value)
        {
            if (from == leader)
            {
                leader = NodeId.None;
            }

            // If a space is moved twice in quick succession, the table may no longer list its leader.
            if (!named.IsNone && !members.Contains(named))
            {
                members.Add(named);
            }

            return false;
        }

        var isNewLeader = LeaderAt(now) != from;
        leader = from;
        heardAt = now;
        Term = new Term(answer.Term);
        return isNewLeader;
    }

    public void AskFirst(NodeId member)
    {
        if (members.Count > 0 && members[0] != member && members.Remove(member))
        {
            members.Insert(0, member);
        }
    }

    /// <summary>The member is disconnected, or has let a request time out.</summary>
    public void AskLast(NodeId member)
    {
        leader = leader == member ? NodeId.None : leader;
        if (members.Remove(member))
        {
            members.Add(member);
        }
    }
}
