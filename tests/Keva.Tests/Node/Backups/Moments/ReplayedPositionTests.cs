using Keva.Api;
using Keva.Node.Backups.Changes;
using Keva.Node.Backups.Moments;
using Keva.Node.Group.Feeds;
using Keva.Store.Backups;

namespace Keva.Tests.Node.Backups.Moments;

/// <summary>From the positions in a feed, through the records of a chain, to the position of a built backup. All is in term 1.</summary>
public sealed class ReplayedPositionTests
{
    private static readonly LogEntryModel Start = new(1, 10);

    private readonly List<PositionRecord> chain = [];
    private readonly PositionKeeper keeper;

    public ReplayedPositionTests() => keeper = new PositionKeeper(group: 0, position =>
        chain.Add(PositionRecord.From(position.ToChange(new byte[PositionRecord.ValueSize]))));

    [Fact]
    public void A_run_of_plain_writes_takes_one_record_and_each_of_its_revisions_has_its_own_entry()
    {
        for (var write = 1; write <= 1000; write++)
        {
            Save(index: 10 + write, firstRevision: 100 + write, revision: 100 + write);
        }

        keeper.OnPageEnd(new FeedPage(FeedState.Live));

        Assert.Single(chain);
        Assert.All(Enumerable.Range(0, 1001), write => Assert.Equal((10 + write, null), PositionAt(100 + write)));
    }

    [Theory]
    [InlineData(100, 10)]
    [InlineData(101, 11)]
    [InlineData(499, 11)]
    [InlineData(500, 13)]
    [InlineData(899, 13)]
    [InlineData(900, 20)]
    public void A_moment_before_the_head_of_a_group_has_the_entry_of_its_last_change(long revision, long index)
    {
        Save(index: 11, firstRevision: 101, revision: 101);
        Save(index: 13, firstRevision: 500, revision: 500);
        ReachHead(index: 20, revision: 900);

        Assert.Equal((index, null), PositionAt(revision));
    }

    [Theory]
    [InlineData(199, 10, null)]
    [InlineData(200, 14, 15L)]
    [InlineData(203, 14, 15L)]
    [InlineData(204, 15, null)]
    public void A_moment_within_a_batch_lies_between_that_entry_and_the_one_before(long revision, long index, long? upperBound)
    {
        Save(index: 15, firstRevision: 200, revision: 204);
        ReachHead(index: 15, revision: 204);

        Assert.Equal((index, upperBound), PositionAt(revision));
    }

    [Fact]
    public void A_moment_may_have_the_writes_of_a_round_and_lack_an_earlier_entry()
    {
        Save(index: 12, firstRevision: 105, revision: 105);
        Save(index: 13, firstRevision: 103, revision: 106);
        ReachHead(index: 13, revision: 106);

        Assert.Equal((11, 13), PositionAt(104));
    }

    [Fact]
    public void Entries_with_only_left_out_keys_do_not_advance_the_position()
    {
        keeper.OnLeftOut();
        keeper.OnEntry(new PositionRecord(Group: 0, Index: 11, Term: 1, Revision: 101) { FirstIndex = 11, FirstRevision = 101 });
        ReachHead(index: 11, revision: 101);

        Assert.Equal((10, null), PositionAt(101));
    }

    [Fact]
    public void A_change_that_is_read_before_its_entry_ends_gets_its_position_later()
    {
        keeper.OnSaved();
        keeper.OnPageEnd(new FeedPage(FeedState.Live, Next: new FeedPosition(11, 1), Head: new FeedHead(10, 1, 100, 100)));
        keeper.OnEntry(new PositionRecord(Group: 0, Index: 11, Term: 1, Revision: 101) { FirstIndex = 11, FirstRevision = 101 });
        ReachHead(index: 11, revision: 101);

        Assert.Equal((10, null), PositionAt(100));
        Assert.Equal((11, null), PositionAt(101));
    }

    [Theory]
    [InlineData(150, 10, 20L)]
    [InlineData(200, 20, null)]
    public void The_positions_of_an_older_release_give_a_range(long revision, long index, long? upperBound)
    {
        keeper.OnSaved();
        ReachHead(index: 20, revision: 200);

        Assert.False(Assert.Single(chain).IsExact);
        Assert.Equal((index, upperBound), PositionAt(revision));
    }

    private void Save(long index, long firstRevision, long revision)
    {
        keeper.OnSaved();
        keeper.OnEntry(new PositionRecord(Group: 0, index, Term: 1, revision) { FirstIndex = index, FirstRevision = firstRevision });
    }

    private void ReachHead(long index, long revision) =>
        keeper.OnPageEnd(new FeedPage(FeedState.Live, Next: FeedPosition.After(index), Head: new FeedHead(index, 1, revision, revision)));

    private (long Index, long? UpperBound) PositionAt(long revision)
    {
        var position = new ReplayedPosition(revision);
        chain.ForEach(position.Add);
        return (position.LastFrom(Start).Index, position.UpperBoundFrom(Start)?.Index);
    }
}
