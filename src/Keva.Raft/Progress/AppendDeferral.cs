namespace Keva.Raft.Progress;

/// <summary>
/// Decides whether new entries for one follower may wait for the next tick. A batch costs a follower a message and a sync, however small
/// the batch is. So a busy leader sends each batch at once only to the followers that formed its latest quorum.
/// <para>
/// Each tick begins with a race among all followers. So if a follower of the quorum or the leader's disk stalls, commits pause only until
/// the next tick. To Raft, deferred entries are a delayed message, so they cannot affect safety.
/// </para>
/// </summary>
internal sealed class AppendDeferral(RaftOptions options)
{
    // A follower begins the race with its deferred entries, so a faster follower may need more than one commit to win.
    private const int CommitsPerRace = 3;

    private int commitsInTick;
    private bool wasInQuorum;
    private int urgentTicks;

    // Null while the follower catches up on older entries.
    private long? unsentBytes;

    /// <summary>Whether the leader holds back entries that it could have sent.</summary>
    public bool HasEntries { get; private set; }

    /// <summary>Returns whether the unsent entries may wait. If not, the caller sends them, and calls <see cref="OnSent"/>.</summary>
    public bool TryDefer()
    {
        var isSpare = commitsInTick >= CommitsPerRace && !wasInQuorum && urgentTicks == 0;
        var defers = isSpare && unsentBytes > 0 && unsentBytes <= options.MaxDeferredBytes;
        HasEntries |= defers;
        return defers;
    }

    public void OnAppended(long bytes) => unsentBytes += bytes;

    public void OnSent(bool isWholeLog)
    {
        unsentBytes = isWholeLog ? 0 : null;
        HasEntries = false;
    }

    public void OnCommitted(bool isInQuorum)
    {
        commitsInTick++;
        wasInQuorum = isInQuorum;
    }

    /// <summary>Somebody waits for this follower, and will probably do so again soon.</summary>
    public void Suspend() => urgentTicks = options.HeartbeatTicks;

    public void Tick()
    {
        commitsInTick = 0;
        urgentTicks = Math.Max(0, urgentTicks - 1);
    }
}
