using Keva.Node.Memory;
using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Store;

namespace Keva.Node.Group.Capacity;

/// <summary>Proposals on their way to the leader's log.</summary>
/// <param name="From">The follower that forwarded the proposals; <see cref="NodeId.None"/> for this node's clients.</param>
/// <param name="Term">The term for which the proposals were made.</param>
internal sealed record Submission(NodeId From, Term Term, IReadOnlyList<Proposal> Proposals)
{
    /// <summary>A follower's question about its earlier proposals. It must not overtake them, or they would count as lost.</summary>
    public ForwardBarrier? Barrier { get; init; }
}

/// <summary>Which commands the disks of a group can store.</summary>
internal enum DiskCapacity
{
    Enough,

    /// <summary>The disks are full, but their reserves still take commands that set no key.</summary>
    OnlyReserve,

    None,
}

/// <summary>The log behind a <see cref="WriteGate"/>.</summary>
internal interface IGatedLog
{
    DiskCapacity Disks { get; }

    /// <inheritdoc cref="CapacityMonitor.Fullest"/>
    MemberCapacity Fullest { get; }

    /// <summary>Whether evicting keys may free memory soon.</summary>
    bool MayEvict { get; }

    /// <inheritdoc cref="EvictionSchedule.FoundNothingAt"/>
    LogIndex? FoundNothingToEvictAt { get; }

    /// <summary>Whether records that are overdue must be removed before the next write.</summary>
    bool IsExpiring { get; }

    LogIndex CommitIndex { get; }

    /// <summary>The usage of the group includes the entries up to this index.</summary>
    LogIndex AppliedIndex { get; }

    bool LeadsIn(Term term);

    void Pass(Submission submission);

    /// <param name="quota">The quota that is the reason; null for other reasons.</param>
    void Refuse(Submission submission, ProposalRefusal reason, QuotaRefusal? quota = null);

    /// <summary>Asks the store. The answer must go to <see cref="WriteGate.OnMeasured"/>.</summary>
    void Measure(MeasureWrites request);
}

/// <summary>
/// Decides which writes a leader has capacity for, before they enter the log. The state machine never refuses a write for lack of capacity,
/// because nodes have different limits, and their states must stay equal.
/// </summary>
/// <remarks>
/// Far from all limits, a write passes at once, on an estimate of its growth. Near a limit, the store measures the write first. If a
/// checkpoint or an eviction is about to free capacity, the write waits a moment instead of being refused. Writes keep their order,
/// except those that seem not to fit: they step aside until the store knows the deletions before them.
/// </remarks>
internal sealed class WriteGate(IGatedLog log, NodeMemory.Account memory, QuotaGate quotas)
{
    /// <summary>Later writes wait behind a waiting one, including the renewals of sessions. So the wait must be short.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(1);

    // A new leader has just made its clients wait anyway. This wait still ends before their requests time out.
    private static readonly TimeSpan MaxWaitForExpiry = TimeSpan.FromSeconds(3);

    // While eviction catches up, a group leaves this fraction of the limit to the node's other groups.
    private const int EvictionHeadroom = 20;

    private readonly Queue<PendingSubmission> waiting = new();
    private readonly Queue<PendingSubmission> aside = new();
    private readonly Queue<(LogIndex Last, long Bytes)> reservations = new();
    private readonly Allowance allowance = new();
    private PendingSubmission[]? beingMeasured;
    private long reservedSinceFlush;
    private LogIndex lastGrowth;

    /// <summary>Slow disks and links call for a long election timeout. A new leader then also needs longer for its first entries.</summary>
    public TimeSpan ElectionTimeout { get; init; }

    public bool IsEmpty => waiting.Count == 0 && aside.Count == 0;

    /// <summary>How many bytes eviction must free for the first waiting write.</summary>
    public long Shortfall { get; private set; }

    private MemoryBudgets Budgets => memory.Node.Budgets;

    public void Submit(Submission submission, TimeSpan now)
    {
        if (waiting.Count > 0 || MustStayBehindOthers(submission) || !TryPassAtOnce(submission))
        {
            waiting.Enqueue(new PendingSubmission(submission, now, log.CommitIndex));
        }
    }

