using Keva.Node.Group.Capacity;
using Keva.Node.Memory;
using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Store;
using Keva.Store.Commands;
using static Keva.Tests.Node.Group.Capacity.FilledStore;

namespace Keva.Tests.Node.Group.Capacity;

/// <summary>The test class plays the leader's log and its store.</summary>
public sealed class WriteGateTests : IGatedLog
{
    private const int Limit = 100_000;
    private const int MaxLogBytes = 10_000;

    private readonly FilledStore store = new();
    private readonly List<Proposal> unapplied = [];
    private readonly List<(ulong Number, ProposalRefusal? Refusal)> outcomes = [];
    private readonly NodeMemory.Account memory;
    private WriteGate gate;
    private MeasureWrites? asked;
    private DiskCapacity disks;
    private bool mayEvict;
    private LogIndex? foundNothingAt;
    private bool isExpiring;
    private long committedAhead;
    private int barriers;
    private TimeSpan now;
    private ulong lastNumber;

    public WriteGateTests()
    {
        var budgets = new MemoryBudgets { MaxDataBytes = Limit, BookkeepingBytes = 2000, MaxLogBytes = MaxLogBytes };
        memory = new NodeMemory(budgets).Open(GroupId.Zero);
        gate = CreateGate(TimeSpan.Zero);
    }

    DiskCapacity IGatedLog.Disks => disks;

    MemberCapacity IGatedLog.Fullest => new(new NodeId(1), memory.Node.Capacity);

    bool IGatedLog.MayEvict => mayEvict;

    LogIndex? IGatedLog.FoundNothingToEvictAt => foundNothingAt;

    bool IGatedLog.IsExpiring => isExpiring;

    LogIndex IGatedLog.CommitIndex => new(store.State.AppliedIndex + committedAhead);

    LogIndex IGatedLog.AppliedIndex => new(store.State.AppliedIndex);

    [Theory]
    [InlineData(0.5, 3)]
    [InlineData(10, 10)]
    public void Writes_wait_a_limited_time_for_the_removal_of_expired_records(double electionSeconds, int seconds)
    {
        gate = CreateGate(TimeSpan.FromSeconds(electionSeconds));
        isExpiring = true;
        Submit(Set("a", 100));
        now += TimeSpan.FromSeconds(seconds - 1);
        Submit(Set("b", 100));
        gate.Advance(now);
        Assert.Empty(outcomes);

        gate.Advance(now += TimeSpan.FromSeconds(1));
        isExpiring = false;
        gate.Advance(now);

        Assert.Equal([(1, ProposalRefusal.Busy), (2, null)], outcomes);
    }

    [Fact]
    public void Far_from_the_limit_a_write_passes_without_querying_the_store()
    {
        Submit(Set("a", 100));

        Assert.Equal([(1, null)], outcomes);
        Assert.Null(asked);
    }

    [Fact]
    public void Concurrent_writes_fill_the_store_without_exceeding_its_limit()
    {
        for (var i = 0; i < 200; i++)
        {
            Submit(Set($"k{i}", 1000));
        }

        Settle();

        Assert.InRange(store.State.UsedBytes, Limit - 1100, Limit);
        Assert.Equal(Enumerable.Range(1, 200).Select(number => (ulong)number), outcomes.Select(outcome => outcome.Number));
        Assert.Equal([null, ProposalRefusal.StoreFull], outcomes.Select(outcome => outcome.Refusal).Distinct());
        Assert.Equal(0, memory.Node.ReservedBytes);
    }

    [Fact]
    public void An_overfull_store_accepts_writes_that_add_no_data_and_a_bounded_number_of_sessions()
    {
        Preload(3 * Limit);

        Assert.Equal(ProposalRefusal.StoreFull, Try(Set("new", 1)));
        Assert.Null(Try(Set("large", 3 * Limit)));
        var sessions = Enumerable.Range(1, 100).Count(number => Try(OpenSession((uint)number)) is null);
        Assert.InRange(sessions, 5, 30);
        Assert.Null(Try(Delete("large")));
        Assert.Null(Try(Set("new", 1)));
    }

    [Theory]
    [InlineData(0, null)]
    [InlineData(1, ProposalRefusal.Busy)]
    internal void A_rename_passes_a_full_store_and_is_only_put_off_if_the_leader_lags_behind(int ahead, ProposalRefusal? refusal)
    {
        Preload(3 * Limit);
        var guard = Condition.RevisionIs(Bytes("large"), store.State.Revision + ahead);
        var rename = CommandCodec.Encode(default, new Transaction([guard], [Delete("large"), Set("other", 3 * Limit)], []));

        gate.Submit(new Submission(NodeId.None, new Term(1), [new Proposal(new ProposalId(1, 1), rename)]), now);
        Settle();

        Assert.Equal([(1, refusal)], outcomes);
    }

    [Fact]
    public void A_write_waits_for_eviction_and_passes_when_there_is_room()
    {
        Preload(Limit - 1000);
        mayEvict = true;

        Submit(Set("new", 5000));
        Settle();
        Assert.Empty(outcomes);
        Assert.True(gate.Shortfall >= 4000);

        store.Do(Delete("large"));
        Settle();
        Assert.Equal([(1, null)], outcomes);
    }

    [Fact]
    public void A_write_is_refused_as_busy_if_eviction_makes_no_room_in_time()
    {
        Preload(Limit - 1000);
        mayEvict = true;

        Assert.Equal(ProposalRefusal.Busy, Try(Set("new", 5000)));
    }

