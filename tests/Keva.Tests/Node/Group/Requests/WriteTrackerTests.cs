using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Node.Group.Requests;
using Keva.Node.Routing.Forwarding;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Messages;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Tests.Node.Group.Requests;

public sealed class WriteTrackerTests
{
    private const ulong Session = 42;
    private static readonly NodeId Leader = new(1);
    private static readonly NodeId OtherLeader = new(2);
    private static readonly TimeSpan Start = TimeSpan.FromSeconds(100);

    private readonly WriteTracker<string> tracker = new(
        TestGatewayOptions.Of(TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(3), 1000, Session));

    private static ClientWrite Set(string key = "k", int size = 1, WriteRouting routing = WriteRouting.Forward) =>
        new(new SetCommand(System.Text.Encoding.UTF8.GetBytes(key), new byte[size]), routing);

    private static EntryId At(long index, long term) => new(new LogIndex(index), new Term(term));

    private static ApplyResult Applied(ulong sequence, long revision = 7) =>
        new(new ProposalOrigin(Session, sequence), CommandKind.Set, revision, Existed: false, Previous: default);

    private static ProposalId Id(ulong sequence) => new(Session, sequence);

    private void Lead(NodeId leader, long term, bool self = false) => tracker.OnLeadership(new Leadership(new Term(term), leader), self);

    [Fact]
    public void A_forwarded_write_is_proposed_in_the_bytes_in_which_it_arrived()
    {
        var forwarded = (ClientWrite)SpaceRequests.Decode(SpaceRequests.Encode(Set()))!;
        Lead(Leader, 1, self: true);

        tracker.Add(forwarded, "alice", Start);

        var payload = Assert.Single(tracker.TakeProposals(Start)!.Value.Proposals).Payload;
        Assert.True(payload.Span.Overlaps(forwarded.Encoded.Span));
        var expected = Set().Command.Encode(new ProposalOrigin(Session, 1));
        CommandCodec.UseFastHash(expected);
        CommandCodec.DropRepeatsFirst(expected);
        Assert.Equal(expected, payload.ToArray());
    }

    [Fact]
    public void A_renewal_overtakes_waiting_writes_and_the_numbers_still_rise()
    {
        var roomy = new WriteTracker<string>(TestGatewayOptions.Of(TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(3), 64 << 20, Session));
        roomy.OnLeadership(new Leadership(new Term(1), Leader), true);
        Array.ForEach(["first", "second"], client => roomy.Add(Set(size: 1 << 20), client, Start));
        roomy.Add(new ClientWrite(Transaction.Of(TransactionStep.Touch("k"u8.ToArray(), 1000)), WriteRouting.Forward), "renewal", Start);

        var early = roomy.TakeProposals(Start)!.Value.Proposals.Select(proposal => proposal.Id.Sequence).ToArray();
        var answered = roomy.OnApplied(At(10, 1), [.. early.Select(number => Applied(number))], Start).Select(one => one.Client);
        var late = Assert.Single(roomy.TakeProposals(Start)!.Value.Proposals);

        Assert.Equal(["first", "renewal"], answered);
        Assert.InRange(late.Id.Sequence, early.Max() + 1, ulong.MaxValue);
        Assert.Equal("second", Assert.Single(roomy.OnApplied(At(11, 1), [Applied(late.Id.Sequence)], Start)).Client);
    }

    [Fact]
    public void A_write_is_answered_with_its_revision_once_it_is_applied()
    {
        Lead(Leader, 1);
        Assert.Null(tracker.Add(Set(), "alice", Start));

        var (term, proposals) = tracker.TakeProposals(Start)!.Value;
        var (client, outcome) = Assert.Single(tracker.OnApplied(At(10, 1), [Applied(1, revision: 9)], Start));

        Assert.Equal(new Term(1), term);
        Assert.Equal(Id(1), Assert.Single(proposals).Id);
        Assert.Equal("alice", client);
        Assert.Null(outcome.Error);
        Assert.Equal(9, outcome.Revision);
        Assert.True(tracker.IsEmpty);
    }

    [Fact]
    public void Writes_that_arrive_together_are_proposed_together_and_in_order()
    {
        Lead(Leader, 1);
        tracker.Add(Set("a"), "a", Start);
        tracker.Add(Set("b"), "b", Start);

        Assert.Equal([Id(1), Id(2)], tracker.TakeProposals(Start)!.Value.Proposals.Select(proposal => proposal.Id));
        Assert.Null(tracker.TakeProposals(Start));
    }

