namespace Keva.Serf.Members;

/// <summary>
/// Remembers join and leave intents about nodes that this node does not know yet. Gossip arrives in no fixed order: the message that a node
/// leaves may arrive before the message that it has joined.
/// </summary>
internal sealed class RecentIntents
{
    /// <summary>
    /// The maximum number of remembered intents. No real cluster has this many unknown nodes at the same time. The limit keeps a flood of
    /// messages from exhausting the memory.
    /// </summary>
    private const int MaxCount = 4_096;

    private readonly Dictionary<string, Intent> byNode = new(StringComparer.Ordinal);

    /// <summary>Remembers the intent. Returns whether it is newer than any intent already known for that node.</summary>
    public bool Add(string node, bool leaves, ulong lamportTime, TimeSpan now)
    {
        var isKnown = byNode.TryGetValue(node, out var known);
        if (isKnown ? lamportTime <= known.LamportTime : byNode.Count >= MaxCount)
        {
            return false;
        }

        byNode[node] = new Intent(leaves, lamportTime, now);
        return true;
    }

    /// <summary>Removes and returns the latest intent of the node; null if there is none.</summary>
    public (bool Leaves, ulong LamportTime)? Take(string node) =>
        byNode.Remove(node, out var intent) ? (intent.Leaves, intent.LamportTime) : null;

    public void Forget(TimeSpan before)
    {
        foreach (var node in byNode.Where(intent => intent.Value.At < before).Select(intent => intent.Key).ToList())
        {
            byNode.Remove(node);
        }
    }

    private readonly record struct Intent(bool Leaves, ulong LamportTime, TimeSpan At);
}