    [Fact]
    public void A_write_is_refused_as_StoreFull_only_after_a_fresh_eviction_scan_finds_nothing()
    {
        Preload(Limit - 8000);
        foundNothingAt = new LogIndex(store.State.AppliedIndex);
        Assert.Null(Try(Set("first", 5000)));

        Submit(Set("second", 5000));
        Settle();
        Assert.Single(outcomes);
        Assert.True(gate.Shortfall > 0);

        foundNothingAt = new LogIndex(store.State.AppliedIndex);
        Settle();
        Assert.Equal([(1, null), (2, ProposalRefusal.StoreFull)], outcomes);
    }

    [Fact]
    public void A_large_write_that_fits_passes_without_eviction_while_the_store_is_not_nearly_full()
    {
        Preload(Limit * 88 / 100);
        mayEvict = true;

        Assert.Null(Try(Set("large", Limit * 9 / 100)));
    }

    [Fact]
    public void A_lagging_checkpoint_blocks_sets_but_not_deletions()
    {
        memory.ReportLog(waiting: 0, beingWritten: MaxLogBytes, isFailing: false);

        Assert.Equal(ProposalRefusal.Busy, Try(Set("a", 1)));
        Assert.Null(Try(Delete("a")));

        memory.ReportLog(waiting: 0, beingWritten: 0, isFailing: false);
        Assert.Null(Try(Set("a", 1)));
    }

    [Fact]
    public void On_a_full_disk_only_deletions_may_use_the_reserve()
    {
        disks = DiskCapacity.OnlyReserve;

        Assert.Equal(ProposalRefusal.DiskFull, Try(Set("a", 1)));
        Submit(Delete("a"));
        Decide();
        Assert.True(Assert.Single(unapplied).MayUseReserve);

        disks = DiskCapacity.None;
        Assert.Equal(ProposalRefusal.DiskFull, Try(Delete("a")));
    }

    [Fact]
    public void While_the_leader_lags_a_write_that_seems_not_to_fit_holds_up_no_other_write()
    {
        Preload(Limit - 2000);
        committedAhead = 1;

        Submit(Set("too large", 5000));
        Submit(Set("fits", 1));
        Decide();
        Assert.Equal([(2UL, null)], outcomes);

        Settle();
        Assert.Equal([(2UL, null), (1UL, ProposalRefusal.StoreFull)], outcomes);
    }

    [Fact]
    public void A_barrier_does_not_overtake_a_write_of_its_follower_that_has_stepped_aside()
    {
        Preload(Limit - 2000);
        committedAhead = 1;
        var follower = new NodeId(2);
        var write = new Proposal(new ProposalId(1, 1), Command(Set("too large", 5000)));
        gate.Submit(new Submission(follower, new Term(1), [write]), now);
        Decide();

        gate.Submit(new Submission(follower, new Term(1), []) { Barrier = new ForwardBarrier(new Term(1), write.Id) }, now);
        Decide();
        Assert.Equal(0, barriers);

        now += WriteGate.MaxWait;
        Decide();
        Assert.Equal(1, barriers);
    }

    bool IGatedLog.LeadsIn(Term term) => true;

    void IGatedLog.Pass(Submission submission)
    {
        barriers += submission.Barrier is null ? 0 : 1;
        unapplied.AddRange(submission.Proposals);
        outcomes.AddRange(submission.Proposals.Select(proposal => (proposal.Id.Sequence, default(ProposalRefusal?))));
    }

    void IGatedLog.Refuse(Submission submission, ProposalRefusal reason, QuotaRefusal? quota) =>
        outcomes.AddRange(submission.Proposals.Select(proposal => (proposal.Id.Sequence, (ProposalRefusal?)reason)));

    void IGatedLog.Measure(MeasureWrites request) => asked = request;

    private void Preload(int valueBytes)
    {
        store.Do(Set("large", valueBytes));
        memory.UsedBytes = store.State.UsedBytes;
    }

    private WriteGate CreateGate(TimeSpan electionTimeout) =>
        new(this, memory, new QuotaGate(new QuotaMonitor(new NodeId(1), memory), memory) { MayEvict = (_, _) => false })
        {
            ElectionTimeout = electionTimeout,
        };

    private void Submit(TransactionStep step) =>
        gate.Submit(new Submission(NodeId.None, new Term(1), [new Proposal(new ProposalId(1, ++lastNumber), Command(step))]), now);

    /// <summary>Returns why the write is refused after the longest wait; null if it passes.</summary>
    private ProposalRefusal? Try(TransactionStep step)
    {
        Submit(step);
        Settle();
        now += WriteGate.MaxWait;
        Settle();
        return outcomes.Single(outcome => outcome.Number == lastNumber).Refusal;
    }

    private void Decide()
    {
        gate.Advance(now);
        if (asked is { } question)
        {
            asked = null;
            Growth[] growths = [.. question.Payloads.Select(payload => Growth.Measure(payload, store.State))];
            gate.OnMeasured(new WritesMeasured(growths, new LogIndex(store.State.AppliedIndex)));
            gate.Advance(now);
        }
    }

    /// <summary>Decides and applies writes until nothing more happens without time passing.</summary>
    private void Settle()
    {
        do
        {
            unapplied.ForEach(proposal => store.Apply(proposal.Payload));
            unapplied.Clear();
            memory.UsedBytes = store.State.UsedBytes;
            gate.OnFlushed(last: new LogIndex(store.State.AppliedIndex), applied: new LogIndex(store.State.AppliedIndex), leads: true);
            Decide();
        }
        while (unapplied.Count > 0);
    }
}
