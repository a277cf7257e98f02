using Akka.Actor;
using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Node.Group;

namespace Keva.Node.Routing.Merging;

/// <summary>
/// Runs the node's <see cref="SharedWatches"/>. It takes <see cref="WatchKeys"/> like the gateway of a group that has all keys. Changes
/// that arrive together leave together.
/// </summary>
internal sealed class WatchMergeActor : UntypedActor, IWithTimers
{
    private const int TicksPerFullCheck = 10;

    private static readonly KevaFailure Stopping = new(KevaError.Stopping, "this node is stopping");

    private readonly GroupSetup setup;
    private readonly MergeMailbox mailbox;
    private readonly MergedGroups groups;
    private readonly SharedWatches watches;
    private TimeSpan? advanceAt;
    private int ticks;
    private bool isFlushScheduled;

    /// <param name="leaderWait">How long a watch waits for its groups before it begins.</param>
    public WatchMergeActor(GroupSetup setup, SpaceDirectory directory, TimeSpan leaderWait)
    {
        this.setup = setup;
        mailbox = new MergeMailbox(Self, setup.Memory.Budgets.UnreadChangeBytes);
        groups = new MergedGroups(directory, (IInternalActorRef)Self, mailbox);
        watches = new SharedWatches(groups, leaderWait, setup.Memory.Budgets.UnreadChangeBytes)
        {
            MaxWatchers = setup.Memory.Budgets.MaxWatchersOfGroup,
        };
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void OnReceive(object received)
    {
        switch (received)
        {
            case Flush: OnFlush(); return;
            case SubscriptionEvent message: OnEvent(message); break;
            case GroupAdvanced message: groups.OnAdvanced(message); break;
            case WatchKeys message: watches.Add(message, Sender, setup.Now()); break;
            case UnwatchKeys message: watches.Remove(message.Watcher); break;
            case AdvanceIsDue: advanceAt = null; break;
            case Tick: OnTick(); break;
            default: Unhandled(received); break;
        }

        if (!isFlushScheduled)
        {
            isFlushScheduled = true;
            Self.Tell(Flush.Instance);
        }
    }

    protected override void PostStop() => watches.EndAll(Stopping);

    private void OnEvent(SubscriptionEvent message)
    {
        mailbox.OnTaken(message);
        watches.OnEvent(message, setup.Now());
    }

    private void OnTick()
    {
        watches.Tick(setup.Now(), checksAll: ++ticks % TicksPerFullCheck == 0);
        groups.ForgetEnded();
    }

    private void OnFlush()
    {
        isFlushScheduled = false;
        var now = setup.Now();
        watches.Proceed(now);
        groups.SendAdvances(now);
        if (groups.NextAdvance is { } due && (advanceAt is null || due < advanceAt))
        {
            advanceAt = due;
            Timers.StartSingleTimer(AdvanceIsDue.Instance, AdvanceIsDue.Instance, due - now);
        }

        if (watches.Count > 0 && !Timers.IsTimerActive(Tick.Instance))
        {
            Timers.StartSingleTimer(Tick.Instance, Tick.Instance, WatchMerge.RetryDelay);
        }
    }

    private sealed record Flush
    {
        public static readonly Flush Instance = new();
    }

    private sealed record Tick
    {
        public static readonly Tick Instance = new();
    }

    private sealed record AdvanceIsDue
    {
        public static readonly AdvanceIsDue Instance = new();
    }
}
