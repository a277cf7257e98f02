namespace Keva.Raft.Progress;

/// <summary>How a leader sends entries to a follower.</summary>
internal enum ReplicationState
{
    /// <summary>The leader does not know yet where the logs match. It sends one message at a time.</summary>
    Probe,

    /// <summary>The logs match. The leader sends entries without waiting for the answers.</summary>
    Replicate,

    /// <summary>The follower needs entries that were trimmed. It gets a snapshot and no entries.</summary>
    Snapshot,
}

/// <summary>
/// What a leader knows about one follower (nextIndex and matchIndex of figure 3.1).
/// <para>Invariant: MatchIndex &lt; NextIndex.</para>
/// </summary>
internal sealed class PeerProgress(LogIndex nextIndex, RaftOptions options)
{
    private bool probeInFlight;
    private int ticksSinceContact;

    public ReplicationState State { get; private set; } = ReplicationState.Probe;

    /// <summary>The follower's log is known to be equal to the leader's up to this index.</summary>
    public LogIndex MatchIndex { get; private set; } = LogIndex.Zero;

    /// <summary>The next entry to send.</summary>
    public LogIndex NextIndex { get; private set; } = nextIndex;

    /// <summary>The highest commit index that the leader has sent to the follower.</summary>
    public LogIndex CommitSent { get; set; } = LogIndex.Zero;

    /// <summary>
    /// The index of an entry for which the follower's clients are waiting. The leader notifies the follower as soon as the entry is
    /// committed.
    /// </summary>
    public LogIndex AwaitedCommit { get; set; } = LogIndex.Zero;

    /// <summary>Whether the leader has heard from the follower within the last election timeout (§6.2).</summary>
    public bool IsActive => ticksSinceContact <= options.ElectionTicks;

    /// <summary>Whether, in this tick, the leader has already sent an empty AppendEntries message to check for lost entries.</summary>
    public bool EmptyAppendSent { get; set; }

    /// <summary>Whether the follower's disk accepts writes, as the follower has reported.</summary>
    public bool CanPersist { get; set; } = true;

    /// <summary>Whether the follower has reported <see cref="CanPersist"/> in this term. Until then, the leader only assumes it.</summary>
    public bool HasReportedDisk { get; set; }

    /// <summary>
    /// For this long after a heartbeat, the follower will not help any other server become leader. The initial value does not limit the
    /// leader's lease, because no lease relies on a follower that has not answered yet.
    /// </summary>
    public TimeSpan LeaseTime { get; set; } = TimeSpan.MaxValue;

    /// <summary>The highest index that the follower has reported as applied.</summary>
    public LogIndex AppliedIndex { get; set; } = LogIndex.Zero;

    public Messages.StateHashMark StateHash { get; set; } = Messages.StateHashMark.None;

    /// <summary>Whether the follower has acknowledged entries that the leader lacks. Its answers then count for nothing.</summary>
    public bool HasOtherHistory { get; set; }

    public InflightWindow Inflight { get; } = new(options.MaxInflightAppends, options.MaxInflightBytes);

    public AppendDeferral Deferral { get; } = new(options);

    public bool IsPaused => HasOtherHistory || State switch
    {
        ReplicationState.Probe => probeInFlight,
        ReplicationState.Replicate => Inflight.IsFull,
        _ => true,
    };

    /// <summary>
    /// Returns the commit index for a message without entries. The follower cannot check such a message against its log, so the index is at
    /// most <see cref="MatchIndex"/>. If the follower lags and is not receiving entries, the index is zero: the follower may have just
    /// restarted, and would conclude from <see cref="MatchIndex"/> that it has caught up.
    /// </summary>
    public LogIndex CommitToAnnounce(LogIndex leaderCommit)
    {
        if (leaderCommit <= MatchIndex)
        {
            return leaderCommit;
        }

        return State == ReplicationState.Replicate ? MatchIndex : LogIndex.Zero;
    }

    public void OnContact() => ticksSinceContact = 0;

    public void Tick()
    {
        EmptyAppendSent = false;
        Deferral.Tick();
        if (IsActive)
        {
            ticksSinceContact++;
        }
    }

    /// <summary>The leader has sent a message with the entries up to <paramref name="last"/>.</summary>
    public void OnSent(LogIndex last, long bytes)
    {
        if (State == ReplicationState.Replicate)
        {
            NextIndex = last.Next();
            Inflight.Add(last, bytes);
        }
        else
        {
            probeInFlight = true;
        }
    }

    /// <summary>
    /// The follower has the entries up to <paramref name="match"/>. Returns whether this raises <see cref="MatchIndex"/>.
    /// </summary>
    public bool OnAccepted(LogIndex match)
    {
        if (match <= MatchIndex)
        {
            // The answer to a probe always raises the match index. If a late answer ended the probing, the leader would resend its whole
            // window, and each answer to that window could do the same again.
            return false;
        }

        MatchIndex = match;
        NextIndex = LogIndex.Max(NextIndex, MatchIndex.Next());
        Inflight.Free(match);
        probeInFlight = false;
        if (State == ReplicationState.Probe)
        {
            BecomeReplicate();
        }

        return true;
    }

    /// <summary>
    /// The follower has refused a message. Returns false if the refusal no longer matters.
    /// </summary>
    /// <param name="rejectedPrevious">The index of the entry that the follower does not have.</param>
    /// <param name="next">The entry to send next. It must not be greater than <paramref name="rejectedPrevious"/>.</param>
    public bool OnRejected(LogIndex rejectedPrevious, LogIndex next)
    {
        if (State == ReplicationState.Replicate)
        {
            // A follower never loses entries that matched. So a refusal that lacks or asks for such an entry is out of date.
            if (LogIndex.Min(rejectedPrevious, next) <= MatchIndex)
            {
                return false;
            }

            Inflight.Shrink();
            BecomeProbe();
            return true;
        }

        if (State == ReplicationState.Snapshot || NextIndex.Previous() != rejectedPrevious)
        {
            return false;
        }

        NextIndex = LogIndex.Max(MatchIndex.Next(), LogIndex.Min(rejectedPrevious, next));
        probeInFlight = false;
        return true;
    }

    /// <summary>
    /// The follower is alive. If the leader's last probe (an AppendEntries message to find where the logs match) is unanswered, it may have
    /// been lost. So the leader may now send another probe.
    /// </summary>
    public void OnHeartbeatAnswered() => probeInFlight = false;

    /// <summary>Some messages that were already sent may be lost. The follower may also return with another directory.</summary>
    public void OnUnreachable()
    {
        HasOtherHistory = false;
        if (State == ReplicationState.Replicate)
        {
            BecomeProbe();
        }
    }

    public void BecomeProbe()
    {
        State = ReplicationState.Probe;
        NextIndex = MatchIndex.Next();
        probeInFlight = false;
        Inflight.Clear();
    }

    public void BecomeSnapshot()
    {
        State = ReplicationState.Snapshot;
        Inflight.Clear();
    }

    /// <summary>The follower has installed a snapshot that ends at <paramref name="index"/>.</summary>
    public void OnSnapshotInstalled(LogIndex index)
    {
        MatchIndex = LogIndex.Max(MatchIndex, index);
        BecomeProbe();
    }

    /// <summary>
    /// Sending the snapshot has failed. The leader sends nothing more until it hears from the follower, which may have
    /// stopped during the transfer.
    /// </summary>
    public void OnSnapshotFailed()
    {
        BecomeProbe();
        probeInFlight = true;
    }

    private void BecomeReplicate()
    {
        State = ReplicationState.Replicate;
        NextIndex = MatchIndex.Next();
        Inflight.Clear();
    }
}
