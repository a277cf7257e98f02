using Keva.Node.Contracts;
using Keva.Node.Fronts.Http.Routes.Keys;
using Keva.Node.Gateway;
using Keva.Node.Watching;
using Keva.Store;

namespace Keva.Tests.Node.Fronts.Http;

public sealed class WatchEventIdsTests
{
    [Fact]
    public void A_revision_that_arrives_in_two_batches_is_counted_through()
    {
        using var watch = new MergedWatch([Group(0, since: 3)]);
        var ids = new WatchEventIds(watch, since: null, isEventSource: true);

        Assert.Equal(["8.1", "8.2"], Pass(ids, watch.Watches[0], Batch(complete: 8, 9, 9)));
        Assert.False(ids.AreUsual(Batch(complete: 9, 9)));
        Assert.Equal(["8.3", "9"], Pass(ids, watch.Watches[0], Batch(complete: 9, 9, 9)));
    }

    [Fact]
    public void An_EventSource_shares_only_batches_with_one_change_in_each_revision()
    {
        using var watch = new MergedWatch([Group(0, since: 3)]);
        var ids = new WatchEventIds(watch, since: null, isEventSource: true);

        Assert.True(ids.AreUsual(Batch(complete: 5, 4, 5)));
        Assert.False(ids.AreUsual(Batch(complete: 5, 4, 5, 5)));
        Assert.False(ids.AreUsual(Batch(complete: 4, 4, 5)));
    }

    [Theory]
    [InlineData("1.")]
    [InlineData(".1")]
    [InlineData("1.-1")]
    [InlineData("1.2.3")]
    [InlineData("1.99999999999")]
    [InlineData("1,2.3")]
    [InlineData("1,x:2.3")]
    public void An_invalid_position_is_refused(string id) => Assert.Null(ResumePoint.Parse(id));

    private static GroupWatch Group(uint number, long since) => new(number, KeyWatch.Refused(KevaFailure.NoRoute), since);

    private static KeyChanges Batch(long complete, params long[] revisions) =>
        new([.. revisions.Select(revision => default(KeyChange) with { Revision = revision })], complete);

    private static List<string?> Pass(WatchEventIds ids, GroupWatch origin, KeyChanges batch) =>
        [.. Enumerable.Range(0, batch.Changes.Count).Select(index => ids.TryPass(origin, batch, index, out var id) ? id : "skipped")];
}
