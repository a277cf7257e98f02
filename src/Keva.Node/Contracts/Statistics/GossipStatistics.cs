using Keva.Serf;

namespace Keva.Node.Contracts.Statistics;

/// <summary>Gossip statistics, readable from any thread. Only the gossip actor writes them.</summary>
internal sealed class GossipStatistics
{
    private readonly long[] members = new long[1 + (int)Enum.GetValues<MemberStatus>().Max()];
    private volatile IReadOnlyList<Member> pool = [];
    private long healthScore;
    private long refusedMessages;
    private long dropped;
    private long probes;
    private long failedProbes;

    /// <summary>Serf's local health score: zero if this node is healthy, and higher if its probes go unanswered.</summary>
    public long HealthScore => Volatile.Read(ref healthScore);

    /// <summary>The number of received messages that could not be used.</summary>
    public long RefusedMessages => Volatile.Read(ref refusedMessages);

    /// <summary>The number of messages that could not be sent, or that arrived faster than the node could handle them.</summary>
    public long Dropped => Volatile.Read(ref dropped);

    /// <summary>How often this node has probed another one.</summary>
    public long Probes => Volatile.Read(ref probes);

    /// <summary>
    /// The number of probes to which no answer came, neither directly nor through the nodes that probed on this node's behalf.
    /// </summary>
    public long FailedProbes => Volatile.Read(ref failedProbes);

    /// <summary>
    /// Reports how long another node took to answer a ping. A handler blocks the gossip actor, so it must be quick.
    /// </summary>
    public event Action<string, TimeSpan>? RoundTripMeasured;

    /// <summary>The seeds that are in another cluster with this cluster's name.</summary>
    internal ForeignSeeds ForeignSeeds { get; } = new();

    /// <summary>All members, including Serf agents.</summary>
    internal IReadOnlyList<Member> Pool => pool;

    /// <summary>The number of members with this status, including Serf agents.</summary>
    public long Members(MemberStatus status) => Volatile.Read(ref members[(int)status]);

    internal void Publish(SerfNode node, long droppedByNetwork)
    {
        Volatile.Write(ref healthScore, node.HealthScore);
        Volatile.Write(ref refusedMessages, node.RefusedMessages);
        Volatile.Write(ref dropped, droppedByNetwork);
        Volatile.Write(ref probes, node.Probes);
        Volatile.Write(ref failedProbes, node.FailedProbes);
    }

    internal void Publish(IReadOnlyList<Member> all)
    {
        pool = all;
        Span<long> counts = stackalloc long[members.Length];
        counts.Clear();
        foreach (var member in all)
        {
            counts[(int)member.Status]++;
        }

        for (var status = 0; status < counts.Length; status++)
        {
            Volatile.Write(ref members[status], counts[status]);
        }
    }

    internal void RecordRoundTrip(string node, TimeSpan time) => RoundTripMeasured?.Invoke(node, time);
}
