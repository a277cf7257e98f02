using Keva.Raft.Log;
using Keva.Raft.Membership;
using Keva.Raft.Messages;
using Keva.Raft.Reads;

namespace Keva.Raft;

/// <summary>
/// What a server knows in every role (figure 3.1), and the outputs that the driver has not taken yet. Only the roles
/// and the core change it.
/// </summary>
internal sealed class RaftState
{
    private readonly Random random;
    private readonly List<OutgoingMessage> messages = [];
    private readonly List<ConfirmedRead> reads = [];
    private readonly List<NodeId> snapshotsNeeded = [];
    private readonly List<IncomingSnapshotChunk> snapshotChunks = [];
    private readonly long firstWireReadId;
    private HardState takenHardState;
    private long probes;

    /// <param name="configuration">The configuration at the start of <paramref name="log"/>.</param>
    public RaftState(
        RaftOptions options,
        NodeId self,
        HardState hardState,
        RaftLog log,
        ClusterConfiguration configuration,
        Random random,
        RaftPolicy policy)
    {
        options.Validate();
        Options = options;
        IsLastResort = policy.IsLastResort;
        HoldsReads = policy.HoldsReads;
        Self = self;
        HardState = hardState;
        takenHardState = hardState;
        DurableHardState = hardState;
        Log = log;
        Configurations = new ConfigurationHistory(log.Start.Index, configuration);
        for (var index = log.Start.Index.Next(); index <= log.LastIndex; index = index.Next())
        {
            Configurations.Append([log[index]]);
        }

        this.random = random;
        firstWireReadId = random.NextInt64(1L << 62);
        ReportedApplied = log.AppliedIndex;
        LocalReads = new LocalReads(options.ReadTimeoutTicks);

        // If this server ran before, a leader's lease may still rely on a heartbeat that the server answered just before it stopped
        // (§6.4.1). So the server acts as if it had just heard from a leader.
        TicksSinceLeaderContact = hardState.Term > options.FoundingTerm
            ? Math.Min(0, options.ElectionTicks - options.FormerElectionTicks)
            : options.ElectionTicks;
    }

    public RaftOptions Options { get; }

    public NodeId Self { get; }

    public RaftLog Log { get; }

    public ConfigurationHistory Configurations { get; }

    /// <summary>The latest configuration in the log, whether or not it is committed (§4.1).</summary>
    public ClusterConfiguration Configuration => Configurations.Latest;

    /// <summary>Whether the configuration is an entry of the log. The first configuration of a cluster is not.</summary>
    public bool IsConfigurationInLog => Configurations.LatestIndex > LogIndex.Zero;

    /// <summary>Whether the latest configuration is committed. Only then may another change begin (§4.1).</summary>
    public bool IsConfigurationCommitted => Configurations.LatestIndex <= Log.CommitIndex;

    public HardState HardState { get; private set; }

    /// <summary>The hard state that is known to be on disk.</summary>
    public HardState DurableHardState { get; set; }

    public Term Term => HardState.Term;

    /// <summary>The leader of the current term, if this server knows it.</summary>
    public NodeId Leader { get; set; }

    /// <summary>
    /// The ticks since the last message from a leader of any term. A new term does not change this count. After a restart, the count starts
    /// as if the server had just heard from a leader, because a leader may still rely on this server for a lease. If the lease may last
    /// longer than an election timeout, the count begins below zero.
    /// </summary>
    public int TicksSinceLeaderContact { get; private set; }

    /// <summary>Reads of this server's clients that no leader has confirmed yet.</summary>
    public LocalReads LocalReads { get; }

    /// <summary>Whether the disk accepts all writes. If it does not, this server accepts only proposals that may use the reserve.</summary>
    public bool CanPersist { get; set; } = true;

    /// <summary>Whether the disk is only full, and the journal's reserve still takes small writes, such as votes.</summary>
    public bool UsesReserve { get; set; }

