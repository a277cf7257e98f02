using Keva.Serf.Swim;

namespace Keva.Serf;

/// <summary>
/// The messages that the Serf layer still has to gossip. Intents to join or leave are sent first, then queries, then events.
/// </summary>
internal sealed class SerfBroadcasts(int retransmitMultiplier, Func<int> clusterSize)
{
    /// <summary>
    /// The maximum number of messages in each queue. If a queue grows longer, the messages that have been sent most often are dropped.
    /// </summary>
    private const int MaxQueued = 4_096;

    public BroadcastQueue Intents { get; } = new(retransmitMultiplier, clusterSize);

    public BroadcastQueue Queries { get; } = new(retransmitMultiplier, clusterSize);

    public BroadcastQueue Events { get; } = new(retransmitMultiplier, clusterSize);

    public bool HasAny => Intents.Count + Queries.Count + Events.Count > 0;

    public List<byte[]> Take(int overhead, int budget, int max)
    {
        var taken = new List<byte[]>();
        foreach (var queue in (ReadOnlySpan<BroadcastQueue>)[Intents, Queries, Events])
        {
            var messages = queue.Take(overhead, budget, max - taken.Count);
            budget -= messages.Sum(message => message.Length + overhead);
            taken.AddRange(messages);
        }

        return taken;
    }

    public void Prune()
    {
        Intents.Prune(MaxQueued);
        Queries.Prune(MaxQueued);
        Events.Prune(MaxQueued);
    }
}
