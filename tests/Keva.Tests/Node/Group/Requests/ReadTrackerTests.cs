using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Node.Group.Requests;
using Keva.Raft;
using Keva.Store.Rounds;

namespace Keva.Tests.Node.Group.Requests;

public sealed class ReadTrackerTests
{
    private static readonly TimeSpan Start = TimeSpan.FromSeconds(100);
    private static readonly TimeSpan LeaderWait = TimeSpan.FromSeconds(3);

    private readonly ReadTracker<string> tracker = new(TestGatewayOptions.Of(TimeSpan.FromSeconds(5), LeaderWait, 1000, session: 42));

    private void Read(string key, ReadConsistency consistency = ReadConsistency.Linearizable, TimeSpan after = default) =>
        tracker.Add(new ClientRead(System.Text.Encoding.UTF8.GetBytes(key), consistency), key, Start + after);

    private long[] Wanted(bool leads) => [.. tracker.TakeWanted(leads).Select(wanted => wanted.BatchId)];

    private int KeysOf(long batch) => tracker.OnConfirmed(batch, new LogIndex(1))!.Value.Keys.Count;

    [Fact]
    public void A_follower_has_one_read_batch_in_flight_and_later_reads_share_the_next_batch()
    {
        Read("a");
        var first = Assert.Single(Wanted(leads: false));
        Read("b");
        Read("c");
        Assert.Empty(Wanted(leads: false));

        Assert.Equal(1, KeysOf(first));
        var second = Assert.Single(Wanted(leads: false));
        Assert.Equal(2, KeysOf(second));
    }

    [Fact]
    public void A_read_of_a_held_key_waits_without_the_rest_of_its_batch()
    {
        var hold = new Hold(round: 0, revision: 5, ["a"u8.ToArray()], []);
        Read("a");
        Read("b");
        var batch = Assert.Single(Wanted(leads: true));
        KeysOf(batch);

        Assert.Equal("b", Assert.Single(tracker.OnRead(new(batch, [default, default], 9) { Hold = hold }, age: null)).Client);
        Assert.Same(hold, tracker.TakeParked()?.After);
        Assert.Equal(KevaFailure.StillHeld, Assert.Single(tracker.OnTick(Start + LeaderWait)).Failure);
        Assert.Equal(0, tracker.Count);
    }

    [Fact]
    public void A_stale_read_of_a_held_key_has_the_revision_of_the_hold()
    {
        var hold = new Hold(round: 0, revision: 5, [], ["a"u8.ToArray()]);
        Read("a/1", ReadConsistency.Stale);

        var answer = Assert.Single(tracker.OnRead(new(tracker.TakeStale()!.Value.BatchId, [default], 9) { Hold = hold }, age: null));

        Assert.Equal(5, ((ReadOutcome)answer.Outcome).StoreRevision);
    }

    [Fact]
    public void A_leader_starts_each_read_batch_at_once()
    {
        Read("a");
        Assert.Single(Wanted(leads: true));
        Read("b");
        Assert.Single(Wanted(leads: true));
    }

    [Fact]
    public void A_read_batch_that_times_out_does_not_block_the_next_batch()
    {
        Read("a");
        Assert.Single(Wanted(leads: false));
        Read("b", after: TimeSpan.FromSeconds(1));

        Assert.Equal("a", Assert.Single(tracker.OnTick(Start + LeaderWait)).Client);
        Assert.Single(Wanted(leads: false));
    }

    [Fact]
    public void A_listing_shares_the_batch_and_revision_of_concurrent_reads()
    {
        var range = new KeyRange { Limit = 7 };
        tracker.AddListing(new ClientListing(range, ReadConsistency.Linearizable), "list", Start);
        Read("a");
        var batch = Assert.Single(Wanted(leads: false));

        var asked = tracker.OnConfirmed(batch, new LogIndex(1))!.Value;
        Assert.Equal((1, range), (asked.Keys.Count, Assert.Single(asked.Ranges!)));
        var answers = tracker.OnRead(new(batch, [default], 9) { Pages = [new ListOutcome { StoreRevision = 9 }] }, age: TimeSpan.Zero);

        Assert.Equal(["a", "list"], answers.Select(answer => answer.Client));
        Assert.Equal((9, null), (Assert.IsType<ListOutcome>(answers[1].Outcome).StoreRevision, ((ListOutcome)answers[1].Outcome).Age));
        Assert.Equal((true, 0), (tracker.IsEmpty, tracker.Count));
    }

    [Fact]
    public void Multi_key_reads_share_a_batch_and_each_gets_its_own_number_of_records()
    {
        tracker.AddSeveral(new ClientReadSeveral(["b"u8.ToArray(), "c"u8.ToArray()]), "several", Start);
        Read("a");
        tracker.AddSeveral(new ClientReadSeveral(["d"u8.ToArray()]), "one more", Start);
        var batch = Assert.Single(Wanted(leads: false));
        Assert.Equal(
            ["a", "b", "c", "d"],
            tracker.OnConfirmed(batch, new LogIndex(1))!.Value.Keys.Select(key => System.Text.Encoding.UTF8.GetString(key.Span)));

        var answers = tracker.OnRead(new(batch, [default, default, default, default], 9), age: null);

        Assert.Equal(["a", "several", "one more"], answers.Select(answer => answer.Client));
        Assert.Equal([2, 1], answers.Skip(1).Select(answer => Assert.IsType<SeveralOutcome>(answer.Outcome).Records.Count));
        Assert.Equal((true, 0), (tracker.IsEmpty, tracker.Count));
    }

    [Fact]
    public void An_unconfirmed_listing_fails_with_NoLeader()
    {
        tracker.AddListing(new ClientListing(new KeyRange(), ReadConsistency.Linearizable), "list", Start);
        Assert.Single(Wanted(leads: false));

        var answer = Assert.Single(tracker.OnTick(Start + LeaderWait));

        Assert.Equal(KevaError.NoLeader, Assert.IsType<ListOutcome>(answer.Outcome).Error?.Error);
        Assert.Equal(0, tracker.Count);
    }

    [Fact]
    public void A_lease_read_does_not_wait_for_the_batch_in_flight()
    {
        Read("a");
        Assert.Single(Wanted(leads: false));
        Read("b", ReadConsistency.Lease);
        Assert.Single(Wanted(leads: false));
    }
}