    /// <summary>Whether this server can expect its next vote to reach the disk.</summary>
    public bool CanStoreVote => CanPersist || UsesReserve;

    /// <inheritdoc cref="RaftPolicy.IsLastResort"/>
    public Func<NodeId, bool> IsLastResort { get; }

    /// <inheritdoc cref="RaftPolicy.HoldsReads"/>
    public Func<bool> HoldsReads { get; }

    /// <summary>Whether the leaders of this group turn voters into learners. If not, a change always removes its outgoing voters.</summary>
    public bool DemotesVoters { get; set; }

    /// <summary>Whether this server leaves elections to the others, because it would not serve as a leader. It still votes.</summary>
    public bool Abstains { get; set; }

    /// <summary>Whether this server is about to shut down. If so, it does not campaign.</summary>
    public bool IsStopping { get; set; }

    /// <summary>
    /// Whether a complete snapshot is being installed. Until that is done, nothing may be appended to the log.
    /// </summary>
    public bool IsInstallingSnapshot { get; set; }

    /// <summary>The highest index that the state machine has reported as applied.</summary>
    public LogIndex ReportedApplied { get; set; }

    public StateHashHistory StateHashes { get; } = new();

    /// <summary>
    /// The highest commit index that a leader, including this server, has announced since this server started; zero if
    /// none has.
    /// </summary>
    public LogIndex LeaderCommitIndex { get; private set; } = LogIndex.Zero;

    /// <summary>
    /// How many messages were dropped because they were late, or because they do not apply to this server's current role.
    /// </summary>
    public long IgnoredMessages { get; private set; }

    /// <summary>How many messages could not have been sent if all servers had kept their data.</summary>
    public long Contradictions { get; private set; }

    /// <summary>Why this server ignores all messages; null while it takes part in its group.</summary>
    public QuarantineReason? Quarantine { get; set; }

    /// <summary>Whether a follower sends no <see cref="HistoryProbe"/>. Only for tests that script the leader.</summary>
    public bool TrustsEveryLeader { get; set; }

    /// <summary>An entry that an earlier process knew to be committed. It counts only if the log contains it.</summary>
    public EntryId CommittedBeforeStart { get; set; }

    /// <summary>The last entry that is known to be committed.</summary>
    public EntryId KnownCommitted =>
        CommittedBeforeStart.Index > Log.CommitIndex && Log.Contains(CommittedBeforeStart)
            ? CommittedBeforeStart
            : Log.IdAt(Log.CommitIndex);

    /// <summary>The monotonic time of the latest input. Only leases need it.</summary>
    public TimeSpan Now { get; set; }

    public bool HardStateChanged => HardState != takenHardState;

    /// <summary>Enters a later term. This server has not voted in it yet.</summary>
    public void EnterTerm(Term term)
    {
        Invariant.Check(term > Term, "terms only grow");
        HardState = new HardState(term, NodeId.None);
    }

    /// <summary>Votes for a candidate. A server has one vote per term (§3.4).</summary>
    public void VoteFor(NodeId candidate)
    {
        Invariant.Check(HardState.VotedFor.IsNone || HardState.VotedFor == candidate, "a server votes once in a term");
        HardState = HardState with { VotedFor = candidate };
    }

    public void Send(NodeId to, RaftMessage message, Durability after = Durability.HardState)
    {
        Invariant.Check(to != Self, "a server sends no messages to itself");
        messages.Add(new OutgoingMessage(to, message, after));
    }

    /// <summary>
    /// The leader of this term has announced its commit index. Until the leader has committed an entry of its own term, even the leader may
    /// not know how far the log is committed (§6.4, step 1). So this server records the index in only two cases: its log has an entry of
    /// this term at that index, or its log ends before that index.
    /// </summary>
    public void OnLeaderCommit(LogIndex index)
    {
        if (index > Log.LastIndex || Log.TermAt(index) == Term)
        {
            LeaderCommitIndex = LogIndex.Max(LeaderCommitIndex, index);
        }
    }

