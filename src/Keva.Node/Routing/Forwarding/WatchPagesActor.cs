using System.Threading.Channels;
using Akka.Actor;
using Keva.Node.Base;
using Keva.Node.Contracts.Messages;
using Keva.Node.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Watching;
using Keva.Store;

namespace Keva.Node.Routing.Forwarding;

/// <summary>
/// Sends the changes of a space's keys to nodes that have no replica but whose clients watch these keys. The local watch stays registered
/// from one page to the next. It may end at any time, because the next request can begin a new one from the history.
/// </summary>
internal sealed class WatchPagesActor : UntypedActor, IWithTimers
{
    // The latest changes lie in the store's current segment, or in the one before.
    private const int MaxPinnedBytes = 2 * RecordArena.MaxSegmentBytes;

    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(250);

    // Without a further request in this time, the other node has died, has turned to another member, or has a slow client.
    private static readonly TimeSpan Linger = TimeSpan.FromSeconds(1);

    private static readonly KevaFailure NotBegun = new(KevaError.Stopping, "this node is giving up its replica of the space");

    private readonly IActorRef gateway;
    private readonly int maxBytes;
    private readonly Func<TimeSpan> now;
    private readonly Dictionary<ulong, LocalWatch> watches = [];
    private readonly PinnedMemory pinned = new();
    private long unsentBytes;

