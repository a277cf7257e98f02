using Keva.Node.Contracts.Messages;
using Keva.Node.Group.Capacity;
using Keva.Node.Group.Expiry;
using Keva.Node.Group.FailureDetection;
using Keva.Node.Group.Upgrades;
using Keva.Node.Memory;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Log;
using Keva.Raft.Messages;
using Keva.Raft.Quorum;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Node.Group.Consensus;

/// <summary>
/// The way of all commands into the log. Connects the <see cref="WriteGate"/> and the <see cref="EvictionSchedule"/> with the driver and
/// with the store, and stamps the leader's time on the commands.
/// </summary>
internal sealed class WriteAdmission : IGatedLog
{
    // On a full disk, commands stop entering the log once this much waits for the disk. The reserve must also take votes.
    private const long MaxPendingOnFullDisk = 1 << 20;

    // Full disks may not take the commands that expire records, and reads and deletions must continue. So they wait only this long.
    private static readonly TimeSpan MaxWaitForExpiryOnFullDisk = TimeSpan.FromSeconds(2);

    private readonly RaftDriver driver;
    private readonly RaftActorPorts ports;
    private readonly RaftActorSetup setup;
    private readonly VersionFloor floor;
    private readonly JournalMonitor journal;
    private readonly WriteGate gate;
    private readonly QuotaGate quotas;
    private readonly EvictionSchedule eviction;

    // Null for a quota without keys that may be evicted.
    private readonly EvictionSchedule?[] evictionByQuota;
    private readonly OverdueRecords overdue = new();
    private TimeSpan expiryBegan;
    private Term ledTerm;
    private bool quorumHasDiskSpace = true;

    public WriteAdmission(RaftDriver driver, RaftActorPorts ports, RaftActorSetup setup, VersionFloor floor, JournalMonitor journal)
    {
        this.driver = driver;
        this.ports = ports;
        this.setup = setup;
        this.floor = floor;
        this.journal = journal;
        Capacity = new CapacityMonitor(setup.Self, setup.Memory);
        eviction = new EvictionSchedule(Capacity.BytesToEvict);
        evictionByQuota = [.. Budgets.Quotas.Select(ScheduleFor)];
        quotas = new QuotaGate(Capacity.Quotas, setup.Memory)
        {
            MayEvict = (quota, lastGrowth) => CanEvict && evictionByQuota[quota]?.MayFindVictims(lastGrowth) == true,
        };
        gate = new WriteGate(this, setup.Memory, quotas) { ElectionTimeout = setup.Options.TickInterval * setup.Options.ElectionTicks };
        Clock = new LeaderClock(setup.BootClock, setup.Now);
    }

    public CapacityMonitor Capacity { get; }

    public LeaderClock Clock { get; }

    /// <summary>Whether a write waits for something that no message announces, so that the actor must check again soon.</summary>
    public bool IsWaiting => !gate.IsEmpty || IsExpiring;

    public bool IsExpiring => driver.IsLeader && (ledTerm != Core.Term || !overdue.AreGone) && Disks switch
    {
        DiskCapacity.Enough => true,
        DiskCapacity.OnlyReserve => ledTerm != Core.Term || setup.Now() - expiryBegan < MaxWaitForExpiryOnFullDisk,
        _ => false,
    };

    public DiskCapacity Disks
    {
        get
        {
            if (driver.CanPersist)
            {
                return quorumHasDiskSpace ? DiskCapacity.Enough : DiskCapacity.OnlyReserve;
            }

            return journal.LacksOnlySpace && Core.Log.PendingBytes < MaxPendingOnFullDisk ? DiskCapacity.OnlyReserve : DiskCapacity.None;
        }
    }

    public MemberCapacity Fullest => Capacity.Fullest;

    public bool MayEvict => CanEvict && eviction.FoundNothingAt is null;

    public LogIndex? FoundNothingToEvictAt => CanEvict ? eviction.FoundNothingAt : null;

    public LogIndex CommitIndex => Core.Log.CommitIndex;

    public LogIndex AppliedIndex => driver.AppliedIndex;

    private RaftCore Core => driver.Core;

    private MemoryBudgets Budgets => setup.Memory.Node.Budgets;

