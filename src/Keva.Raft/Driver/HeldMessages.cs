using Keva.Raft.Messages;

namespace Keva.Raft.Driver;

/// <summary>
/// Holds back messages until the journal writes on which they depend are durable. The messages keep their order. If the disk accepts no
/// writes for a long time, the oldest messages are dropped. That is safe, because a network may also drop any message.
/// </summary>
internal sealed class HeldMessages
{
    public const int MaxCount = 4096;

    private readonly List<(long Sequence, NodeId To, RaftMessage Message)> held = [];

    public void Hold(long sequence, NodeId to, RaftMessage message)
    {
        if (held.Count == MaxCount)
        {
            held.RemoveRange(0, MaxCount / 2);
        }

        held.Add((sequence, to, message));
    }

    /// <summary>Sends the messages that depend on no journal write with a higher number than <paramref name="persisted"/>.</summary>
    public void Release(long persisted, Action<NodeId, RaftMessage> send)
    {
        var kept = 0;
        for (var i = 0; i < held.Count; i++)
        {
            if (held[i].Sequence <= persisted)
            {
                send(held[i].To, held[i].Message);
            }
            else
            {
                held[kept++] = held[i];
            }
        }

        held.RemoveRange(kept, held.Count - kept);
    }
}
