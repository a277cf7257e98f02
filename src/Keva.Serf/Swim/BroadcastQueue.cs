namespace Keva.Serf.Swim;

/// <summary>
/// The messages that still have to be gossiped. Each message is sent several times; the number grows with the logarithm of the cluster's
/// size. The messages that have been sent least often go first. Among those, longer messages go first, and among messages of equal length,
/// newer ones (memberlist 0.2.2, queue.go).
/// </summary>
internal sealed class BroadcastQueue(int retransmitMultiplier, Func<int> clusterSize)
{
    private readonly SortedSet<Broadcast> queue = new(Comparer<Broadcast>.Create(Compare));
    private readonly Dictionary<string, Broadcast> bySubject = new(StringComparer.Ordinal);
    private long order;

    public int Count => queue.Count;

    /// <summary>How many times a message is sent in a cluster with the given number of nodes.</summary>
    public static int TransmitLimit(int multiplier, int nodes) => multiplier * (int)Math.Ceiling(Math.Log10(nodes + 1));

    /// <param name="message">The message to gossip.</param>
    /// <param name="subject">
    /// What the message is about. The message replaces a queued message with the same subject. A message without a subject replaces
    /// nothing.
    /// </param>
    /// <param name="onFinished">Called when the message was sent often enough or was replaced.</param>
    public void Add(byte[] message, string? subject = null, Action? onFinished = null)
    {
        var broadcast = new Broadcast(message, subject, onFinished, order++);
        if (subject is not null)
        {
            if (bySubject.Remove(subject, out var replaced))
            {
                queue.Remove(replaced);
                replaced.OnFinished?.Invoke();
            }

            bySubject.Add(subject, broadcast);
        }

        queue.Add(broadcast);
    }

    /// <summary>
    /// Takes up to <paramref name="max"/> messages for one packet. Together, they must fit into <paramref name="budget"/> bytes. Each
    /// message needs <paramref name="overhead"/> bytes in addition to its length. Each message that is taken counts as
    /// sent once.
    /// </summary>
    public List<byte[]> Take(int overhead, int budget, int max)
    {
        var taken = new List<Broadcast>();
        foreach (var broadcast in queue)
        {
            if (taken.Count == max || budget <= overhead)
            {
                break;
            }

            if (broadcast.Message.Length + overhead <= budget)
            {
                budget -= broadcast.Message.Length + overhead;
                taken.Add(broadcast);
            }
        }

        var limit = TransmitLimit(retransmitMultiplier, clusterSize());
        foreach (var broadcast in taken)
        {
            CountTransmission(broadcast, limit);
        }

        return taken.ConvertAll(broadcast => broadcast.Message);
    }

    /// <summary>Drops the messages that were sent most often, until the queue has no more than <paramref name="max"/> messages.</summary>
    public void Prune(int max)
    {
        while (queue.Count > max)
        {
            var last = queue.Max!;
            Forget(last);
            last.OnFinished?.Invoke();
        }
    }

    private void CountTransmission(Broadcast broadcast, int limit)
    {
        queue.Remove(broadcast);
        broadcast.Transmissions++;
        if (broadcast.Transmissions < limit)
        {
            queue.Add(broadcast);
            return;
        }

        Forget(broadcast);
        broadcast.OnFinished?.Invoke();
    }

    private void Forget(Broadcast broadcast)
    {
        queue.Remove(broadcast);
        if (broadcast.Subject is { } subject && bySubject.TryGetValue(subject, out var current) && current == broadcast)
        {
            bySubject.Remove(subject);
        }
    }

    private static int Compare(Broadcast a, Broadcast b)
    {
        var byTransmissions = a.Transmissions.CompareTo(b.Transmissions);
        if (byTransmissions != 0)
        {
            return byTransmissions;
        }

        var byLength = b.Message.Length.CompareTo(a.Message.Length);
        return byLength != 0 ? byLength : b.Order.CompareTo(a.Order);
    }

    private sealed class Broadcast(byte[] message, string? subject, Action? onFinished, long order)
    {
        public byte[] Message { get; } = message;

        public string? Subject { get; } = subject;

        public Action? OnFinished { get; } = onFinished;

        public long Order { get; } = order;

        public int Transmissions { get; set; }
    }
}
