using System.Threading.Channels;
using Akka.Actor;
using Keva.Node.Contracts.Messages;
using Keva.Node.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Memory;
using Keva.Node.Watching;

namespace Keva.Node.Routing.Forwarding;

/// <summary>
/// Serves clients that watch keys of a space when this node has no replica of that space. Reads the changes page by page from the members
/// of the space, and only as fast as the client takes them. So a slow client needs little memory. If no member can serve the next page, the
/// watch ends, and the client resumes from the same position with a new watch.
/// </summary>
internal sealed class RemoteWatchesActor : UntypedActor, IWithTimers
{
    /// <summary>The maximum number of pages of changes that are buffered until the client reads them.</summary>
    public const int MaxUnread = 4;

    /// <summary>
    /// A member waits this long for a change. If no key changes, the client gets an empty page, which shows that its watch still works.
    /// </summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    // Changes of other groups wait for this answer, so a member that hangs must be noticed sooner.
    private static readonly TimeSpan TimeoutForRevision = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(20);

    private readonly IActorRef members;
    private readonly Dictionary<ChannelWriter<KeyChanges>, Watch> watches = [];
    private readonly Queue<Watch> blocked = new();
    private ulong lastNumber;

    /// <param name="members">Sends requests to the members of the space.</param>
    /// <param name="firstNumber">The starting value for numbering watches. It must differ between nodes and between restarts.</param>
    public RemoteWatchesActor(IActorRef members, ulong firstNumber)
    {
        this.members = members;
        lastNumber = firstNumber;
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void OnReceive(object received)
    {
        switch (received)
        {
            case PageRead message: OnPage(message); break;
            case AwaitRevision message: OnAwait(message); break;
            case WatchKeys message: OnWatch(message); break;
            case UnwatchKeys message: OnUnwatch(message); break;
            case Retry: OnRetry(); break;
            default: Unhandled(received); break;
        }
    }

    protected override void PostStop()
    {
        foreach (var watch in watches.Values)
        {
            watch.Requester?.Tell(new KeysWatched(null, KevaFailure.WrongGroup));
            watch.Client.TryComplete();
        }
    }

    private void OnWatch(WatchKeys message)
    {
        var watch = new Watch(unchecked(++lastNumber), message.Prefix, message.Watcher)
        {
            Position = new WatchPosition(message.Since, 0),
            Requester = Sender,
            IsOfKey = message.IsSingleKey,
            FollowsAllGroups = message.FollowsAllGroups,
        };
        watches.Add(message.Watcher, watch);
        Read(watch);
    }

    private void OnUnwatch(UnwatchKeys message)
    {
        if (watches.Remove(message.Watcher, out var watch))
        {
            members.Tell(new EndWatch(watch.Number));
        }
    }

    private void OnAwait(AwaitRevision message)
    {
        if (!watches.TryGetValue(message.Watcher, out var watch))
        {
            return;
        }

        watch.Until = message.Revision;
        if (watch.Request is { Until: 0 } && watch.Requester is null && watch.Position.Since < watch.Until)
        {
            // The member would wait seconds for a change. The new request replaces that one.
            Read(watch);
        }
    }

    private void Read(Watch watch)
    {
        // The client's watch begins only with the member's first answer. So for the first page, the member must answer at once and not wait
        // for a change.
        var self = Self;
        var until = watch.Position.Since < watch.Until ? watch.Until : 0;
        var timeout = until > 0 ? TimeoutForRevision : Timeout;
        var request = watch.Request = new ReadWatch(watch.Number, watch.Prefix, watch.Position, watch.Requester is null ? timeout : default)
        {
            IsOfKey = watch.IsOfKey,
            FollowsAllGroups = watch.FollowsAllGroups,
            Until = until,
        };
        members.Tell(request, new ReplyRef(
            ((IInternalActorRef)self).Provider, answer => self.Tell(new PageRead(watch, request, (WatchPage)answer), ActorRefs.NoSender)));
    }

    private void OnPage(PageRead message)
    {
        var (watch, request, page) = message;
        if (!watches.ContainsKey(watch.Client) || !ReferenceEquals(request, watch.Request))
        {
            return;
        }

        watch.Request = null;
        if (page.Error is null)
        {
            watch.Position = watch.Position.After(page);
            Deliver(watch, new KeyChanges(page.Changes, page.Revision));
        }
        else
        {
            watches.Remove(watch.Client);
            watch.Requester?.Tell(new KeysWatched(null, page.Error));
            watch.Client.TryComplete();
        }
    }

    /// <summary>Gives the changes to the client, and asks for the next ones as soon as the client has taken them.</summary>
    private void Deliver(Watch watch, KeyChanges changes)
    {
        if (watch.Requester is { } requester)
        {
            WatchBacklog.Queue.CountMissed(watch.Client, changes);
            requester.Tell(new KeysWatched(changes, null));
            watch.Requester = null;
        }
        else if (!watch.Client.TryWrite(changes))
        {
            watch.Unread = changes;
            blocked.Enqueue(watch);
            ScheduleRetry();
            return;
        }

        Read(watch);
    }

    private void OnRetry()
    {
        for (var i = blocked.Count; i > 0; i--)
        {
            var watch = blocked.Dequeue();
            if (watches.ContainsKey(watch.Client))
            {
                Deliver(watch, watch.Unread!);
            }
        }
    }

    private void ScheduleRetry()
    {
        if (!Timers.IsTimerActive(Retry.Instance))
        {
            Timers.StartSingleTimer(Retry.Instance, Retry.Instance, RetryInterval);
        }
    }

    private sealed class Watch(ulong number, ReadOnlyMemory<byte> prefix, ChannelWriter<KeyChanges> client)
    {
        public ulong Number => number;

        public ReadOnlyMemory<byte> Prefix => prefix;

        public ChannelWriter<KeyChanges> Client => client;

        public bool IsOfKey { get; init; }

        public bool FollowsAllGroups { get; init; }

        public WatchPosition Position { get; set; }

        /// <summary>The revision that the client waits for.</summary>
        public long Until { get; set; }

        /// <summary>The request whose answer counts; null while none is in flight.</summary>
        public ReadWatch? Request { get; set; }

        /// <summary>The actor that waits for the watch to begin; null once the watch has begun.</summary>
        public IActorRef? Requester { get; set; }

        /// <summary>Changes that did not fit into the client's buffer, and must be delivered later.</summary>
        public KeyChanges? Unread { get; set; }
    }

    private sealed record PageRead(Watch Watch, ReadWatch Request, WatchPage Page);

    private sealed record Retry
    {
        public static readonly Retry Instance = new();
    }
}
