namespace Keva.Raft;

/// <summary>The settings of a server. Times are in ticks. The owner of the driver decides how long a tick is.</summary>
internal sealed record RaftOptions
{
    internal const long DefaultRetainedLogBytes = 16 * 1024 * 1024;

    /// <summary>
    /// How many ticks a follower waits for its leader before it campaigns. Each wait is chosen at random from [ElectionTicks, 2 ×
    /// ElectionTicks) (§3.4). Two other timeouts have the same length: a leader steps down if it has not heard from a quorum for this many
    /// ticks, and a follower refuses other candidates for this many ticks after it has heard from its leader (§4.2.3).
    /// </summary>
    public int ElectionTicks { get; init; } = 20;

    /// <summary>
    /// The election timeout that this server had before its restart, if that timeout was longer than <see cref="ElectionTicks"/>. A leader
    /// may still rely on this server to refuse other candidates for that long (§6.4.1).
    /// </summary>
    public int FormerElectionTicks { get; init; }

    /// <summary>The ticks between two heartbeats. Must be well below <see cref="ElectionTicks"/>.</summary>
    public int HeartbeatTicks { get; init; } = 4;

    /// <summary>
    /// Whether an idle leader aligns its heartbeats to the clock of its node. If a node leads several groups that have this setting, it
    /// sends the heartbeats of all these groups at the same moments. So the node wakes up once for all the groups, and the heartbeats share
    /// packets.
    /// </summary>
    public bool SharesHeartbeats { get; init; }

    /// <summary>
    /// The limit for the total size of the entries in one AppendEntries message. A larger entry gets a message of its own.
    /// </summary>
    public long MaxAppendBytes { get; init; } = 256 * 1024;

    /// <summary>The maximum number of unanswered AppendEntries messages to one follower (§10.2.1, pipelining).</summary>
    public int MaxInflightAppends { get; init; } = 64;

    /// <summary>
    /// The limit for the total size of the entries that were sent to one follower and are not acknowledged yet. A single message may exceed
    /// the limit.
    /// </summary>
    public long MaxInflightBytes { get; init; } = 4 * 1024 * 1024;

    /// <summary>How many bytes of entries may wait for the next tick, if the quorum does not need their follower.</summary>
    internal long MaxDeferredBytes { get; init; }

    /// <summary>
    /// The limit for the total size of the entries in the leader's log that are not committed, not durable, or not applied yet. Beyond this
    /// limit, the leader refuses proposals as busy.
    /// </summary>
    public long MaxUncommittedBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>
    /// The limit for the total size of the entries that the state machine has received but not applied. Further entries wait in the log.
    /// </summary>
    public long MaxUnappliedBytes { get; init; } = 16 * 1024 * 1024;

    /// <summary>
    /// How many entries stay in the log although a checkpoint contains them, so that a follower that lags a little
    /// needs no snapshot.
    /// </summary>
    public long RetainedLogEntries { get; init; } = 20_000;

    /// <summary>
    /// How many bytes of entries stay in the log although a checkpoint contains them. Both this limit and <see cref="RetainedLogEntries"/>
    /// apply, so the stricter one wins.
    /// </summary>
    public long RetainedLogBytes { get; init; } = DefaultRetainedLogBytes;

    /// <summary>
    /// How many bytes of entries a leader keeps for followers that lag behind, or that are receiving a snapshot and will need the entries
    /// that follow it. A follower that needs more entries than that gets a new snapshot.
    /// </summary>
    public long RetainedLogBytesForFollowers { get; init; } = 64 * 1024 * 1024;

    /// <summary>The term with which the group's servers begin. Every leader has a later term.</summary>
    internal Term FoundingTerm { get; init; }

    /// <summary>After this many ticks, the server forgets a read that no leader has confirmed.</summary>
    public int ReadTimeoutTicks { get; init; } = 400;

    /// <summary>After this many ticks without an answer, a chunk of a snapshot is sent again.</summary>
    public int SnapshotRetryTicks { get; init; } = 40;

    /// <summary>
    /// After this many ticks without progress, the leader stops sending a snapshot. The leader starts over if the follower still needs a
    /// snapshot.
    /// </summary>
    public int SnapshotTimeoutTicks { get; init; } = 1200;

    /// <summary>
    /// The length of a lease as a fraction of the election timeout. The value is 1 minus the tolerated clock drift: 0.8 allows the clocks
    /// of two servers to drift apart by 20% of an election timeout (§6.4.1). See <see cref="LeaseTime"/>.
    /// </summary>
    public double LeaseFraction { get; init; } = 0.8;

    /// <summary>The length of a tick. Only leases need it.</summary>
    public TimeSpan TickInterval { get; init; } = TimeSpan.FromMilliseconds(25);

    /// <summary>
    /// How long a leader can be sure that no other server leads, counted from the start of a heartbeat round that a quorum has answered.
    /// One tick is subtracted, because a follower counts whole ticks and its first tick may come right after the heartbeat.
    /// </summary>
    public TimeSpan LeaseTime => TickInterval * ((ElectionTicks - 1) * LeaseFraction);

    /// <exception cref="ArgumentException">A value is invalid, or two values contradict each other.</exception>
    public void Validate()
    {
        if (HeartbeatTicks < 1 || ElectionTicks < 2 * HeartbeatTicks)
        {
            throw new ArgumentException(
                "the election timeout must be at least twice the heartbeat interval, and the heartbeat interval at least one tick");
        }

        if (MaxAppendBytes < 1 || MaxInflightAppends < 1 || MaxInflightBytes < 1 || MaxUncommittedBytes < 1 || MaxUnappliedBytes < 1)
        {
            throw new ArgumentException("limits must be positive");
        }

        if (LeaseFraction is <= 0 or > 1)
        {
            throw new ArgumentException("the lease fraction must be above 0 and at most 1");
        }
    }
}