    [Fact]
    public void A_write_fails_with_NoLeader_after_the_leader_wait_and_is_never_proposed()
    {
        tracker.Add(Set(), "alice", Start);

        Assert.Null(tracker.TakeProposals(Start));
        Assert.Empty(tracker.OnTick(Start + TimeSpan.FromSeconds(2.9)));
        var (_, outcome) = Assert.Single(tracker.OnTick(Start + TimeSpan.FromSeconds(3)));
        Assert.Equal(KevaError.NoLeader, outcome.Error!.Error);
        Lead(Leader, 1);
        Assert.Null(tracker.TakeProposals(Start));
    }

    [Fact]
    public void A_queued_write_is_proposed_once_a_leader_is_known()
    {
        tracker.Add(Set(), "alice", Start);
        Lead(Leader, 3);

        Assert.Equal(new Term(3), tracker.TakeProposals(Start)!.Value.Term);
    }

    [Fact]
    public void A_write_that_was_proposed_and_not_answered_in_time_has_an_unknown_outcome()
    {
        Lead(Leader, 1);
        tracker.Add(Set(), "alice", Start);
        tracker.TakeProposals(Start);

        Assert.Empty(tracker.OnTick(Start + TimeSpan.FromSeconds(4.9)));
        Assert.Equal(KevaError.OutcomeUnknown, Assert.Single(tracker.OnTick(Start + TimeSpan.FromSeconds(5))).Outcome.Error!.Error);
    }

    [Fact]
    public void A_write_lost_with_its_leader_is_proposed_again_once_a_newer_term_is_applied()
    {
        Lead(Leader, 1);
        tracker.Add(Set(), "alice", Start);
        tracker.TakeProposals(Start);
        Lead(OtherLeader, 2);
        Assert.Null(tracker.TakeProposals(Start));

        Assert.Empty(tracker.OnApplied(At(10, 2), [], Start));

        var (term, proposals) = tracker.TakeProposals(Start)!.Value;
        Assert.Equal(new Term(2), term);
        Assert.Equal(Id(1), Assert.Single(proposals).Id);
    }

    [Fact]
    public void A_write_that_survived_its_leader_is_answered_and_not_proposed_again()
    {
        Lead(Leader, 1);
        tracker.Add(Set(), "alice", Start);
        tracker.TakeProposals(Start);
        Lead(OtherLeader, 2);

        Assert.Single(tracker.OnApplied(At(10, 2), [Applied(1)], Start));
        Assert.Null(tracker.TakeProposals(Start));
    }

    [Fact]
    public void A_late_refusal_of_an_earlier_attempt_does_not_affect_the_retry()
    {
        Lead(Leader, 1);
        tracker.Add(Set(), "alice", Start);
        tracker.TakeProposals(Start);
        Lead(OtherLeader, 2);
        tracker.OnApplied(At(10, 2), [], Start);
        tracker.TakeProposals(Start);

        tracker.OnRefused(new Term(1), [Id(1)], ProposalRefusal.NotLeader);
        tracker.OnTick(Start + TimeSpan.FromSeconds(1));

        Assert.Null(tracker.TakeProposals(Start));
        Assert.Single(tracker.OnApplied(At(11, 2), [Applied(1)], Start));
    }

    [Fact]
    public void A_write_refused_by_a_former_leader_is_retried_at_the_next_tick()
    {
        Lead(Leader, 1);
        tracker.Add(Set(), "alice", Start);
        tracker.TakeProposals(Start);

        Assert.Empty(tracker.OnRefused(new Term(1), [Id(1)], ProposalRefusal.NotLeader));
        Assert.Null(tracker.TakeProposals(Start));
        tracker.OnTick(Start + TimeSpan.FromMilliseconds(50));

        Assert.NotNull(tracker.TakeProposals(Start));
    }

