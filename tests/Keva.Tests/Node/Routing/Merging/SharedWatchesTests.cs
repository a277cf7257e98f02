using System.Threading.Channels;
using Akka.Actor;
using Keva.Node.Contracts.Messages;
using Keva.Node.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Routing;
using Keva.Node.Routing.Merging;
using Keva.Node.Watching;
using Keva.Simulator.Actors;
using Keva.Store;

namespace Keva.Tests.Node.Routing.Merging;

/// <summary>Watches of one prefix share a merge, but each client gets the answer that fits its own revision.</summary>
public sealed class SharedWatchesTests
{
    private const long Old = 10;
    private const long Recent = 1_000_000;

    private readonly IActorRefProvider provider;
    private readonly SharedWatches watches;
    private readonly Queue<Subscription> unanswered = [];
    private readonly List<Subscription> accepted = [];

    public SharedWatchesTests()
    {
        provider = ((ExtendedActorSystem)new DeterministicDispatcher(seed: 1).AddHost("n1").StartSystem("keva")).Provider;
        var self = new ReplyRef(provider, message => watches!.OnEvent((SubscriptionEvent)message, TimeSpan.Zero));
        var group = new ReplyRef(provider, message =>
        {
            if (message is WatchKeys request)
            {
                unanswered.Enqueue((Subscription)request.Watcher);
            }
        });
        var groups = new MergedGroups(new SpaceDirectory { MainGateway = group }, self, new MergeMailbox(self, long.MaxValue));
        watches = new SharedWatches(groups, TimeSpan.FromSeconds(1), long.MaxValue);
    }

    [Fact]
    public void A_compacted_watch_fails_without_affecting_a_concurrent_watch()
    {
        var outdated = Watch(Old);
        var fresh = Watch(Recent);

        Serve(oldest: Recent, revision: Recent);

        Assert.Equal(KevaError.Compacted, Assert.Single(outdated.Answers).Failure?.Error);
        AssertGetsNextChange(fresh);
    }

    [Theory]
    [InlineData(Recent, true)]
    [InlineData(Recent, false)]
    [InlineData(null, false)]
    public void Compaction_past_a_lagging_merge_ends_only_the_lagging_watches(long? since, bool hasBegun)
    {
        var lagging = Watch(since: null);
        Serve(oldest: Old, revision: Old);
        accepted[0].TryComplete();
        watches.Proceed(TimeSpan.Zero);

        // A merge that has waited for a second lets no new client begin.
        var fresh = Watch(since);
        Serve(oldest: Recent, revision: Recent, now: TimeSpan.FromSeconds(hasBegun ? 0 : 2));

        Assert.False(lagging.Changes.Writer.TryComplete(), "the lagging watch is still open");
        AssertGetsNextChange(fresh);
    }

    private void AssertGetsNextChange(Client client)
    {
        var record = KeyValueRecord.Create(new RecordView("a"u8, "x"u8, Recent + 1, Recent + 1, 1));
        accepted.ForEach(one => one.TryWrite(new KeyChanges([new KeyChange(KeyChangeKind.Set, Recent + 1, record)], Recent + 1)));
        watches.Proceed(TimeSpan.Zero);

        Assert.Null(Assert.Single(client.Answers).Failure);
        Assert.True(client.Changes.Reader.TryRead(out var next));
        Assert.Equal(Recent + 1, Assert.Single(next.Changes).Revision);
        Assert.Equal(1, watches.Count);
    }

    private Client Watch(long? since)
    {
        var client = new Client([], Channel.CreateUnbounded<KeyChanges>());
        var asker = new ReplyRef(provider, answer => client.Answers.Add((KeysWatched)answer));
        watches.Add(new WatchKeys("a"u8.ToArray(), since, client.Changes.Writer), asker, TimeSpan.Zero);
        return client;
    }

    /// <summary>Answers all subscriptions as a group does whose history reaches back to <paramref name="oldest"/>.</summary>
    private void Serve(long oldest, long revision, TimeSpan now = default)
    {
        watches.Proceed(now);
        while (unanswered.TryDequeue(out var subscription))
        {
            if (subscription.Stream.Progress < oldest)
            {
                subscription.OnAnswer(new KeysWatched(null, new KevaFailure(KevaError.Compacted, "forgotten")));
            }
            else
            {
                accepted.Add(subscription);
                subscription.TryWrite(new KeyChanges([], revision));
            }

            // The second call starts the merges that the first one has created.
            watches.Proceed(now);
            watches.Proceed(now);
        }
    }

    private sealed record Client(List<KeysWatched> Answers, Channel<KeyChanges> Changes);
}