    /// <summary>Passes or refuses as many waiting writes as can be decided now.</summary>
    public void Advance(TimeSpan now)
    {
        Shortfall = 0;
        while (aside.TryPeek(out var first) && TrySettle(first, now - first.Arrived))
        {
            aside.Dequeue();
        }

        while (waiting.TryPeek(out var first))
        {
            if (MustStayBehindOthers(first.Submission))
            {
                aside.Enqueue(first);
            }
            else if (!TrySettle(first, now - first.Arrived))
            {
                return;
            }

            waiting.Dequeue();
        }
    }

    public void OnMeasured(WritesMeasured answer)
    {
        var growths = answer.Growths.AsMemory();
        foreach (var measured in beingMeasured!)
        {
            var count = measured.Submission.Proposals.Count;
            measured.Growths = growths[..count];
            measured.MeasuredAt = answer.AppliedIndex;
            growths = growths[count..];
        }

        beingMeasured = null;
    }

    /// <summary>Counts writes as in flight until the store has applied them.</summary>
    public void Reserve(long bytes)
    {
        reservedSinceFlush += bytes;
        memory.ReservedBytes += bytes;
    }

    /// <summary>Call this after the passed writes have entered the log.</summary>
    public void OnFlushed(LogIndex last, LogIndex applied, bool leads)
    {
        if (reservedSinceFlush > 0)
        {
            reservations.Enqueue((last, reservedSinceFlush));
            reservedSinceFlush = 0;
            lastGrowth = last;
        }

        quotas.OnFlushed(last, leads);
        Release(leads ? applied : new LogIndex(long.MaxValue));
        if (!leads)
        {
            allowance.Reset();
            lastGrowth = LogIndex.Zero;
        }
    }

    /// <summary>The usage of the group now includes the entries up to this index.</summary>
    public void Release(LogIndex applied)
    {
        quotas.Release(applied);
        while (reservations.TryPeek(out var first) && first.Last <= applied)
        {
            memory.ReservedBytes -= reservations.Dequeue().Bytes;
        }
    }

    /// <inheritdoc cref="Submission.Barrier"/>
    private bool MustStayBehindOthers(Submission submission) =>
        submission.Barrier is not null && aside.Any(other => other.Submission.From == submission.From);

    /// <summary>Returns whether all proposals were passed, refused or set aside.</summary>
    private bool TrySettle(PendingSubmission first, TimeSpan waited)
    {
        if (TryPassAtOnce(first.Submission))
        {
            return true;
        }

        if (!log.IsExpiring)
        {
            return TryDecide(first, mayWait: waited < MaxWait);
        }

        if (waited < MaxWaitForExpiry || waited < ElectionTimeout)
        {
            return false;
        }

        log.Refuse(first.Submission, ProposalRefusal.Busy);
        return true;
    }

    private bool TryPassAtOnce(Submission submission)
    {
        // A node that does not lead forwards the proposals, or refuses them.
        if (submission.Barrier is null && log.LeadsIn(submission.Term))
        {
            var estimate = 0L;
            for (var i = 0; i < submission.Proposals.Count; i++)
            {
                estimate += Growth.Estimate(submission.Proposals[i].Payload);
            }

            // Estimates take only half of the free bytes, so that they cannot crowd out the measured writes of other groups.
            var fullest = log.Fullest.Capacity;
            if (log.Disks != DiskCapacity.Enough
                || log.IsExpiring
                || memory.Node.LogBytes >= memory.Node.MaxLogBytes
                || (estimate > 0 && estimate > (fullest.FreeBytes - memory.Node.ReservedBytes - HeadroomOf(fullest)) / 2)
                || !quotas.TryReserveEstimates(submission.Proposals))
            {
                return false;
            }

            Reserve(estimate);
            if (estimate > 0)
            {
                allowance.Reset();
            }
        }

        log.Pass(submission);
        return true;
    }

