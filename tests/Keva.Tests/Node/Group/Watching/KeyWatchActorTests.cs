using System.Text;
using System.Threading.Channels;
using Akka.Actor;
using Keva.Node.Contracts.Messages;
using Keva.Node.Contracts.Statistics;
using Keva.Node.Dispatch;
using Keva.Node.Group.Watching;
using Keva.Node.Watching;
using Keva.Simulator.Actors;
using Keva.Store;
using Keva.Store.Rounds;

namespace Keva.Tests.Node.Group.Watching;

/// <summary>What watchers receive when no key that they watch has changed.</summary>
public sealed class KeyWatchActorTests
{
    private const int HistoryBytes = 80_000;

    private readonly DeterministicDispatcher world = new(seed: 1);
    private readonly Channel<KeyChanges> watcher = Channel.CreateUnbounded<KeyChanges>();
    private readonly List<KeysWatched> answers = [];
    private readonly IActorRef client;
    private readonly IActorRef actor;
    private long revision;

    public KeyWatchActorTests()
    {
        var system = world.AddHost("n1").StartSystem("keva");
        client = system.ActorOf(ScriptedActor.Props((_, answer) => answers.Add((KeysWatched)answer)), "client");
        actor = system.ActorOf(ActorProps.Create(() => new KeyWatchActor(HistoryBytes, new StoreStatistics())), "watching");
        Tell(new WatchKeys("key7/"u8.ToArray(), Since: null, watcher.Writer));
    }

    [Fact]
    public void A_watch_can_resume_despite_heavy_writes_to_keys_with_a_similar_prefix()
    {
        var known = 0L;
        for (var i = 0; i < 1_000; i++)
        {
            Write(800);
            world.AdvanceBy(TimeSpan.FromMilliseconds(20));
            known = ReadAll() is [.., var last] ? last.Revision : known;
            Tell(new WatchKeys("key7/"u8.ToArray(), known, Channel.CreateUnbounded<KeyChanges>().Writer));
            Assert.Null(answers[^1].Failure);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_replica_awaiting_its_keys_accepts_only_watches_of_all_groups(bool followsAll)
    {
        var channel = Channel.CreateUnbounded<KeyChanges>();

        Tell(new WatchKeys("a"u8.ToArray(), Since: 5, channel.Writer) { NeedsLayout = true, FollowsAllGroups = followsAll });

        Assert.Equal(!followsAll, answers[^1].Failure is { IsWrongGroup: true });
    }

    [Fact]
    public void An_idle_watcher_gets_progress_every_ten_seconds_under_light_load()
    {
        for (var i = 0; i < 60; i++)
        {
            Write(10);
            world.AdvanceBy(TimeSpan.FromSeconds(1));
        }

        Assert.InRange(ReadAll().Count, 5, 6);
    }

    [Fact]
    public void An_idle_watcher_gets_progress_at_most_once_a_second_under_heavy_load()
    {
        for (var i = 0; i < 500; i++)
        {
            Write(HistoryBytes);
            world.AdvanceBy(TimeSpan.FromMilliseconds(10));
        }

        world.AdvanceBy(TimeSpan.FromSeconds(1));
        var received = ReadAll();
        Assert.InRange(received.Count, 5, 7);
        Assert.Equal(revision, received[^1].Revision);
    }

    [Fact]
    public void Creating_a_space_ends_the_watches_of_its_keys_at_the_creation_revision()
    {
        var (inSpace, other) = (Channel.CreateUnbounded<KeyChanges>(), Channel.CreateUnbounded<KeyChanges>());
        Tell(new WatchKeys("s/1"u8.ToArray(), Since: null, inSpace.Writer));
        Tell(new WatchKeys("t"u8.ToArray(), Since: null, other.Writer));

        Tell(new KeysChanged([Set("t1"u8, 5), Set(SystemKeys.Space("s/"u8), 6), Set("t2"u8, 7)], 7));

        Assert.True(inSpace.Reader.TryRead(out var last));
        Assert.Equal(6, last.Revision);
        Assert.True(inSpace.Reader.Completion.IsCompleted);
        Assert.True(other.Reader.TryRead(out var first));
        Assert.True(other.Reader.TryRead(out var second));
        Assert.Equal([5, 7], first.Changes.Concat(second.Changes).Select(change => change.Revision));
        Assert.False(other.Reader.Completion.IsCompleted);
    }

    [Fact]
    public void A_hold_pauses_only_the_watchers_of_its_keys_and_they_get_all_changes_in_order()
    {
        var hold = new Hold(round: 0, revision: 5, ["key7/a"u8.ToArray()], []);
        var other = Channel.CreateUnbounded<KeyChanges>();
        Tell(new WatchKeys("key7/b"u8.ToArray(), Since: null, other.Writer));
        Tell(new KeysChanged([], 5) { Hold = hold });
        Tell(new KeysChanged([Set("key7/b"u8, 6), Set("key7/b"u8, 9)], 9) { Hold = hold });
        Tell(new AwaitRevision("key7/"u8.ToArray(), watcher.Writer, 8));
        world.AdvanceBy(TimeSpan.FromSeconds(11));

        Assert.Equal(5, Assert.Single(ReadAll()).Revision);
        Assert.True(other.Reader.TryRead(out var passed));
        Assert.Equal(9, passed.Revision);

        Tell(new KeysChanged([Set("key7/a"u8, 7)], 10));
        Assert.Equal([6, 7, 9], ReadAll().SelectMany(batch => batch.Changes).Select(change => change.Revision));
    }

    [Fact]
    public void A_watch_from_after_a_hold_begins_when_the_hold_ends_or_fails_in_time()
    {
        Tell(new HistoryBegins(5, []) { Hold = new Hold(round: 0, revision: 5, ["a"u8.ToArray()], []) });
        Tell(new WatchKeys("a"u8.ToArray(), Since: null, Channel.CreateUnbounded<KeyChanges>().Writer));
        world.AdvanceBy(TimeSpan.FromSeconds(4));
        Tell(new WatchKeys("a"u8.ToArray(), Since: 7, Channel.CreateUnbounded<KeyChanges>().Writer));
        Assert.True(answers[^1].Failure?.IsHeld);

        Tell(new KeysChanged([Set("a"u8, 7), Set("a"u8, 8)], 8));
        Assert.Equal(8, Assert.Single(answers[^1].Missed!.Changes).Revision);
    }

    private static KeyChange Set(ReadOnlySpan<byte> key, long revision) =>
        new(KeyChangeKind.Set, revision, KeyValueRecord.Create(new RecordView(key, default, revision, revision, 1)));

    private void Write(int valueBytes)
    {
        revision++;
        var record = KeyValueRecord.Create(
            new RecordView(Encoding.UTF8.GetBytes($"key{revision}"), new byte[valueBytes], revision, revision, 1));
        Tell(new KeysChanged([new KeyChange(KeyChangeKind.Set, revision, record)], revision));
    }

    private List<KeyChanges> ReadAll()
    {
        var received = new List<KeyChanges>();
        while (watcher.Reader.TryRead(out var next))
        {
            received.Add(next);
        }

        return received;
    }

    private void Tell(object message)
    {
        world.Execute(() => actor.Tell(message, client));
        world.RunUntilIdle();
    }
}
