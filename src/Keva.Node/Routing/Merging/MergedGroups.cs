using Akka.Actor;
using Keva.Node.Contracts.Messages;
using Keva.Node.Dispatch;
using Keva.Node.Gateway;
using Keva.Store.Commands;
using Keva.Store.Spaces;

namespace Keva.Node.Routing.Merging;

/// <summary>A group has answered an <see cref="AdvanceCommand"/>.</summary>
internal sealed record GroupAdvanced(uint Group, WriteOutcome Outcome);

/// <summary>
/// Sends the requests of a node's merges to the Raft groups. All merges share the requests that advance a group, so any number of watches
/// costs a group at most 40 log entries a second on average.
/// </summary>
/// <param name="self">Gets the answers.</param>
internal sealed class MergedGroups(SpaceDirectory directory, IInternalActorRef self, MergeMailbox mailbox)
{
    private static readonly TimeSpan AdvanceInterval = TimeSpan.FromMilliseconds(25);

    // After a quiet time, a few requests may follow each other at once. So only the events of a steady load wait for the interval.
    private static readonly TimeSpan Burst = 4 * AdvanceInterval;

    // A replica that stops may never answer.
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(1);

    private readonly SortedDictionary<uint, Lag> lags = [];

    public SpaceTable Table => directory.Table;

    /// <summary>When <see cref="SendAdvances"/> has work; null if it has none.</summary>
    public TimeSpan? NextAdvance => lags.Values.Where(lag => lag.IsBehind).Min(lag => (TimeSpan?)lag.NotBefore);

    /// <summary>Returns null if this node has no route to the group.</summary>
    public Subscription? Subscribe(WatchMerge merge, GroupStream stream, bool followsAllGroups)
    {
        if (GatewayOf(stream.Source) is not { } gateway)
        {
            return null;
        }

        var subscription = new Subscription(merge, stream, gateway, mailbox);
        gateway.Tell(
            new WatchKeys(stream.Source.Prefix, stream.Progress, subscription) { FollowsAllGroups = followsAllGroups },
            new ReplyRef(self.Provider, answer => subscription.OnAnswer((KeysWatched)answer)));
        return subscription;
    }

    public static void Unsubscribe(GroupStream stream)
    {
        stream.Subscription?.Gateway.Tell(new UnwatchKeys(stream.Source.Prefix, stream.Subscription), ActorRefs.NoSender);
        stream.Close();
    }

    /// <summary>Whether this node has got or lost a replica of the group since the subscription began.</summary>
    public bool HasRouteChanged(Subscription subscription) => !subscription.Gateway.Equals(GatewayOf(subscription.Stream.Source));

    /// <summary>Makes the group reach the revision, and notify the stream.</summary>
    public void Await(GroupStream stream, Subscription subscription, long revision)
    {
        AskForNotice(stream, subscription, revision);
        Advance(stream.Source, revision);
    }

    /// <summary>Makes the group notify the stream once the group has reached the revision.</summary>
    public static void AskForNotice(GroupStream stream, Subscription subscription, long revision)
    {
        if (stream.AwaitedRevision <= stream.Progress)
        {
            stream.AwaitedRevision = revision;
            subscription.Gateway.Tell(new AwaitRevision(stream.Source.Prefix, subscription, revision), ActorRefs.NoSender);
        }
    }

    /// <summary>
    /// Call this if a watch is refused as outdated. Its client then reads the keys again, and a quiet group must not answer with the same
    /// old revision.
    /// </summary>
    public void AdvanceToPresent(ReadOnlyMemory<byte> prefix)
    {
        var present = directory.Revisions.Now;
        foreach (var source in directory.Features.HasGroups ? WatchSource.All(Table, prefix) : [])
        {
            Advance(source, present);
        }
    }

    public void SendAdvances(TimeSpan now)
    {
        foreach (var (group, lag) in lags.Where(entry => entry.Value.IsBehind && entry.Value.NotBefore <= now))
        {
            GatewayOf(lag.Source)?.Tell(
                new ClientWrite(new AdvanceCommand(lag.Wanted), WriteRouting.Forward),
                new ReplyRef(self.Provider, outcome => self.Tell(new GroupAdvanced(group, (WriteOutcome)outcome), ActorRefs.NoSender)));

            // If the request fails, a merge that still waits asks again.
            lag.Wanted = 0;
            lag.SentAt = now;
            lag.NotBefore = now + AnswerTimeout;
        }
    }

    public void OnAdvanced(GroupAdvanced answer)
    {
        if (answer.Outcome.Error is null && lags.TryGetValue(answer.Group, out var lag))
        {
            lag.Reached = Math.Max(lag.Reached, answer.Outcome.Revision);
            lag.PacedUntil = (lag.PacedUntil > lag.SentAt ? lag.PacedUntil : lag.SentAt) + AdvanceInterval;
            lag.NotBefore = lag.PacedUntil - Burst;
        }
        else if (lags.TryGetValue(answer.Group, out lag))
        {
            lag.NotBefore = lag.SentAt + WatchMerge.RetryDelay;
        }
    }

    public void ForgetEnded()
    {
        foreach (var group in lags.Keys.Where(number => Table.Groups.All(group => group.Number != number)).ToArray())
        {
            lags.Remove(group);
        }
    }

    private void Advance(WatchSource source, long revision)
    {
        if (!lags.TryGetValue(source.Group.Number, out var lag))
        {
            lags[source.Group.Number] = lag = new Lag(source);
        }

        lag.Wanted = Math.Max(lag.Wanted, revision);
    }

    private IActorRef? GatewayOf(WatchSource source) => directory.GatewayOf(source.Group);

    private sealed class Lag(WatchSource source)
    {
        public WatchSource Source => source;

        public long Wanted { get; set; }

        public long Reached { get; set; }

        public bool IsBehind => Wanted > Reached;

        public TimeSpan SentAt { get; set; }

        /// <summary>When the next request would be due if all earlier ones had kept the interval.</summary>
        public TimeSpan PacedUntil { get; set; }

        public TimeSpan NotBefore { get; set; }
    }
}