    private bool CanEvict => !Budgets.EvictPrefixes.IsEmpty;

    public bool LeadsIn(Term term) => driver.IsLeader && term == Core.Term;

    public void Submit(Submission submission)
    {
        CheckNewTerm();
        gate.Submit(submission, setup.Now());
    }

    public void OnMeasured(WritesMeasured answer) => gate.OnMeasured(answer);

    public void OnVictimsFound(VictimsFound answer)
    {
        (answer.Quota is { } quota ? evictionByQuota[quota]! : eviction).OnFound(answer.Payloads.Count > 0, setup.Now());
        ProposeOwn(answer.Payloads);
    }

    /// <summary>Call this if the leader has not run for a while. It has expired no record in that time.</summary>
    public void OnPause() => BeginExpiry();

    /// <summary>While the machine slept, keys have expired, and the store's timers have stood still. Call this regularly.</summary>
    public void CheckForSleep()
    {
        if (Clock.HasSlept())
        {
            // The command tells all stores the time.
            ExpireRecords(commands: 1);
            OnPause();
        }
    }

    public void OnOverdueCounted(OverdueCounted answer) => ExpireRecords(overdue.OnCounted(answer, Core.Log.LastIndex, setup.Now()));

    public void ExpireRecords(int commands) => ProposeOwn([.. Enumerable.Repeat(default(EndDueCommand).Encode(default), commands)]);

    /// <summary>
    /// Proposes deletions that the leader itself wants. They have no id, because nobody waits for their result. If they get lost, the need
    /// for them remains, and the leader proposes them again.
    /// </summary>
    private void ProposeOwn(IReadOnlyList<byte[]> payloads)
    {
        if (driver.IsLeader && payloads.Count > 0)
        {
            // An expiry and an eviction make versions, too.
            foreach (var payload in payloads)
            {
                CommandCodec.DropRepeatsFirst(payload);
            }

            var mayUseReserve = Disks == DiskCapacity.OnlyReserve;
            Pass(new Submission(
                NodeId.None, Core.Term, [.. payloads.Select(payload => new Proposal(default, payload) { MayUseReserve = mayUseReserve })]));
        }
    }

    /// <summary>Lets waiting writes pass, and flushes the driver.</summary>
    public void Flush()
    {
        CheckNewTerm();
        if (IsExpiring && overdue.Next(driver.AppliedIndex, Core.Log.LastIndex, Clock.NowIn(Core.Term), setup.Now()) is { } query)
        {
            ports.AskStore(query);
        }

        gate.Release(driver.AppliedIndex);
        if (!gate.IsEmpty || gate.Shortfall > 0)
        {
            gate.Advance(setup.Now());
        }

        if (driver.IsLeader && CanEvict)
        {
            Evict(eviction, gate.Shortfall, quota: null);
            for (var quota = 0; quota < evictionByQuota.Length; quota++)
            {
                Evict(evictionByQuota[quota], shortfall: 0, quota);
            }
        }

        driver.Flush();
        gate.OnFlushed(Core.Log.LastIndex, driver.AppliedIndex, driver.IsLeader);
        eviction.OnFlushed(Core.Log.LastIndex, driver.IsLeader);
        foreach (var schedule in evictionByQuota)
        {
            schedule?.OnFlushed(Core.Log.LastIndex, driver.IsLeader);
        }
    }

    /// <summary>
    /// Call this when a follower has said whether its disk takes writes. If most disks are full, more writes would use up their reserves,
    /// and deletions would be stuck behind those writes.
    /// </summary>
    public void OnFollowerDisk(bool takesWrites)
    {
        if (!takesWrites || !quorumHasDiskSpace)
        {
            var full = Core.Followers.Where(follower => !follower.CanPersist).Select(follower => follower.Id).ToArray();
            quorumHasDiskSpace = Majority.Count(Core.Configuration, id => !full.Contains(id)) != VoteResult.Lost;
        }
    }

