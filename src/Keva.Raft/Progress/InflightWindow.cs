namespace Keva.Raft.Progress;

/// <summary>
/// The AppendEntries messages to one follower that are not answered yet. This window limits how much a leader sends without waiting for
/// answers (§10.2.1).
/// </summary>
internal sealed class InflightWindow(int maxMessages, long maxBytes)
{
    private readonly Queue<(LogIndex Last, long Bytes)> messages = new();
    private long bytes;
    private int limit = int.MaxValue;

    public bool IsFull => messages.Count >= Math.Min(limit, maxMessages) || bytes >= maxBytes;

    public bool HasRoomForOneOnly => messages.Count + 1 == Math.Min(limit, maxMessages);

    public bool IsEmpty => messages.Count == 0;

    public void Add(LogIndex last, long size)
    {
        messages.Enqueue((last, size));
        bytes += size;
    }

    /// <summary>The follower has all entries up to <paramref name="index"/>.</summary>
    public void Free(LogIndex index)
    {
        while (messages.TryPeek(out var message) && message.Last <= index)
        {
            messages.Dequeue();
            bytes -= message.Bytes;
            limit += limit < maxMessages ? 1 : 0;
        }
    }

    /// <summary>One lost message makes all later ones useless. So begin small after a loss, and double with each round trip.</summary>
    public void Shrink() => limit = 2;

    public void Clear()
    {
        messages.Clear();
        bytes = 0;
    }
}
