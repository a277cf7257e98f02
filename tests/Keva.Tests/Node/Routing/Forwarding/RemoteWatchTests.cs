using System.Text;
using System.Threading.Channels;
using Akka.Actor;
using Keva.Node.Contracts.Messages;
using Keva.Node.Contracts.Statistics;
using Keva.Node.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Group.Watching;
using Keva.Node.Routing.Forwarding;
using Keva.Node.Watching;
using Keva.Simulator.Actors;
using Keva.Store;

namespace Keva.Tests.Node.Routing.Forwarding;

/// <summary>A node without a replica of a space watches the space's keys through the members.</summary>
public sealed class RemoteWatchTests
{
    private const int MaxPageBytes = 300;
    private static readonly byte[] Prefix = "s/"u8.ToArray();

    private readonly DeterministicDispatcher world = new(seed: 1);
    private readonly ActorSystem system;
    private readonly Channel<KeyChanges> client = Channel.CreateBounded<KeyChanges>(RemoteWatchesActor.MaxUnread);
    private readonly List<KeysWatched> answers = [];
    private readonly List<KeysChanged> log = [];
    private readonly Member[] members;
    private readonly IActorRef watches;
    private int served;
    private int asked;
    private int registrations;
    private (ReadWatch Request, IActorRef Asker)? waiting;
    private long revision;

    public RemoteWatchTests()
    {
        system = world.AddHost("n1").StartSystem("keva");
        members = [StartMember(1), StartMember(2), StartMember(3)];
        var space = system.ActorOf(ScriptedActor.Props((me, message) => OnRequest(message, me.From)), "space");
        watches = system.ActorOf(ActorProps.Create(() => new RemoteWatchesActor(space, firstNumber: 7)), "watches");
    }

    [Fact]
    public void A_client_gets_each_change_once_and_in_order_despite_member_failures()
    {
        var random = new Random(1);
        var heard = new List<(string, long)>();
        Watch(since: 0);
        for (var i = 0; i < 5_000; i++)
        {
            switch (random.Next(5))
            {
                case 0:
                    Write(random.Next(1, 12), random.Next(100));
                    break;
                case 1:
                    CatchUp(members[random.Next(members.Length)], random.Next(1, 5));
                    break;
                case 2 when random.Next(5) == 0:
                    GoToMember(random.Next(members.Length));
                    break;
                case 3:
                    heard.AddRange(ReadAll());
                    break;
                default:
                    world.AdvanceBy(TimeSpan.FromMilliseconds(random.Next(100)));
                    break;
            }
        }

        foreach (var member in members)
        {
            CatchUp(member, log.Count);
        }

        for (var (before, i) = (-1, 0); heard.Count > before || i < 100; i++)
        {
            before = heard.Count;
            world.AdvanceBy(TimeSpan.FromMilliseconds(100));
            heard.AddRange(ReadAll());
        }

        Assert.Equal(
            log.SelectMany(message => message.Changes).Where(change => change.Record.Key.Span.StartsWith(Prefix)).Select(Describe), heard);
    }

    [Fact]
    public void A_member_registers_a_watch_once_for_all_its_pages_and_awaited_revisions()
    {
        Watch(since: null);
        for (var i = 0; i < 20; i++)
        {
            Tell(watches, new AwaitRevision(Prefix, client.Writer, revision + 1));
            Write(keys: 1, valueBytes: 10);
            CatchUp(members[0], 1);
            Assert.Equal(("s/0", revision), Assert.Single(ReadAll()));
            world.AdvanceBy(TimeSpan.FromSeconds(2));
        }

        Assert.Equal(1, registrations);
    }

    [Fact]
    public void A_member_sends_a_lost_page_again()
    {
        Watch(since: null);
        var unanswered = waiting;
        waiting = null;
        Write(keys: 1, valueBytes: 10);
        CatchUp(members[0], 1);
        Assert.Empty(ReadAll());

        waiting = unanswered;
        GoToMember(0);

        Assert.Equal(("s/0", 1L), Assert.Single(ReadAll()));
    }

    [Fact]
    public void A_member_collects_at_most_a_page_while_the_other_node_asks_for_none()
    {
        Watch(since: null);
        waiting = null;
        Write(keys: 1, valueBytes: 10);
        Write(keys: 1, valueBytes: 10);
        Write(keys: 1, MaxPageBytes);

        CatchUp(members[0], 2);
        Assert.True(members[0].Statistics.IsWatched);

        CatchUp(members[0], 1);
        Assert.False(members[0].Statistics.IsWatched);
    }

    [Fact]
    public void A_member_counts_the_segments_that_short_unsent_changes_keep_alive()
    {
        Watch(since: null);
        waiting = null;
        var watchers = new List<long>();
        for (var i = 1; i <= 4; i++)
        {
            var record = Change("s/", valueBytes: 0, i).Record.CopyTo(new byte[RecordArena.MaxSegmentBytes], 0);
            Tell(members[0].Keys, new KeysChanged([new KeyChange(KeyChangeKind.Set, i, record)], i));
            watchers.Add(members[0].Statistics.Watchers);
        }

        // The waiting request takes the first change.
        Assert.Equal([1, 1, 1, 0], watchers);
    }

    [Fact]
    public void Only_a_few_pages_wait_for_a_client_that_does_not_read()
    {
        Watch(since: null);
        for (var i = 0; i < 100; i++)
        {
            Write(keys: 1, MaxPageBytes);
            CatchUp(members[0], 1);
        }

        world.AdvanceBy(TimeSpan.FromMinutes(1));
        Assert.InRange(asked, RemoteWatchesActor.MaxUnread, RemoteWatchesActor.MaxUnread + 3);
        Assert.Equal(0, members[0].Statistics.Watchers);

        var heard = new List<(string, long)>();
        for (var i = 0; i < 100; i++)
        {
            heard.AddRange(ReadAll());
            world.AdvanceBy(TimeSpan.FromMilliseconds(50));
        }

        Assert.Equal(100, heard.Count);
    }