    /// <summary>
    /// Whether a follower must drop these entries because its checkpoint lags far behind its log. The leader sends them again. This limit
    /// is higher than the leader's, so it concerns only a follower with a slower disk or with less memory.
    /// </summary>
    public bool LacksCapacityFor(EntryBatch entries) =>
        setup.Memory.Node.LogBytes >= setup.Memory.Node.MaxLogBytes / 2 * 3
        && entries.Entries.ToArray().Any(entry => entry.Kind == EntryKind.Command && Growth.SetsKeys(entry.Payload));

    public void Pass(Submission submission)
    {
        var (from, term, proposals) = submission;
        proposals = driver.IsLeader ? Clock.Stamp(ApplyGuard(submission), Core.Term) : proposals;
        if (from.IsNone)
        {
            driver.Propose(term, proposals);
        }
        else
        {
            driver.Receive(from, submission.Barrier ?? (RaftMessage)new ForwardProposals(term, proposals), setup.Now());
        }
    }

    public void Refuse(Submission submission, ProposalRefusal reason, QuotaRefusal? quota = null)
    {
        var (from, term, proposals) = submission;

        // If only the leader's disk fails, the leader is handing over. The gateway keeps the writes for the next leader.
        var isHandingOver = !driver.CanPersist && (!driver.IsLeader || OthersTakeWrites());
        reason = reason == ProposalRefusal.DiskFull && isHandingOver ? ProposalRefusal.Stopping : reason;
        var refusal = new ForwardRefused(term, term, [.. proposals.Select(proposal => proposal.Id)], reason)
        {
            Fullest = reason == ProposalRefusal.StoreFull ? Fullest : null,
        };
        if (quota is not null)
        {
            refusal = refusal with { Fullest = quota.Fullest, QuotaPrefix = quota.Prefix };
        }

        if (from.IsNone)
        {
            ports.NotifyClients(refusal);
        }
        else
        {
            ports.Send(from, setup.Group, refusal);
        }
    }

    public void Measure(MeasureWrites request) => ports.AskStore(request);

    private EvictionSchedule? ScheduleFor(Quota quota, int number) => quota.EvictableAmong(Budgets.EvictPrefixes).IsEmpty
        ? null
        : new(_ => Capacity.Quotas.BytesToEvict(number, quotas.TakeShortfall(number)));

    private void Evict(EvictionSchedule? schedule, long shortfall, int? quota)
    {
        if (schedule?.Next(shortfall, driver.AppliedIndex, setup.Now()) is > 0 and var bytes)
        {
            ports.AskStore(new FindVictims(bytes, quota));
        }
    }

    /// <summary>Refuses the proposals that must not enter the log now, and returns the others.</summary>
    private IReadOnlyList<Proposal> ApplyGuard(Submission submission)
    {
        var proposals = submission.Proposals;
        for (var i = proposals.Count - 1; i >= 0; i--)
        {
            if (floor.NeedsRaise || setup.Guard?.Admits(driver, proposals[i].Payload) == false)
            {
                // This reason tells the client to try again.
                Refuse(submission with { Proposals = [proposals[i]] }, ProposalRefusal.Busy);
                proposals = [.. proposals.Take(i), .. proposals.Skip(i + 1)];
            }
        }

        return proposals;
    }

    private bool OthersTakeWrites() =>
        Majority.Count(Core.Configuration, id => Core.Followers.Any(one => one.Id == id && one is { IsActive: true, CanPersist: true }))
        == VoteResult.Won;

    private void BeginExpiry()
    {
        expiryBegan = setup.Now();
        overdue.Begin(Core.Log.LastIndex);
    }

    // A new leader counts the writes that its predecessors have admitted, and that the store has not applied yet.
    private void CheckNewTerm()
    {
        if (!driver.IsLeader || ledTerm == Core.Term)
        {
            return;
        }

        ledTerm = Core.Term;
        quorumHasDiskSpace = true;
        BeginExpiry();
        Capacity.Refresh(Core.Configuration, leads: true, setup.Now());
        for (var index = LogIndex.Max(driver.AppliedIndex, Core.Log.Start.Index).Next(); index <= Core.Log.LastIndex; index = index.Next())
        {
            var payload = Core.Log[index] is { Kind: EntryKind.Command } entry ? entry.Payload : default;
            gate.Reserve(Growth.Estimate(payload));
            quotas.ReserveEstimate(payload);
        }
    }
}