    /// <summary>
    /// Drops a message. The reason is only for readers of the calling code. It is not logged, because late messages are normal.
    /// </summary>
    public void Ignore(string reason)
    {
        _ = reason;
        IgnoredMessages++;
    }

    /// <summary>Drops a message that contradicts this server. The message does not show which server is wrong.</summary>
    public void OnContradiction(string reason)
    {
        Ignore(reason);
        Contradictions++;
    }

    /// <summary>Like the ids of reads, these numbers differ after each restart.</summary>
    public long NextProbeNumber() => ToWireReadId(++probes);

    /// <summary>
    /// Returns a random number other than 0. A virtual machine that is rolled back with its memory repeats its random numbers, so the time
    /// is mixed in.
    /// </summary>
    public ulong NewTermIdentity() => (ulong)(firstWireReadId ^ Now.Ticks) | (1UL << 63);

    /// <summary>
    /// Whether this server may campaign: it is a voter, and it can store its vote. On a full disk, it queues only one vote at a time. A
    /// server that is being removed may be the only one whose log is complete enough to win. So it may campaign until its removal is
    /// committed, but it does not count its own vote (§4.2.2).
    /// </summary>
    public bool CanCampaign =>
        (CanPersist || (UsesReserve && DurableHardState == HardState))
        && !IsStopping
        && !Abstains
        && Quarantine is null
        && (Configuration.IsVoter(Self) || (!IsConfigurationCommitted && Configurations.BeforeLatest.IsVoter(Self)));

    /// <summary>
    /// Appends entries to the log. A configuration among them takes effect at once. Returns whether the configuration has changed.
    /// </summary>
    public bool Append(EntryBatch batch)
    {
        var appended = Log.Append(batch);
        return !appended.IsEmpty && Configurations.Append(appended.Entries);
    }

    public void OnLeaderContact() => TicksSinceLeaderContact = 0;

    public void Tick()
    {
        // Stop counting at the election timeout, because all that matters is whether the timeout was reached.
        TicksSinceLeaderContact = Math.Min(TicksSinceLeaderContact + 1, Options.ElectionTicks);
        LocalReads.Tick();
    }

    /// <summary>
    /// Returns the id that this server puts into its request for a read index. After each restart, the server uses a different range of
    /// ids. Otherwise, an answer to a request from before the restart could confirm a later read, although the read index in that answer
    /// may be too low.
    /// </summary>
    public long ToWireReadId(long readId) => (firstWireReadId + readId) & long.MaxValue;

    public long FromWireReadId(long wireReadId) => (wireReadId - firstWireReadId) & long.MaxValue;

    public void Confirm(ConfirmedRead read) => reads.Add(read);

    public void NeedSnapshot(NodeId peer) => snapshotsNeeded.Add(peer);

    public void Receive(IncomingSnapshotChunk chunk) => snapshotChunks.Add(chunk);

    /// <summary>Chooses an election timeout at random from [ElectionTicks, 2 × ElectionTicks).</summary>
    public int RandomElectionTimeout() => Options.ElectionTicks + random.Next(Options.ElectionTicks);

    public Ready TakeReady(EntryBatch? committed)
    {
        var ready = new Ready
        {
            HardState = HardStateChanged ? HardState : null,
            Messages = messages.Count == 0 ? [] : messages.ToArray(),
            Reads = reads.Count == 0 ? [] : reads.ToArray(),
            SnapshotsNeeded = snapshotsNeeded.Count == 0 ? [] : snapshotsNeeded.ToArray(),
            SnapshotChunks = snapshotChunks.Count == 0 ? [] : snapshotChunks.ToArray(),
            Committed = committed,
        };
        takenHardState = HardState;
        messages.Clear();
        reads.Clear();
        snapshotsNeeded.Clear();
        snapshotChunks.Clear();
        return ready;
    }
}
