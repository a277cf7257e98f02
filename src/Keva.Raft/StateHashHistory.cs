using Keva.Raft.Messages;

namespace Keva.Raft;

/// <summary>
/// The latest hashes of the state machine. Two servers that applied the same log have equal hashes at equal indexes
/// (State Machine Safety, §3.6.3). If the hashes differ, one server has a bug, or its memory or disk is faulty.
/// </summary>
internal sealed class StateHashHistory
{
    private const int Capacity = 32;
    private readonly Queue<StateHashMark> marks = new();

    public StateHashMark Latest { get; private set; } = StateHashMark.None;

    public void Add(StateHashMark mark)
    {
        if (mark.Index <= Latest.Index)
        {
            return;
        }

        if (marks.Count == Capacity)
        {
            marks.Dequeue();
        }

        marks.Enqueue(mark);
        Latest = mark;
    }

    public bool Contains(StateHashMark mark) => marks.Contains(mark);

    /// <summary>
    /// Returns false if this server has a different hash at the same index. Returns true if the hashes are equal, or if this server has no
    /// hash for that index.
    /// </summary>
    public bool AgreesWith(StateHashMark other)
    {
        foreach (var mark in marks)
        {
            if (mark.Index == other.Index)
            {
                return mark.Hash == other.Hash;
            }
        }

        return true;
    }
}