    /// <summary>Decides the proposals in order, up to the first one that must wait. Returns whether all are decided.</summary>
    private bool TryDecide(PendingSubmission first, bool mayWait)
    {
        if (CurrentGrowthsOf(first) is not { } growths)
        {
            MeasureAll();
            return false;
        }

        var submission = first.Submission;
        var verdicts = new List<(Proposal Proposal, Verdict Verdict, QuotaRefusal? Quota)>();
        foreach (var proposal in submission.Proposals)
        {
            var growth = growths.Span[verdicts.Count];
            var quota = quotas.Check(growth);
            var verdict = quota switch
            {
                null => CheckLogLimits(proposal, mayWait) ?? CheckDataLimit(growth, mayWait),
                { IsFinal: true } => Verdict.StoreFull,
                _ => Verdict.Busy,
            };

            // A follower may have answered a deletion that the leader's slower disk lacks. Its room must count for the client's next write.
            if (verdict == Verdict.StoreFull && first.IsMeasuredEarly)
            {
                var wait = first.IsAside ? Verdict.Wait : Verdict.StepAside;
                verdict = mayWait ? wait : Verdict.Busy;
            }

            if (verdict == Verdict.Wait)
            {
                break;
            }

            // Clients give up after "full". But this write may fit once the store has applied the write before it.
            if (verdict == Verdict.StoreFull && growth.IsAheadOfState)
            {
                verdict = Verdict.Busy;
            }

            Reserve(verdict == Verdict.Pass ? growth.Total : 0);
            quotas.Reserve(verdict == Verdict.Pass ? growth : default);
            verdicts.Add((proposal with { MayUseReserve = log.Disks == DiskCapacity.OnlyReserve }, verdict, quota));
        }

        foreach (var sameVerdict in verdicts.GroupBy(one => (one.Verdict, one.Quota), one => one.Proposal))
        {
            ApplyVerdict(first, sameVerdict.Key.Verdict, sameVerdict.Key.Quota, submission with { Proposals = [.. sameVerdict] });
        }

        if (verdicts.Count > 0)
        {
            first.Submission = submission with { Proposals = [.. submission.Proposals.Skip(verdicts.Count)] };
            first.Growths = growths[verdicts.Count..];
        }

        return first.Submission.Proposals.Count == 0;
    }

    private void ApplyVerdict(PendingSubmission whole, Verdict verdict, QuotaRefusal? quota, Submission part)
    {
        if (verdict == Verdict.StepAside)
        {
            aside.Enqueue(whole.SetAside(part));
            return;
        }

        if (verdict == Verdict.Pass)
        {
            log.Pass(part);
            return;
        }

        var reason = verdict switch
        {
            Verdict.Busy => ProposalRefusal.Busy,
            Verdict.DiskFull => ProposalRefusal.DiskFull,
            _ => ProposalRefusal.StoreFull,
        };
        log.Refuse(part, reason, quota);
    }

    /// <summary>
    /// Returns null if the store must measure the write. An early measurement holds only until the store applies further entries. If one of
    /// them deletes the write's key, the key's room would count twice: in the usage, and in the measurement.
    /// </summary>
    private ReadOnlyMemory<Growth>? CurrentGrowthsOf(PendingSubmission pending) =>
        pending.IsMeasuredEarly && pending.MeasuredAt < log.AppliedIndex ? null : pending.Growths;

    private void MeasureAll()
    {
        if (beingMeasured is null)
        {
            beingMeasured = [.. aside.Concat(waiting).Where(one => CurrentGrowthsOf(one) is null)];
            log.Measure(
                new MeasureWrites([.. beingMeasured.SelectMany(one => one.Submission.Proposals).Select(proposal => proposal.Payload)]));
        }
    }

