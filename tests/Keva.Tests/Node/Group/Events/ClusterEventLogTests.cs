using System.Threading.Channels;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Group.Events;
using Keva.Raft;
using Keva.Tests.Node.Http;

namespace Keva.Tests.Node.Group.Events;

public sealed class ClusterEventLogTests
{
    private DateTimeOffset time = DateTimeOffset.UnixEpoch.AddSeconds(1);
    private readonly ClusterEventLog log;
    private long term = 10;

    public ClusterEventLogTests()
    {
        log = new ClusterEventLog(() => time);
        log.OnView(ViewOf(term));
    }

    [Fact]
    public void A_new_watcher_gets_only_later_events()
    {
        AddEvent();
        var channel = Channel.CreateUnbounded<ClusterEvent>();
        Assert.Empty(log.TryWatch(since: null, channel.Writer)!.Events);
        time = time.AddSeconds(1);
        AddEvent();

        Assert.True(channel.Reader.TryRead(out var item));
        Assert.Equal((2_000, "host2 leads in term 12"), (item.Id, item.Change.Sentence));
        Assert.Equal(time, item.Time);
        Assert.False(channel.Reader.TryRead(out _));
    }

    [Fact]
    public void A_watcher_gets_the_past_events_after_a_given_id()
    {
        AddEvent();
        AddEvent();
        AddEvent();

        var all = log.TryWatch(since: 0, Channel.CreateUnbounded<ClusterEvent>().Writer)!;
        Assert.Equal(
            ["host2 leads in term 11", "host2 leads in term 12", "host2 leads in term 13"],
            all.Events.Select(item => item.Change.Sentence));
        Assert.False(all.AreSomeLost);
        var later = log.TryWatch(since: all.Events[1].Id, Channel.CreateUnbounded<ClusterEvent>().Writer)!;
        Assert.Equal([all.Events[2]], later.Events);
    }

    [Fact]
    public void Event_ids_grow_even_if_the_clock_stops_or_goes_back()
    {
        AddEvent();
        AddEvent();
        time = time.AddHours(-1);
        AddEvent();

        var all = log.TryWatch(since: 0, Channel.CreateUnbounded<ClusterEvent>().Writer)!.Events;
        Assert.Equal([1_000, 1_001, 1_002], all.Select(item => item.Id));
    }

    [Fact]
    public void The_log_keeps_the_latest_events_and_reports_a_gap_to_a_lagging_watcher()
    {
        AddEvent();
        var first = log.TryWatch(since: 0, Channel.CreateUnbounded<ClusterEvent>().Writer)!.Events[0].Id;
        for (var i = 0; i < ClusterEventLog.Kept + 1; i++)
        {
            AddEvent();
        }

        var missed = log.TryWatch(first, Channel.CreateUnbounded<ClusterEvent>().Writer)!;
        Assert.Equal((ClusterEventLog.Kept, true), (missed.Events.Count, missed.AreSomeLost));
        Assert.False(log.TryWatch(missed.Events[0].Id, Channel.CreateUnbounded<ClusterEvent>().Writer)!.AreSomeLost);
        Assert.False(log.TryWatch(since: 0, Channel.CreateUnbounded<ClusterEvent>().Writer)!.AreSomeLost);
    }

    [Fact]
    public void A_watcher_with_a_full_buffer_is_disconnected()
    {
        var channel = Channel.CreateBounded<ClusterEvent>(1);
        log.TryWatch(since: null, channel.Writer);
        AddEvent();
        AddEvent();

        Assert.True(channel.Reader.TryRead(out _));
        Assert.False(channel.Reader.TryRead(out _));
        Assert.True(channel.Reader.Completion.IsCompletedSuccessfully);
    }

    [Fact]
    public void Watchers_beyond_the_limit_are_refused_until_a_watcher_leaves()
    {
        var writers = Enumerable.Range(0, ClusterEventLog.MostWatchers)
            .Select(_ => Channel.CreateUnbounded<ClusterEvent>().Writer)
            .ToArray();
        Assert.All(writers, writer => Assert.NotNull(log.TryWatch(since: null, writer)));

        var another = Channel.CreateUnbounded<ClusterEvent>();
        Assert.Null(log.TryWatch(since: null, another.Writer));
        log.Unwatch(writers[0]);
        Assert.NotNull(log.TryWatch(since: null, another.Writer));
        log.Complete();
        Assert.True(another.Reader.Completion.IsCompletedSuccessfully);
    }

    private static ClusterView ViewOf(long term) => Views.Leading("host2") with { Term = new Term(term) };

    private void AddEvent() => log.OnView(ViewOf(++term));
}
