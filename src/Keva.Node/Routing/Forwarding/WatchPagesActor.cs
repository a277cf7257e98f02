using System.Threading.Channels;
using Akka.Actor;
using Keva.Node.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Watching;

namespace Keva.Node.Routing.Forwarding;

/// <summary>
/// Sends the changes of a space's keys to nodes that have no replica but whose clients watch these keys. Each request starts a local watch,
/// which ends when the request is answered. So if the requesting node dies, the local watches for that node end within a few seconds.
/// </summary>
internal sealed class WatchPagesActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(250);

    private static readonly KevaFailure NotBegun = new(KevaError.Stopping, "this node is giving up its replica of the space");

    private readonly IActorRef gateway;
    private readonly int maxBytes;
    private readonly Func<TimeSpan> now;
    private readonly Dictionary<ulong, PendingRead> waiting = [];

    /// <param name="gateway">The gateway of the replica.</param>
    /// <param name="maxBytes">The maximum size of the keys and values in an answer, in bytes.</param>
    /// <param name="now">Monotonic time since some fixed moment.</param>
    public WatchPagesActor(IActorRef gateway, int maxBytes, Func<TimeSpan> now)
    {
        this.gateway = gateway;
        this.maxBytes = maxBytes;
        this.now = now;
        Receive<ReadWatch>(OnRead);
        Receive<EndWatch>(message => AnswerIfWaiting(message.Watch));
        Receive<Begun>(message => OnBegun(message.Reader, message.Answer));
        Receive<ChangesReceived>(message => OnChanges(message.Reader, message.Changes));
        Receive<Tick>(_ => OnTick());
        Receive<GatewayClosing>(message =>
        {
            // Answer all waiting requests now. The other nodes then ask again, and learn that this replica no longer serves.
            AnswerAll(_ => true);
            gateway.Forward(message);
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private void OnRead(ReadWatch message)
    {
        // An earlier request of the same watch may still be waiting, because a node asks again if it gets no answer.
        AnswerIfWaiting(message.Watch);
        var self = Self;
        var reader = new PendingRead(Self, message, Sender, now() + message.MaxWait);
        waiting.Add(message.Watch, reader);
        var watch = new WatchKeys(message.Prefix, message.From.Since, reader)
        {
            IsSingleKey = message.IsOfKey,
            FollowsAllGroups = message.FollowsAllGroups,
        };
        gateway.Tell(watch, new ReplyRef(
            ((IInternalActorRef)self).Provider, answer => self.Tell(new Begun(reader, (KeysWatched)answer), ActorRefs.NoSender)));
        if (message.Until > 0)
        {
            gateway.Tell(new AwaitRevision(message.Prefix, reader, message.Until), ActorRefs.NoSender);
        }

        if (waiting.Count == 1)
        {
            Timers.StartPeriodicTimer(Tick.Instance, Tick.Instance, TickInterval, TickInterval);
        }
    }

    private void OnBegun(PendingRead reader, KeysWatched answer)
    {
        if (answer.Missed is { } missed)
        {
            OnChanges(reader, missed);
        }
        else
        {
            Answer(reader, WatchPage.Failed(answer.Failure!));
        }
    }

    /// <param name="reader">The reader that has received the changes.</param>
    /// <param name="changes">The changes; null if the watch has ended.</param>
    private void OnChanges(PendingRead reader, KeyChanges? changes)
    {
        reader.Latest = changes is null ? reader.Latest : WatchPage.Of(changes, reader.Request.From, maxBytes);
        var hasReached = reader.Request.Until > 0 && reader.Latest.Revision >= reader.Request.Until;
        if (changes is null || hasReached || reader.Latest.Changes.Count > 0 || reader.Request.MaxWait == TimeSpan.Zero)
        {
            Answer(reader, reader.Latest);
        }
    }

    private void OnTick() => AnswerAll(reader => now() >= reader.Deadline);

    private void AnswerAll(Func<PendingRead, bool> isDue)
    {
        foreach (var reader in waiting.Values.Where(isDue).ToArray())
        {
            Answer(reader, reader.Latest);
        }
    }

    private void AnswerIfWaiting(ulong watch)
    {
        if (waiting.TryGetValue(watch, out var reader))
        {
            Answer(reader, reader.Latest);
        }
    }

    private void Answer(PendingRead reader, WatchPage page)
    {
        // Changes may arrive after the request has been answered. They can be dropped, because the watch's next request asks for them
        // again.
        if (!waiting.TryGetValue(reader.Request.Watch, out var current) || current != reader)
        {
            return;
        }

        waiting.Remove(reader.Request.Watch);
        gateway.Tell(new UnwatchKeys(reader.Request.Prefix, reader), ActorRefs.NoSender);
        reader.Requester.Tell(page);
        if (waiting.Count == 0)
        {
            Timers.Cancel(Tick.Instance);
        }
    }

    /// <summary>A request that waits for changes. It forwards the changes from the local watch to the actor.</summary>
    private sealed class PendingRead(IActorRef actor, ReadWatch request, IActorRef requester, TimeSpan deadline) : ChannelWriter<KeyChanges>
    {
        public ReadWatch Request => request;

        public IActorRef Requester => requester;

        public TimeSpan Deadline => deadline;

        /// <summary>The answer if there is no change.</summary>
        public WatchPage Latest { get; set; } = request.From.Since is { } since
            ? new WatchPage(null, [], since)
            : WatchPage.Failed(NotBegun);

        public override bool TryWrite(KeyChanges item)
        {
            actor.Tell(new ChangesReceived(this, item), ActorRefs.NoSender);
            return true;
        }

        public override bool TryComplete(Exception? error = null)
        {
            actor.Tell(new ChangesReceived(this, null), ActorRefs.NoSender);
            return true;
        }

        public override ValueTask<bool> WaitToWriteAsync(CancellationToken cancellationToken = default) => ValueTask.FromResult(true);
    }

    private sealed record Begun(PendingRead Reader, KeysWatched Answer);

    private sealed record ChangesReceived(PendingRead Reader, KeyChanges? Changes);

    private sealed record Tick
    {
        public static readonly Tick Instance = new();
    }
}