    /// <summary>Returns null if the disks and the memory for the log take the proposal.</summary>
    private Verdict? CheckLogLimits(Proposal proposal, bool mayWait)
    {
        if (log.Disks != DiskCapacity.Enough)
        {
            return log.Disks == DiskCapacity.None || Growth.SetsKeys(proposal.Payload) ? Verdict.DiskFull : null;
        }

        var excess = memory.Node.LogBytes - memory.Node.MaxLogBytes;
        if (excess < 0)
        {
            return null;
        }

        // If checkpoints fail for lack of space, only deletions can help.
        var setsKeys = Growth.SetsKeys(proposal.Payload);
        if (memory.IsCheckpointFailing)
        {
            return setsKeys ? Verdict.DiskFull : null;
        }

        if (setsKeys || excess >= memory.Node.MaxLogBytes / 2)
        {
            return mayWait ? Verdict.Wait : Verdict.Busy;
        }

        return null;
    }

    private Verdict CheckDataLimit(Growth growth, bool mayWait)
    {
        if (growth.Total == 0 || growth.OnlyDeletes)
        {
            return Verdict.Pass;
        }

        var fullest = log.Fullest.Capacity;
        var deservesEviction = growth.Data > 0 && growth.Total <= fullest.MaxBytes / 2;
        var leavesHeadroom = mayWait && deservesEviction && log.MayEvict;

        // No other group evicts until the node is nearly full. Until then, a large write may use the headroom. Otherwise this group would
        // have to free memory by itself, perhaps with keys that should stay longest.
        var mayUseHeadroom = growth.Total > HeadroomOf(fullest) && fullest.BytesAbove(EvictionFloor.HighWatermark) <= 0;
        var freeBytes = fullest.FreeBytes - (leavesHeadroom && !mayUseHeadroom ? HeadroomOf(fullest) : 0);
        if (growth.Total <= freeBytes - memory.Node.ReservedBytes)
        {
            allowance.Reset();
            return Verdict.Pass;
        }

        if (growth.Data == 0)
        {
            freeBytes = Math.Max(freeBytes, BookkeepingAllowance(growth));
            if (growth.Total <= freeBytes - memory.ReservedBytes)
            {
                return Verdict.Pass;
            }
        }

        if (growth.Total <= freeBytes)
        {
            // Only reservations are in the way, and they may be too high. The store is full only if it has no free capacity once they are
            // applied.
            return mayWait ? Verdict.Wait : Verdict.Busy;
        }

        // If the last search found nothing to evict, later writes may have added such keys. Then the leader must search again.
        if (!deservesEviction || !(log.MayEvict || log.FoundNothingToEvictAt < lastGrowth))
        {
            return Verdict.StoreFull;
        }

        if (!mayWait)
        {
            // Clients give up after "full", and try again after "busy".
            return Verdict.Busy;
        }

        Shortfall = growth.Total - freeBytes;
        return Verdict.Wait;
    }

    /// <summary>Each group counts from its own usage at the time when the store became full.</summary>
    private long BookkeepingAllowance(Growth growth)
    {
        // Sessions exist only in group 0.
        var size = memory.Group == GroupId.Zero ? Budgets.BookkeepingBytes : Budgets.BookkeepingBytes / memory.Node.GroupCount;
        var used = memory.UsedBytes;
        return allowance.BytesFor(growth, size, used, start: used);
    }

    private long HeadroomOf(NodeCapacity capacity) => log.MayEvict ? capacity.MaxBytes / EvictionHeadroom : 0;

    private enum Verdict
    {
        Pass,
        Wait,
        StepAside,
        Busy,
        DiskFull,
        StoreFull,
    }

    private sealed class PendingSubmission(Submission submission, TimeSpan arrived, LogIndex committedAtArrival)
    {
        /// <summary>The proposals that are not decided yet.</summary>
        public Submission Submission { get; set; } = submission;

        public TimeSpan Arrived => arrived;

        /// <summary>The growth of each proposal; null until the store has measured them.</summary>
        public ReadOnlyMemory<Growth>? Growths { get; set; }

        /// <summary>The last entry that the store had applied when it measured the proposals.</summary>
        public LogIndex MeasuredAt { get; set; }

        /// <summary>Whether the measurement lacks entries that were committed before the proposals arrived.</summary>
        public bool IsMeasuredEarly => MeasuredAt < committedAtArrival;

        public bool IsAside { get; private init; }

        public PendingSubmission SetAside(Submission part) => new(part, arrived, committedAtArrival) { IsAside = true };
    }
}
