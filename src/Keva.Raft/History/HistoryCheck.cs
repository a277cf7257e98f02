using Keva.Raft.Messages;

namespace Keva.Raft.History;

/// <summary>
/// Checks that a follower's history fits the history of its leader. Raft guarantees that, unless a server runs on an old copy of its data.
/// So the follower takes nothing from a leader until that leader has answered a probe. A message that contradicts the log only makes the
/// follower refuse this leader's data. A verdict needs the answer to a probe.
/// </summary>
internal sealed class HistoryCheck(RaftState state)
{
    // The number of the unanswered probe; null if the follower has no question.
    private long? probe = state.NextProbeNumber();
    private int ticksUntilProbe;
    private bool isVerified;
    private ulong leaderIdentity;
    private QuarantineReason? suspicion;
    private LogIndex disputedHash;

    public bool IsContradicted => suspicion is not null;

    /// <summary>Whether the follower may append, commit and read as the leader says.</summary>
    public bool TrustsLeader => !IsContradicted && (isVerified || state.TrustsEveryLeader);

    /// <summary>The terms in the leader's answer; empty until the leader has answered.</summary>
    public TermHistory LeaderTerms { get; private set; } = TermHistory.Empty;

    /// <summary>Whether the leader's history certainly contains all that this follower has committed.</summary>
    public bool IsCommitConfirmed
    {
        get
        {
            var (index, term) = state.KnownCommitted;
            var isSameLeader = state.Log.Terms.IdentityOf(term) is not 0 and var identity && identity == LeaderTerms.IdentityOf(term);
            return index == LogIndex.Zero || (isSameLeader && (term == state.Term || LeaderTerms.TermAt(index) == term));
        }
    }

    /// <summary>
    /// An answer holds only for the leader that gave it. A node that was rolled back can win the same term again while this follower is
    /// paused. Returns whether the leader may have changed.
    /// </summary>
    public bool OnTermIdentity(ulong identity)
    {
        if (identity == leaderIdentity)
        {
            return false;
        }

        (leaderIdentity, isVerified, probe, ticksUntilProbe) = (identity, false, state.NextProbeNumber(), 0);
        return true;
    }

    public void Tick() => ticksUntilProbe = Math.Max(0, ticksUntilProbe - 1);

    public void ProbeIfDue()
    {
        if (probe is { } number && ticksUntilProbe == 0 && !state.TrustsEveryLeader)
        {
            ticksUntilProbe = state.Options.HeartbeatTicks;
            state.Send(state.Leader, new HistoryProbe(state.Term, number, state.KnownCommitted, disputedHash));
        }
    }

    /// <summary>Probes again. A virtual machine can be rolled back with its memory, so one answer does not hold for ever.</summary>
    public void Repeat() => probe ??= state.NextProbeNumber();

    public void OnEntries(AppendEntriesRequest message)
    {
        // By the Log Matching Property, it is enough to compare the entry that is nearest to the last committed one.
        var committed = state.KnownCommitted;
        var position = (int)Math.Clamp(committed.Index - message.Previous.Index, 0, message.Entries.Count);
        var nearest = position == 0 ? message.Previous : message.Entries[position - 1].Id;
        OnEntry(nearest);
    }

    /// <summary>The leader's history contains this entry.</summary>
    public void OnEntry(EntryId entry)
    {
        var committed = state.KnownCommitted;
        if (entry.Index <= committed.Index ? state.Log.Excludes(entry) : entry.Term < committed.Term)
        {
            Suspect(QuarantineReason.HistoryDiffers);
        }
    }

    /// <summary>Without entries, a leader announces only a commit index that this follower has acknowledged.</summary>
    public void OnCommitIndex(LogIndex index)
    {
        if (HasLost(new EntryId(index, Term.Zero)))
        {
            Suspect(QuarantineReason.OldDirectory);
        }
    }

    public void OnStateHash(StateHashMark mark)
    {
        if (!IsContradicted && !state.StateHashes.AgreesWith(mark))
        {
            disputedHash = mark.Index;
            Suspect(QuarantineReason.StateDiffers);
        }
    }

    /// <summary>Returns the verdict; null if the answer proves nothing against this follower.</summary>
    public QuarantineReason? OnAnswer(HistoryAnswer answer)
    {
        if (answer.Number != probe)
        {
            state.Ignore("the answer belongs to an earlier probe");
            return null;
        }

        // Two leaders in one term are proof by themselves. Uncommitted entries count, too: their commit may only be unknown here.
        LeaderTerms = answer.Terms;
        if (state.Log.Terms.ConflictsWith(LeaderTerms))
        {
            return QuarantineReason.HistoryDiffers;
        }

        suspicion = FindingOf(answer);
        if (suspicion is null)
        {
            isVerified = true;
            probe = null;
        }

        return answer.IsEstablished && (suspicion != QuarantineReason.StateDiffers || answer.IsHashConfirmed) ? suspicion : null;
    }

    // A directory can be old, and still have writes that exist nowhere else. So a differing history comes first.
    private QuarantineReason? FindingOf(HistoryAnswer answer)
    {
        if (answer.LacksCommitted || suspicion == QuarantineReason.HistoryDiffers)
        {
            return QuarantineReason.HistoryDiffers;
        }

        if (HasLost(answer.Acknowledged))
        {
            return QuarantineReason.OldDirectory;
        }

        return disputedHash > LogIndex.Zero ? QuarantineReason.StateDiffers : null;
    }

    // A server that has left its group and returns has deleted its log on purpose.
    private bool HasLost(EntryId acknowledged) =>
        acknowledged.Index > LogIndex.Max(state.Log.CommitIndex, state.Log.Forgotten.Index)
        && (acknowledged.Term == Term.Zero ? acknowledged.Index > state.Log.LastIndex : !state.Log.Contains(acknowledged));

    private void Suspect(QuarantineReason reason)
    {
        if (suspicion is null)
        {
            state.OnContradiction("the leader's message does not fit this server's history");
            suspicion = reason;
            probe = state.NextProbeNumber();
        }
    }
}
