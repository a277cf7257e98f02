using System.Text;
using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Node.Group.Watching;
using Keva.Node.Watching;
using Keva.Store;
using Keva.Store.Spaces;

namespace Keva.Node.Routing.Merging;

/// <summary>
/// Merges the changes of a prefix from several Raft groups by their revisions. A change comes out once every group has reached its
/// revision, so no earlier change can still be on its way.
/// </summary>
/// <remarks>
/// If possible, the merge is <i>narrow</i>: it follows only the groups that have the keys. Such a group refuses if the keys have moved.
/// The merge then becomes <i>wide</i>, and follows all groups that can have the keys. Each change is in the history of exactly one of them.
/// A new group begins at the revision at which group 0 founds it, so the merge finds the group in the table before it passes that revision.
/// </remarks>
/// <param name="since">The merge begins after this revision; null to begin now.</param>
internal sealed class WatchMerge(MergedGroups groups, ReadOnlyMemory<byte> prefix, long? since)
{
    public static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    // Even without changes of its keys, the position must keep up with the busiest group, whose history soon forgets older revisions.
    private static readonly TimeSpan CatchUpInterval = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan MaxWaitForEmptied = TimeSpan.FromSeconds(2);

    private static readonly KevaFailure GroupIsGone = new(
        KevaError.Compacted,
        "A space or a part with some of these keys was deleted or rebuilt; list the keys again, and watch from the revision of that list.");

    private readonly List<GroupStream> streams = [];
    private readonly long? startRevision = since;
    private SpaceTable? table;
    private bool isNarrow = true;
    private long? refusedAt;
    private TimeSpan caughtUpAt;
    private long targetRevision;

    public ReadOnlyMemory<byte> Prefix => prefix;

    /// <summary>All changes up to this revision have come out; null while a merge from now on looks for its beginning.</summary>
    public long? Position { get; private set; } = since;

    /// <summary>Whether all groups have answered, and none of them holds the merge at its beginning.</summary>
    public bool HasBegun { get; private set; }

    /// <summary>Since when the merge waits for a group; null if it does not.</summary>
    public TimeSpan? WaitingSince { get; private set; }

    /// <summary>Why the merge cannot continue; null if it can.</summary>
    public KevaFailure? Failure { get; private set; }

    public long Bytes => streams.Sum(stream => stream.Bytes);

    /// <summary>Names the group for which the merge waits.</summary>
    public KevaFailure TimeoutFailure
    {
        get
        {
            var slowest = Running.OrderBy(stream => stream.HasBegun).ThenBy(stream => stream.Progress).First();
            var reason = slowest.LastFailure?.Message.TrimEnd('.') ?? "it does not answer, or has no majority";
            return new KevaFailure(
                slowest.LastFailure?.Error == KevaError.Busy ? KevaError.Busy : KevaError.NotReady,
                $"The watch needs {slowest.Source.Description}: {reason}.");
        }
    }

    private IEnumerable<GroupStream> Running => streams.Where(stream => !stream.IsFinished);

    public void OnEvent(Subscription subscription, KeysWatched update, TimeSpan now)
    {
        var stream = subscription.Stream;
        if (stream.Subscription != subscription)
        {
            return;
        }

        if (update.Missed is { } changes)
        {
            stream.Add(changes);
            return;
        }

        MergedGroups.Unsubscribe(stream);
        stream.LastFailure = update.Failure;
        stream.RetryAt = update.Failure is null ? now : now + RetryDelay;
        if (isNarrow && update.Failure is { IsWrongGroup: true } or { Error: KevaError.Compacted })
        {
            refusedAt = Position;
            Restart(narrow: false);
        }
        else if (update.Failure is { Error: KevaError.Compacted })
        {
            Failure = update.Failure;
        }
    }

    /// <summary>Returns the changes that can come out now; null if <see cref="Position"/> stays where it is.</summary>
    public KeyChanges? Proceed(TimeSpan now)
    {
        // Group 0 shows each table before it reports the table's revision. So this table has every group that the streams have passed.
        FollowTable(groups.Table);
        if (Failure is not null)
        {
            return null;
        }

        Subscribe(now);
        var next = HasBegun || Running.All(stream => stream.HasBegun) ? Release(now) : null;
        if (Running.All(stream => stream.HasBegun && stream.Progress >= targetRevision))
        {
            WaitingSince = null;
        }
        else if (next is not null || WaitingSince is null)
        {
            WaitingSince = now;
        }

        return next;
    }

    /// <summary>Call this regularly, before <see cref="Proceed"/>.</summary>
    public void Tick(TimeSpan now)
    {
        foreach (var stream in streams.Where(stream => stream.Subscription is { } present && groups.HasRouteChanged(present)))
        {
            MergedGroups.Unsubscribe(stream);
        }

        // Once the keys have settled, the merge must not depend on groups that have nothing to do with them.
        if (!isNarrow && HasBegun && Position != refusedAt && table is not null && HaveKeysSettled(table, now))
        {
            Restart(narrow: true);
        }
    }