    /// <param name="gateway">The gateway of the replica.</param>
    /// <param name="maxBytes">The maximum size of the keys and values in an answer, and of all unsent changes together.</param>
    /// <param name="now">Monotonic time since some fixed moment.</param>
    public WatchPagesActor(IActorRef gateway, int maxBytes, Func<TimeSpan> now)
    {
        this.gateway = gateway;
        this.maxBytes = maxBytes;
        this.now = now;
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void OnReceive(object received)
    {
        switch (received)
        {
            case ReadWatch message: OnRead(message); break;
            case Update message: OnUpdate(message); break;
            case EndWatch message: End(watches.GetValueOrDefault(message.Watch)); break;
            case Tick:
                // A wait without changes ends the local watch, too. So the next request finds out if this replica has stopped serving.
                EndAll(watch => now() >= watch.Deadline);
                break;
            case GatewayClosing:
                // Answer all waiting requests now. The other nodes then ask again, and learn that this replica no longer serves.
                EndAll(_ => true);
                gateway.Forward(received);
                break;
            default: Unhandled(received); break;
        }
    }

    private void OnRead(ReadWatch request)
    {
        if (watches.TryGetValue(request.Watch, out var watch))
        {
            // An earlier request may still be waiting, because a node asks again if it gets no answer, or needs a certain revision.
            Answer(watch);
        }

        if (watch?.Unsent?.Covers(request.From) != true)
        {
            End(watch);
            watch = Begin(request);
        }

        watch.Request = request;
        watch.Requester = Sender;
        watch.Deadline = now() + (request.MaxWait > TimeSpan.Zero ? request.MaxWait : TickInterval);
        if (watch.IsAnswerDue)
        {
            Answer(watch);
        }
        else if (request.Until > 0)
        {
            gateway.Tell(new AwaitRevision(watch.Prefix, watch, request.Until), ActorRefs.NoSender);
        }
    }

    private LocalWatch Begin(ReadWatch request)
    {
        var watch = new LocalWatch(Self, request);
        watches.Add(request.Watch, watch);
        var keys = new WatchKeys(request.Prefix, request.From.Since, watch)
        {
            IsSingleKey = request.IsOfKey,
            FollowsAllGroups = request.FollowsAllGroups,
        };
        gateway.Tell(keys, new ReplyRef(((IInternalActorRef)Self).Provider, answer => watch.OnAnswer((KeysWatched)answer)));
        if (watches.Count == 1)
        {
            Timers.StartPeriodicTimer(Tick.Instance, Tick.Instance, TickInterval, TickInterval);
        }

        return watch;
    }

    private void OnUpdate(Update update)
    {
        var (watch, changes, failure) = update;
        if (watches.GetValueOrDefault(watch.Request.Watch) != watch)
        {
            return;
        }

        if (changes is null)
        {
            End(watch, failure);
            return;
        }

        var unsent = watch.Unsent ??= new UnsentChanges(watch.Request.From.Since ?? changes.Revision, pinned);
        unsentBytes -= unsent.Bytes;
        unsent.Add(changes);
        unsentBytes += unsent.Bytes;
        if (watch.IsAnswerDue)
        {
            Answer(watch);
        }

        if (unsentBytes > maxBytes || pinned.Bytes > MaxPinnedBytes)
        {
            End(watch);
        }
    }

    private void Answer(LocalWatch watch, KevaFailure? failure = null)
    {
        if (watch.Requester is { } requester)
        {
            requester.Tell(failure is null ? TakePage(watch) : WatchPage.Failed(failure));
            watch.Requester = null;
            watch.Deadline = now() + Linger;
        }
    }

    private WatchPage TakePage(LocalWatch watch)
    {
        if (watch.Unsent is not { } unsent)
        {
            return watch.Request.From.Since is { } since ? new WatchPage(null, [], since) : WatchPage.Failed(NotBegun);
        }

        unsentBytes -= unsent.Bytes;
        var page = unsent.TakePage(watch.Request.From, maxBytes);
        unsentBytes += unsent.Bytes;
        return page;
    }

    private void EndAll(Func<LocalWatch, bool> isDue) => watches.Values.Where(isDue).ToList().ForEach(watch => End(watch));

    private void End(LocalWatch? watch, KevaFailure? failure = null)
    {
        if (watch is null)
        {
            return;
        }

        Answer(watch, failure);
        watches.Remove(watch.Request.Watch);
        unsentBytes -= watch.Unsent?.Bytes ?? 0;
        watch.Unsent?.Clear();
        gateway.Tell(new UnwatchKeys(watch.Prefix, watch), ActorRefs.NoSender);
        if (watches.Count == 0)
        {
            Timers.Cancel(Tick.Instance);
        }
    }

    /// <summary>Another node's watch in this replica. It turns what the replica writes into messages.</summary>
    private sealed class LocalWatch(IActorRef actor, ReadWatch first) : ChannelWriter<KeyChanges>
    {
        public ReadOnlyMemory<byte> Prefix { get; } = first.Prefix;

        /// <summary>The latest request.</summary>
        public ReadWatch Request { get; set; } = first;

        /// <summary>Null once the request is answered.</summary>
        public IActorRef? Requester { get; set; }

        public TimeSpan Deadline { get; set; }

        /// <summary>Null until the replica has accepted the watch.</summary>
        public UnsentChanges? Unsent { get; set; }

        public bool IsAnswerDue => Unsent is { } unsent && (
            Request.MaxWait == TimeSpan.Zero
            || unsent.HasChangesAfter(Request.From)
            || (Request.Until > 0 && unsent.Revision >= Request.Until));

        public void OnAnswer(KeysWatched answer) => actor.Tell(new Update(this, answer.Missed, answer.Failure), ActorRefs.NoSender);

        public override bool TryWrite(KeyChanges item)
        {
            OnAnswer(new KeysWatched(item, null));
            return true;
        }

        public override bool TryComplete(Exception? error = null)
        {
            OnAnswer(new KeysWatched(null, null));
            return true;
        }

        public override ValueTask<bool> WaitToWriteAsync(CancellationToken cancellationToken = default) => ValueTask.FromResult(true);
    }

    /// <summary>Changes, or a refusal, or neither if the replica has ended the watch.</summary>
    private sealed record Update(LocalWatch Watch, KeyChanges? Changes, KevaFailure? Failure);

    private sealed record Tick
    {
        public static readonly Tick Instance = new();
    }
}
