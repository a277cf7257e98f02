using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Routing;
using Keva.Store.Spaces;

namespace Keva.Tests.Node.Routing;

public sealed class WriteOrderTests : IGroupRevisions
{
    private const long Far = 1_000_000_000;

    private readonly ManualTime time = new();
    private readonly TaskCompletionSource<ReadOutcome> leader = new();
    private readonly RevisionClock counter;
    private int reads;

    public WriteOrderTests() => counter = new RevisionClock(time) { Features = new(HasGroups: true) };

    [Fact]
    public async Task A_counter_that_lags_by_the_delay_of_a_message_catches_up_without_a_request()
    {
        var followed = CreateOrder().FollowAsync(25 * RevisionClock.PerMillisecond);
        Assert.False(followed.IsCompleted);

        time.Jump(TimeSpan.FromMilliseconds(25));

        Assert.Null(await followed);
        Assert.Equal((0, 25 * RevisionClock.PerMillisecond), (reads, counter.Floor));
    }

    [Theory]
    [InlineData(Far, null)]
    [InlineData(Far + 1, KevaError.UnknownRevision)]
    [InlineData(long.MaxValue, KevaError.UnknownRevision)]
    public async Task The_groups_decide_about_a_far_revision_at_once(long revision, KevaError? expected)
    {
        leader.SetResult(default(ReadOutcome) with { StoreRevision = Far });

        Assert.Equal(expected, (await CreateOrder().FollowAsync(revision))?.Error);
        Assert.Equal(Far, counter.Now);
    }

    [Fact]
    public async Task A_node_that_is_cut_off_sends_the_client_elsewhere_after_a_second()
    {
        var followed = CreateOrder().FollowAsync(Far);

        time.Jump(TimeSpan.FromSeconds(1));

        Assert.Equal(KevaError.NotReady, (await followed)?.Error);
    }

    [Fact]
    public void A_leader_that_knows_no_second_group_stamps_writes_until_it_has_passed_a_forwarded_revision()
    {
        counter.Features = counter.Features with { HasGroups = false };
        Assert.False(counter.StampsWrites);

        counter.OrderWritesAfter(Far);
        time.Skip(TimeSpan.FromSeconds(-3));
        Assert.Equal((true, Far), (counter.StampsWrites, counter.Now));

        counter.MainRevision = Far;
        Assert.False(counter.StampsWrites);
    }

    Task<ReadOutcome> IGroupRevisions.ReadRevisionAsync(RaftGroup group, ReadConsistency consistency)
    {
        reads++;
        return leader.Task;
    }

    Task<KevaFailure?> IGroupRevisions.AdvanceAsync(RaftGroup group, long revision) => throw new NotSupportedException();

    private WriteOrder CreateOrder() => new(this, new SpaceDirectory { Revisions = counter }, time);
}