    /// <summary>By itself, a group reports a revision without changes only every ten seconds.</summary>
    public void AskForProgress()
    {
        foreach (var stream in Running.Where(stream => stream.HasBegun))
        {
            MergedGroups.AskForNotice(stream, stream.Subscription!, stream.Progress!.Value + 1);
        }
    }

    public void Close()
    {
        streams.ForEach(MergedGroups.Unsubscribe);
        streams.Clear();
    }

    // A new space may end an emptied one at any moment. A merge that has not followed it to its end cannot rule out a missed change.
    private static bool IsOfEmptiedSpace(GroupStream stream, SpaceTable known) => stream.IsFinished
        || (stream.Source.Group.Record is { IsPart: false } space && !known.Layout.Groups.Contains(space.Name, StringComparer.Ordinal));

    private bool HaveKeysSettled(SpaceTable known, TimeSpan now)
    {
        if (WatchSource.Owners(known, prefix) is null
            || known.Layout.Pending.Any(pending => !pending.Keys.Intersect(KeyInterval.ForPrefix(prefix)).IsEmpty))
        {
            return false;
        }

        return now - WaitingSince >= MaxWaitForEmptied || !streams.Exists(stream => IsOfEmptiedSpace(stream, known));
    }

    private void Restart(bool narrow)
    {
        Close();
        isNarrow = narrow;
        table = null;

        // Until all groups have reached the beginning, one of them may still change keys below it.
        Position = HasBegun ? Position : startRevision;
    }

    private void FollowTable(SpaceTable latest)
    {
        if (ReferenceEquals(latest, table))
        {
            return;
        }

        var owners = isNarrow ? WatchSource.Owners(latest, prefix) : null;
        var sources = owners ?? WatchSource.All(latest, prefix);
        var haveGroupsChanged =
            !sources.Select(source => source.Group.Number).SequenceEqual(streams.Select(stream => stream.Source.Group.Number));
        var mustWiden = isNarrow && owners is null;
        var canChangeGroups = !isNarrow && HasBegun;
        if (mustWiden || (haveGroupsChanged && !canChangeGroups))
        {
            Restart(narrow: owners is not null);
        }

        table = latest;
        foreach (var ended in Running.Where(stream => sources.All(source => source.Group.Number != stream.Source.Group.Number)))
        {
            MergedGroups.Unsubscribe(ended);
            ended.IsFinished = true;
            if (Failure is null && !latest.Emptied.ContainsKey(ended.Source.Group.Name))
            {
                Failure = GroupIsGone;
            }
        }

        foreach (var source in sources.Where(source => streams.TrueForAll(stream => stream.Source.Group.Number != source.Group.Number)))
        {
            // A narrow merge must not skip the time before a group's founding, because another group had the keys then.
            var known = isNarrow ? 0 : source.FoundedAt;
            streams.Add(new GroupStream(source, Position is { } position ? Math.Max(position, known) : null));
        }

        if (Failure is null && !isNarrow && latest.Emptied.Any(group => LacksChangesOf(group.Key, group.Value)))
        {
            Failure = GroupIsGone;
        }
    }

    private bool LacksChangesOf(string emptied, long lastChange) => Position < lastChange && (HasBegun || startRevision is not null)
        && MovedKeys.MayHaveKeys(Encoding.UTF8.GetBytes(emptied), prefix.Span)
        && !streams.Exists(stream => stream.IsFinished && stream.Source.Group.Name == emptied && stream.Progress >= lastChange);

    private void Subscribe(TimeSpan now)
    {
        foreach (var stream in Running.Where(stream => stream.Subscription is null && stream.RetryAt <= now))
        {
            stream.Subscription = groups.Subscribe(this, stream, followsAllGroups: !isNarrow);
            if (stream.Subscription is null)
            {
                stream.LastFailure = KevaFailure.NoRoute;
            }
        }
    }

    private KeyChanges? Release(TimeSpan now)
    {
        var lowest = Running.Min(stream => stream.Progress!.Value);
        var highest = streams.Max(stream => stream.Progress!.Value);
        Position ??= highest;
        KeyChanges? next = null;
        if (lowest > Position || (!HasBegun && lowest == highest))
        {
            HasBegun = true;
            next = Take(after: Position.Value, through: lowest);
        }

        streams.RemoveAll(stream => stream.IsFinished && stream.Progress <= Position);
        if (!HasBegun || streams.Exists(stream => stream.HasChanges) || now - caughtUpAt >= CatchUpInterval)
        {
            targetRevision = highest;
            caughtUpAt = now;
        }

        foreach (var stream in Running.Where(stream => stream.HasBegun && stream.Progress < targetRevision))
        {
            groups.Await(stream, stream.Subscription!, targetRevision);
        }

        return next;
    }

    private KeyChanges Take(long after, long through)
    {
        var changes = new List<KeyChange>();

        // A watch may resume within a revision, so every merge must put the changes of a revision into the same order.
        foreach (var stream in streams.OrderBy(stream => stream.Source.Group.Number))
        {
            stream.Take(through, changes);
        }

        Position = through;
        return new KeyChanges([.. changes.Where(change => change.Revision > after).OrderBy(change => change.Revision)], through);
    }
}
