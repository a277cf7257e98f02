using Keva.Node.Http.Routes.Keys;
using Keva.Node.Watching;
using Keva.Store;

namespace Keva.Tests.Node.Http;

public sealed class WatchEventIdsTests
{
    [Fact]
    public void A_revision_that_arrives_in_two_batches_is_counted_through()
    {
        var ids = new WatchEventIds(new ResumePoint(3, Count: 0), isEventSource: true);

        Assert.Equal(["8.1", "8.2"], Pass(ids, Batch(complete: 8, 9, 9)));
        Assert.False(ids.AreUsual(Batch(complete: 9, 9)));
        Assert.Equal(["8.3", "9"], Pass(ids, Batch(complete: 9, 9, 9)));
    }

    [Fact]
    public void An_EventSource_shares_only_batches_with_one_change_in_each_revision()
    {
        var ids = new WatchEventIds(new ResumePoint(3, Count: 0), isEventSource: true);

        Assert.True(ids.AreUsual(Batch(complete: 5, 4, 5)));
        Assert.False(ids.AreUsual(Batch(complete: 5, 4, 5, 5)));
        Assert.False(ids.AreUsual(Batch(complete: 4, 4, 5)));
    }

    [Fact]
    public void A_watch_that_resumes_within_a_revision_skips_the_changes_that_the_client_has()
    {
        var ids = new WatchEventIds(ResumePoint.Parse("40.2")!.Value, isEventSource: true);

        Assert.Equal(["skipped", "skipped", "40.3", "41"], Pass(ids, Batch(complete: 41, 41, 41, 41, 41)));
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

    private static KeyChanges Batch(long complete, params long[] revisions) =>
        new([.. revisions.Select(revision => default(KeyChange) with { Revision = revision })], complete);

    private static List<string?> Pass(WatchEventIds ids, KeyChanges batch) =>
        [.. Enumerable.Range(0, batch.Changes.Count).Select(index => ids.TryPass(batch, index, out var id) ? id : "skipped")];
}