    [Fact]
    public void A_member_drops_the_watch_when_the_client_cancels()
    {
        Watch(since: null);
        Assert.Equal(1, members[0].Statistics.Watchers);

        Tell(watches, new UnwatchKeys(Prefix, client.Writer));

        Assert.Equal(0, members[0].Statistics.Watchers);
    }

    [Fact]
    public void A_member_drops_the_watch_after_the_forwarding_node_dies()
    {
        Watch(since: null);
        waiting = null;
        system.Stop(watches);

        world.AdvanceBy(TimeSpan.FromSeconds(6));

        Assert.Equal(0, members[0].Statistics.Watchers);
    }

    [Fact]
    public void An_idle_watch_gets_progress_notifications()
    {
        Watch(since: null);
        Tell(members[0].Keys, new KeysChanged([Change("other", 1, 9)], 9));

        world.AdvanceBy(TimeSpan.FromSeconds(11));

        Assert.True(client.Reader.TryRead(out _));
        Assert.True(client.Reader.TryRead(out var last));
        Assert.Equal((0, 9), (last.Changes.Count, last.Revision));
    }

    [Fact]
    public void A_watch_from_before_the_retained_history_fails_as_compacted()
    {
        for (var i = 0; i < 100; i++)
        {
            Write(keys: 1, valueBytes: 10_000);
        }

        CatchUp(members[0], log.Count);
        Watch(since: 1);

        Assert.Equal(KevaError.Compacted, Assert.Single(answers).Failure?.Error);
    }

    [Fact]
    public void A_failed_watch_page_ends_the_stream_of_the_client()
    {
        Watch(since: null);

        var (_, asker) = waiting!.Value;
        Tell(asker, WatchPage.Failed(new KevaFailure(KevaError.NotReady, "no member answers")));

        Assert.True(client.Reader.Completion.IsCompleted);
    }

    private static (string, long) Describe(KeyChange change) => (Encoding.UTF8.GetString(change.Record.Key.Span), change.Revision);

    private static KeyChange Change(string key, int valueBytes, long revision) => new(
        KeyChangeKind.Set,
        revision,
        KeyValueRecord.Create(new RecordView(Encoding.UTF8.GetBytes(key), new byte[valueBytes], revision, revision, 1)));

    private Member StartMember(int number)
    {
        var statistics = new StoreStatistics();
        var keys = system.ActorOf(ActorProps.Create(() => new KeyWatchActor(historyBytes: 500_000, statistics)), $"keys{number}");
        var gateway = system.ActorOf(
            ScriptedActor.Props((me, message) =>
            {
                registrations += message is WatchKeys ? 1 : 0;
                keys.Tell(message, me.From);
            }),
            $"gateway{number}");
        return new Member(
            keys,
            system.ActorOf(ActorProps.Create(() => new WatchPagesActor(gateway, MaxPageBytes, () => world.Now)), $"pages{number}"),
            statistics);
    }

    private void Watch(long? since) => Tell(watches, new WatchKeys(Prefix, since, client.Writer));

    /// <summary>Changes keys at one revision: half of them are watched.</summary>
    private void Write(int keys, int valueBytes)
    {
        revision++;
        log.Add(new KeysChanged(
            [.. Enumerable.Range(0, keys).Select(key => Change($"{(key % 2 == 0 ? "s" : "t")}/{key}", valueBytes, revision))], revision));
    }

    private void CatchUp(Member member, int max)
    {
        for (; max > 0 && member.Applied < log.Count; max--)
        {
            Tell(member.Keys, log[member.Applied++]);
        }
    }

    /// <summary>The current member dies. Another member gets its pending request.</summary>
    private void GoToMember(int number)
    {
        served = number;
        if (waiting is var (request, asker))
        {
            world.Execute(() => Pass(request, asker));
            world.RunUntilIdle();
        }
    }

    private void OnRequest(object message, IActorRef asker)
    {
        if (message is ReadWatch request)
        {
            asked++;
            waiting = (request, asker);
            Pass(request, asker);
        }
        else
        {
            members[served].Pages.Tell(SpaceRequests.Decode(SpaceRequests.Encode(message))!);
        }
    }

    /// <summary>Requests and answers travel as bytes.</summary>
    private void Pass(ReadWatch request, IActorRef asker)
    {
        var member = served;
        members[member].Pages.Tell(
            SpaceRequests.Decode(SpaceRequests.Encode(request))!,
            new ReplyRef(((IInternalActorRef)watches).Provider, answer =>
            {
                if (member == served && waiting is { } open && ReferenceEquals(open.Request, request))
                {
                    waiting = null;
                    asker.Tell(AnswerBytes.Decode(request, AnswerBytes.Encode(answer, default), default)!);
                }
            }));
    }

    private List<(string, long)> ReadAll()
    {
        var heard = answers.SelectMany(answer => answer.Missed?.Changes ?? []).Select(Describe).ToList();
        answers.Clear();
        while (client.Reader.TryRead(out var next))
        {
            heard.AddRange(next.Changes.Select(Describe));
        }

        return heard;
    }

    private void Tell(IActorRef actor, object message)
    {
        world.Execute(() =>
            actor.Tell(message, new ReplyRef(((IInternalActorRef)watches).Provider, answer => answers.Add((KeysWatched)answer))));
        world.RunUntilIdle();
    }

    private sealed record Member(IActorRef Keys, IActorRef Pages, StoreStatistics Statistics)
    {
        public int Applied { get; set; }
    }
}
