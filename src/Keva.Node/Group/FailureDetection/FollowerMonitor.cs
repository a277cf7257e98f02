using Keva.Raft;
using Keva.Raft.Messages;

namespace Keva.Node.Group.FailureDetection;

/// <summary>
/// Evaluates the health of a leader's followers by which entries they acknowledge, and how quickly. An open connection to a follower proves
/// nothing, because a hung process keeps its connections open.
/// </summary>
internal sealed class FollowerMonitor
{
    /// <summary>
    /// A follower that is silent for this long counts as not answering. An election, or a pause on a busy machine, takes less time than
    /// this.
    /// </summary>
    public static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(2);

    /// <summary>A follower counts as lagging behind if it lacks an entry that is older than this.</summary>
    public static readonly TimeSpan MaxLag = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(250);

    private readonly SortedDictionary<NodeId, TimeSpan> heardAt = [];

    // Samples of the leader's last log index, each with its time, oldest first. The first item was recorded about MaxLag ago. If this
    // node has not led for that long, the first item is from the moment when it became leader.
    private readonly List<(TimeSpan At, LogIndex End)> samples = [];
    private TimeSpan startedAt;

    /// <summary>Called when this node does not lead.</summary>
    public void Reset()
    {
        heardAt.Clear();
        samples.Clear();
    }

    /// <summary>Records where the leader's log ends. Call this before <see cref="Evaluate"/>.</summary>
    public void SampleLastIndex(LogIndex lastIndex, TimeSpan now)
    {
        if (samples.Count == 0)
        {
            startedAt = now;
        }
        else if (now - samples[^1].At < SampleInterval)
        {
            return;
        }

        samples.Add((now, lastIndex));
        while (samples.Count > 1 && samples[1].At <= now - MaxLag)
        {
            samples.RemoveAt(0);
        }
    }

    /// <param name="follower">What Raft knows about the follower.</param>
    /// <param name="isConnected">Whether this node has connections to the follower.</param>
    /// <param name="reported">What the follower has reported about its journal; null if it has sent no report recently.</param>
    /// <param name="now">The monotonic time.</param>
    public MemberStanding Evaluate(FollowerStatus follower, bool isConnected, JournalCondition? reported, TimeSpan now)
    {
        heardAt[follower.Id] = follower.IsActive ? now : heardAt.GetValueOrDefault(follower.Id, now);
        return (isConnected, reported) switch
        {
            (false, _) => MemberStanding.Silent,

            // A follower whose disk takes no writes may be unable to answer heartbeats, because it must store a new term before it answers.
            // So check what the follower has reported about its disk before marking it as not answering.
            (_, JournalCondition.DiskFull) => MemberStanding.DiskFull,
            (_, JournalCondition.DiskStalls) => MemberStanding.DiskStalls,
            _ when now - heardAt[follower.Id] >= MaxSilence => MemberStanding.Silent,
            _ when !follower.CanPersist => MemberStanding.DiskFull,
            _ when follower.MatchIndex >= samples[0].End => MemberStanding.Serves,
            _ when now - startedAt < MaxLag => MemberStanding.Unknown,

            // From here, a disk that stalls and entries that do not arrive look the same. Only the follower can measure its disk.
            _ => MemberStanding.LagsBehind,
        };
    }
}