    [Fact]
    public void A_follower_asks_the_leader_about_overdue_writes()
    {
        Lead(Leader, 1);
        tracker.Add(Set("a"), "alice", Start);
        tracker.Add(Set("b"), "bob", Start);
        tracker.TakeProposals(Start);
        tracker.Add(Set("c"), "carol", Start);
        tracker.TakeProposals(Start + TimeSpan.FromMilliseconds(75));

        Assert.Null(tracker.TakeOverdue(Start + TimeSpan.FromMilliseconds(75)));
        Assert.Equal((new Term(1), Id(2)), tracker.TakeOverdue(Start + TimeSpan.FromMilliseconds(100)));
        Assert.Null(tracker.TakeOverdue(Start + TimeSpan.FromMilliseconds(125)));
        Assert.Equal((new Term(1), Id(3)), tracker.TakeOverdue(Start + TimeSpan.FromMilliseconds(200)));
    }

    [Fact]
    public void A_leader_reports_no_overdue_writes()
    {
        Lead(Leader, 1, self: true);
        tracker.Add(Set(), "alice", Start);
        tracker.TakeProposals(Start);

        Assert.Null(tracker.TakeOverdue(Start + TimeSpan.FromSeconds(1)));
    }

    [Fact]
    public void A_lost_proposal_is_repeated_under_a_new_id_once_the_barrier_is_applied()
    {
        Lead(Leader, 1);
        tracker.Add(Set("a"), "lost", Start);
        tracker.Add(Set("b"), "slow", Start);
        tracker.TakeProposals(Start);
        tracker.Add(Set("c"), "later", Start);
        tracker.TakeProposals(Start);

        Assert.Empty(tracker.OnBarrierSet(new BarrierSet(new Term(1), Id(2), new LogIndex(10))));
        Assert.Empty(tracker.OnApplied(At(9, 1), [], Start));
        Assert.Null(tracker.TakeProposals(Start));
        Assert.Equal("slow", Assert.Single(tracker.OnApplied(At(10, 1), [Applied(2)], Start)).Client);

        var again = Assert.Single(tracker.TakeProposals(Start)!.Value.Proposals);
        Assert.Equal(Id(4), again.Id);
        Assert.True(CommandCodec.TryReadEnvelope(again.Payload, out var envelope));
        Assert.Equal(new ProposalOrigin(Session, 4), envelope.Origin);
        Assert.Empty(tracker.OnRefused(new Term(1), [Id(1)], ProposalRefusal.Busy));
        Assert.Equal(["lost", "later"], tracker.OnApplied(At(12, 1), [Applied(4), Applied(3)], Start).Select(answer => answer.Client));
    }

    [Fact]
    public void A_barrier_from_before_a_restart_does_not_affect_new_proposals()
    {
        Lead(Leader, 1);
        tracker.Add(Set(), "alice", Start);
        tracker.TakeProposals(Start);

        tracker.OnBarrierSet(new BarrierSet(new Term(1), new ProposalId(Session + 1, 29), new LogIndex(5)));
        tracker.OnApplied(At(5, 1), [], Start);

        Assert.Null(tracker.TakeProposals(Start));
        Assert.Equal("alice", Assert.Single(tracker.OnApplied(At(6, 1), [Applied(1)], Start)).Client);
    }

    [Fact]
    public void A_barrier_of_an_earlier_term_does_not_affect_later_proposals()
    {
        Lead(Leader, 1);
        tracker.Add(Set(), "alice", Start);
        tracker.TakeProposals(Start);
        Lead(OtherLeader, 2);
        tracker.OnApplied(At(10, 2), [], Start);
        tracker.TakeProposals(Start);

        tracker.OnBarrierSet(new BarrierSet(new Term(1), Id(1), new LogIndex(5)));

        Assert.Null(tracker.TakeProposals(Start));
    }

    [Theory]
    [InlineData(ProposalRefusal.Busy, KevaError.Busy)]
    [InlineData(ProposalRefusal.DiskFull, KevaError.DiskFull)]
    internal void Busy_and_DiskFull_refusals_are_returned_to_the_client(ProposalRefusal reason, KevaError expected)
    {
        Lead(Leader, 1);
        tracker.Add(Set(), "alice", Start);
        tracker.TakeProposals(Start);

        Assert.Equal(expected, Assert.Single(tracker.OnRefused(new Term(1), [Id(1)], reason)).Outcome.Error!.Error);
        Assert.True(tracker.IsEmpty);
    }

