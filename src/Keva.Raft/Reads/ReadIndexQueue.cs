using Keva.Raft.Membership;
using Keva.Raft.Quorum;

namespace Keva.Raft.Reads;

/// <summary>The server that asks for a read index: a follower, or <see cref="NodeId.None"/> for this server itself.</summary>
internal readonly record struct ReadRequester(NodeId From, long ReadId);

/// <summary>
/// The linearizable reads of a leader (§6.4). When a read arrives, the leader remembers the commit index and begins a round of heartbeats.
/// If a quorum answers that round, this proves that there was no newer leader when the read arrived. The read may then be served at the
/// remembered index. All reads that arrive during a round share the next round.
/// <para>
/// Invariant: the read index of a round is the commit index as it stood at some moment after all reads of that round had arrived.
/// </para>
/// </summary>
internal sealed class ReadIndexQueue(NodeId self)
{
    private readonly Dictionary<NodeId, long> answeredRound = [];
    private readonly Queue<Batch> inFlight = new();
    private List<ReadRequester> waiting = [];

    /// <summary>The number of the latest round.</summary>
    public long Round { get; private set; }

    /// <summary>The start time of the latest round that a quorum has answered; null if there is none.</summary>
    public TimeSpan? LeaseStart { get; private set; }

    public bool HasWaiting => waiting.Count > 0;

    /// <summary>How many rounds are still waiting for answers from a quorum.</summary>
    public int RoundsInFlight => inFlight.Count;

    public void Add(ReadRequester requester) => waiting.Add(requester);

    /// <summary>
    /// Whether the leader can answer a follower's request for a read index without a round of heartbeats. The follower sent the request
    /// after the client's read had arrived, and at that time the follower knew of no term later than this leader's. If the follower and the
    /// leader together form a quorum, no other leader can have been elected before the read arrived. So a round would prove nothing more.
    /// </summary>
    public bool IsConfirmedByRequest(NodeId requester, ClusterConfiguration configuration) =>
        Majority.ReachedBy(configuration, id => id == self || id == requester ? 1 : 0) > 0;

    /// <summary>
    /// Begins a round for all waiting reads. If there are none, the round only extends the lease. The caller must send
    /// heartbeats with the returned number.
    /// </summary>
    public long BeginRound(LogIndex commitIndex, TimeSpan now)
    {
        Round++;
        inFlight.Enqueue(new Batch(Round, commitIndex, now, waiting));

        // Replace the list even if it is empty: a read that arrives from now on must not join this round.
        waiting = [];
        return Round;
    }

    /// <summary>
    /// Whether this follower must get a heartbeat in a round that only confirms reads. Such a round needs only a quorum. The leader picks
    /// the followers that answered most recently, because they are most likely to answer soon.
    /// </summary>
    public bool NeedsHeartbeat(NodeId follower, ClusterConfiguration configuration)
    {
        if (configuration.IsJoint)
        {
            return true;
        }

        var before = 0;
        foreach (var other in configuration.Voters)
        {
            if (other != self && other != follower && RanksBefore(other, follower))
            {
                before++;
            }
        }

        var needed = configuration.Voters.Length / 2 + (configuration.IsVoter(self) ? 0 : 1);
        return configuration.IsVoter(follower) && before < needed;
    }

    public void OnAnswer(NodeId from, long round)
    {
        Invariant.Check(round <= Round, "a follower answers only rounds that have begun");
        answeredRound[from] = Math.Max(answeredRound.GetValueOrDefault(from), round);
    }

    /// <summary>Removes and returns the reads that a quorum has confirmed, with their read indexes.</summary>
    public IEnumerable<(ReadRequester Requester, LogIndex ReadIndex)> TakeConfirmed(ClusterConfiguration configuration)
    {
        var confirmed = Majority.ReachedBy(configuration, id => id == self ? Round : answeredRound.GetValueOrDefault(id));
        while (inFlight.TryPeek(out var batch) && batch.Round <= confirmed)
        {
            inFlight.Dequeue();
            LeaseStart = batch.BegunAt;
            foreach (var requester in batch.Requesters)
            {
                yield return (requester, batch.ReadIndex);
            }
        }
    }

    private bool RanksBefore(NodeId one, NodeId other)
    {
        var first = answeredRound.GetValueOrDefault(one);
        var second = answeredRound.GetValueOrDefault(other);
        return first > second || (first == second && one.CompareTo(other) < 0);
    }

    private sealed record Batch(long Round, LogIndex ReadIndex, TimeSpan BegunAt, List<ReadRequester> Requesters);
}