    [Fact]
    public void After_a_snapshot_install_only_proposed_writes_have_an_unknown_outcome()
    {
        Lead(Leader, 1);
        tracker.Add(Set("a"), "proposed", Start);
        tracker.TakeProposals(Start);
        tracker.Add(Set("b"), "waiting", Start);

        var (client, outcome) = Assert.Single(tracker.OnStateReplaced(At(500, 1)));

        Assert.Equal("proposed", client);
        Assert.Equal(KevaError.OutcomeUnknown, outcome.Error!.Error);
        Assert.Equal(Id(2), Assert.Single(tracker.TakeProposals(Start)!.Value.Proposals).Id);
    }

    [Fact]
    public void A_write_proposed_in_a_later_term_than_an_installed_snapshot_stays_pending()
    {
        Lead(Leader, 2);
        tracker.Add(Set("a"), "proposed", Start);
        tracker.TakeProposals(Start);

        Assert.Empty(tracker.OnStateReplaced(At(500, 1)));

        Assert.False(tracker.IsEmpty);
        Assert.Equal("proposed", Assert.Single(tracker.OnStateReplaced(At(600, 2))).Client);
    }

    [Fact]
    public void Own_and_forwarded_writes_get_the_fast_hash_and_drop_repeated_versions_first()
    {
        Lead(Leader, 1, self: true);

        tracker.Add(Set(), "own", Start);
        tracker.Add((ClientWrite)SpaceRequests.Decode(SpaceRequests.Encode(Set()))!, "forwarded", Start);

        Assert.Equal(
            [true, true],
            tracker.TakeProposals(Start)!.Value.Proposals.Select(proposal =>
                CommandCodec.TryReadEnvelope(proposal.Payload, out var envelope) && envelope.UsesFastHash && envelope.DropsRepeatsFirst));
    }

    [Theory]
    [InlineData(0, 1, false)]
    [InlineData(7, 1, false)]
    [InlineData(8, 1, true)]
    [InlineData(20, 19, true)]
    [InlineData(20, 20, false)]
    [InlineData(20, 0, false)]
    public void New_writes_gather_only_while_many_more_are_on_their_way(int proposed, int unsent, bool gathers)
    {
        Lead(Leader, 1, self: true);
        Enumerable.Range(0, proposed).ToList().ForEach(_ => tracker.Add(Set(), "proposed", Start));
        tracker.TakeProposals(Start);

        Enumerable.Range(0, unsent).ToList().ForEach(_ => tracker.Add(Set(), "unsent", Start));

        Assert.Equal(gathers, tracker.ShouldGather);
    }

    [Fact]
    public void Writes_beyond_the_queue_limit_are_refused_as_busy_but_a_single_write_always_fits()
    {
        Assert.Null(tracker.Add(Set(size: 5000), "large", Start));
        Assert.Equal(KevaError.Busy, tracker.Add(Set(), "more", Start)!.Value.Error!.Error);

        tracker.OnTick(Start + TimeSpan.FromSeconds(3));

        Assert.Equal(0, tracker.QueuedBytes);
        Assert.Null(tracker.Add(Set(), "again", Start));
    }

    [Fact]
    public void A_follower_refuses_a_LeaderOnly_write_even_if_it_was_queued_before_the_election()
    {
        Assert.Null(tracker.Add(Set(routing: WriteRouting.LeaderOnly), "early", Start));

        var answers = tracker.OnLeadership(new Leadership(new Term(1), Leader), isSelf: false);

        Assert.Equal(KevaError.NotLeader, Assert.Single(answers).Outcome.Error!.Error);
        Assert.Equal(KevaError.NotLeader, tracker.Add(Set(routing: WriteRouting.LeaderOnly), "late", Start)!.Value.Error!.Error);
        Lead(NodeId.None, 2);
        Lead(Leader, 3, self: true);
        Assert.Null(tracker.Add(Set(routing: WriteRouting.LeaderOnly), "now", Start));
    }

    [Fact]
    public void A_stopping_node_refuses_queued_writes_and_finishes_proposed_writes()
    {
        Lead(Leader, 1);
        tracker.Add(Set("a"), "proposed", Start);
        tracker.TakeProposals(Start);
        tracker.Add(Set("b"), "waiting", Start);

        Assert.Equal("waiting", Assert.Single(tracker.OnClosing()).Client);
        Assert.False(tracker.IsEmpty);
        Assert.Single(tracker.OnApplied(At(10, 1), [Applied(1)], Start));
        Assert.True(tracker.IsEmpty);
    }
}
