using Keva.Node.Group.Watching;
using Keva.Node.Memory;
using Keva.Store;
using Keva.Store.Layouts;
using Keva.Store.Spaces;

namespace Keva.Node.Group.State;

/// <summary>
/// The moments that a replica keeps for lists with several pages. They are no part of the replicated state, and never delay a write: a
/// moment ends if nobody uses it, if memory is short, or if one of its records is purged.
/// </summary>
/// <param name="history">The group's history. It has replaced records only in some clusters, but it reaches further back.</param>
internal sealed class KeptMoments(KeyHistory history, NodeMemory.Account memory, TimeProvider clock)
{
    public const int MaxCount = 1024;

    /// <summary>How long a moment lasts after its latest page.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(5);

    private const long MaxRecentBytes = 4 << 20;

    // A pass of the sweep ends before the records have grown by an eighth.
    private const int SweptPerAddedByte = 8;
    private const long SweptBytesPerTick = 4 << 20;

    // The latest changes with their replaced records. A replica hears of a list only after the first page, when it may be past the moment.
    private readonly KeyHistory recent = new(MaxRecentBytes, rememberedKeys: 0);

    // Ordered by revision.
    private readonly List<KeptMoment> moments = [];
    private readonly ReplacedRecords replaced = new();
    private bool wasShortOfMemory;

    /// <summary>The group was founded at this revision, and had no keys then; 0 if it had some.</summary>
    public long EmptyUntil { get; init; }

    private long Budget => memory.Node.Budgets.KeptMomentBytes;

    private TimeSpan Now => clock.GetElapsedTime(0);

    /// <summary>Drops all moments, because the state was replaced by one at this revision.</summary>
    public void Restart(long revision)
    {
        Drop(_ => true);
        recent.Begin(revision, []);
    }

    /// <summary>Begins or renews a moment. Nothing happens if the replica no longer knows the keys at that revision.</summary>
    public void Keep(KeepMoment wanted, SpaceTable table)
    {
        var known = Find(wanted.Prefix, wanted.Revision);
        var moment = known;
        if (moment is null || !moment.Reaches(wanted.After.Span))
        {
            moment = Begin(new KeptMoment(wanted.Prefix.ToArray(), wanted.Revision) { IsShared = true }, table);
            if (moment is null)
            {
                return;
            }

            Drop(other => other == known);
        }

        moment.Position = wanted.After.ToArray();
        moment.IsFinished = wanted.IsFinished;
    }

    /// <summary>Finds a moment of lists, and renews it.</summary>
    public KeptMoment? Find(ReadOnlyMemory<byte> prefix, long revision)
    {
        for (var i = FirstFrom(revision); i < moments.Count && moments[i].Revision == revision; i++)
        {
            if (moments[i].IsShared && moments[i].Prefix.AsSpan().SequenceEqual(prefix.Span))
            {
                moments[i].UsedAt = Now;
                return moments[i];
            }
        }

        return null;
    }

    /// <summary>Begins a moment that only the caller uses; null if the replica no longer knows the keys at that revision.</summary>
    public KeptMoment? Open(ReadOnlyMemory<byte> prefix, long revision, SpaceTable table) =>
        Begin(new KeptMoment(prefix.ToArray(), revision), table);

    public void Close(KeptMoment moment) => Drop(other => other == moment);

    /// <summary>The records of the moment, in order. The state must have reached the moment's revision.</summary>
    public IEnumerable<KeyValueRecord> Read(KeptMoment moment, KeyInterval keys, StateMachine state) =>
        replaced.WithPresentAt(moment.Revision, keys.Intersect(KeyInterval.ForPrefix(moment.Prefix)), state);

    /// <summary>Only those records of the moment that this group has replaced or deleted since, even if their keys have moved on.</summary>
    public IEnumerable<KeyValueRecord> ReadReplaced(KeptMoment moment, KeyInterval keys) =>
        replaced.At(moment.Revision, keys.Intersect(KeyInterval.ForPrefix(moment.Prefix)));

    /// <summary>Call this with all changes, before anybody reads the state that they have led to.</summary>
    public void OnChanged(IReadOnlyList<KeyChange> changes, StateMachine state)
    {
        recent.MaxBytes = Math.Min(MaxRecentBytes, Budget / 8) / memory.Node.GroupCount;
        recent.Add(changes, state.Revision);
        if (moments.Count == 0)
        {
            return;
        }

        var added = 0L;
        for (var i = 0; i < changes.Count; i++)
        {
            var change = changes[i];
            if (SystemKeys.Contains(change.Record.KeySpan))
            {
                OnSystemChange(change, state.Spaces);
            }
            else if (change.KnowsPrevious)
            {
                added += Retain(change);
            }
            else
            {
                OnUnknownRecords(change);
            }
        }

        OnAdded(added);
    }

    /// <summary>Forgets the earlier values of these keys, and drops the moments that would need one.</summary>
    public void Purge(IReadOnlyList<KeyInterval> purged)
    {
        recent.Purge(purged);
        foreach (var keys in purged)
        {
            // The group from which the keys have come may still have their values.
            Drop(moment => moment.HasArrivals && moment.Overlaps(keys));
            foreach (var record in replaced.In(keys).ToArray())
            {
                while (FindNeeding(record.Record.KeySpan, record.From, record.Until) is { } moment)
                {
                    moment.IsDropped = true;
                    moments.Remove(moment);
                }

                replaced.Remove(record);
            }
        }

        Report();
    }

    public void Tick()
    {
        var now = Now;
        Drop(moment => now - moment.UsedAt >= Lifetime);
        Sweep(SweptBytesPerTick);
    }

    private KeptMoment? Begin(KeptMoment moment, SpaceTable table)
    {
        var since = Math.Max(moment.Revision, EmptyUntil);
        var source = since >= recent.From ? recent : history;
        var changes = source.OwnSince(since, moment.Prefix, table)?.Where(change => !SystemKeys.Contains(change.Record.KeySpan)).ToList();
        if (changes is null || !changes.TrueForAll(change => change.KnowsPrevious))
        {
            return null;
        }

        if (moments.Count == MaxCount)
        {
            Close(FindLeastNeeded());
        }

        moment.UsedAt = Now;
        moment.HasArrivals = source.HaveArrived(moment.Revision, KeyInterval.ForPrefix(moment.Prefix));
        moments.Insert(FirstFrom(moment.Revision), moment);
        OnAdded(changes.Sum(Retain));
        return moment.IsDropped ? null : moment;
    }

    /// <summary>
    /// A caller that reads only first pages leaves many unfinished moments, usually of one prefix. These go before another caller's list.
    /// </summary>
    private KeptMoment FindLeastNeeded()
    {
        var counts = moments.CountBy(moment => moment.Prefix, BytesComparer.Instance).ToDictionary(BytesComparer.Instance);
        return moments.MinBy(moment => (!moment.IsFinished, moment.IsContinued, -counts[moment.Prefix], moment.UsedAt))!;
    }

    /// <summary>Returns how many bytes that takes.</summary>
    private long Retain(KeyChange change)
    {
        var previous = change.Previous;
        if (previous.IsNone || FindNeeding(previous.KeySpan, previous.ModRevision, change.Revision) is null)
        {
            return 0;
        }

        var record = new ReplacedRecord(previous, previous.ModRevision, change.Revision);
        replaced.Add(record);
        return record.Bytes;
    }

    /// <summary>One command has replaced more than the store reports.</summary>
    private void OnUnknownRecords(KeyChange change)
    {
        var key = change.Record.Key;
        Drop(moment => moment.Revision < change.Revision
            && (change.IsSummary ? MovedKeys.Overlap(key.Span, moment.Prefix) : moment.Covers(key.Span)));
    }

    private void OnSystemChange(KeyChange change, SpaceTable table)
    {
        if (!SystemKeys.IsSpace(change.Record.KeySpan) && SliceEvent.FromChange(change) is null)
        {
            return;
        }

        Drop(moment => moment.Revision < change.Revision && MovedKeys.LeavesGap(change, moment.Prefix, table));
        foreach (var moment in moments)
        {
            moment.HasArrivals |= MovedKeys.ArriveAfter(change, moment.Prefix, moment.Revision);
        }
    }

    private void OnAdded(long bytes)
    {
        if (bytes == 0)
        {
            return;
        }

        Sweep(SweptPerAddedByte * bytes);
        if (memory.Node.KeptMomentBytes > Budget)
        {
            Drop(_ => true);
        }
    }

    private void Sweep(long bytes)
    {
        var hasPassEnded = replaced.Sweep(bytes, Charge);
        Report();
        if (hasPassEnded)
        {
            MakeRoom();
        }
    }

    /// <summary>Counts the record for the oldest moment that needs it. Returns false if none does.</summary>
    private bool Charge(ReplacedRecord record)
    {
        var moment = FindNeeding(record.Record.KeySpan, record.From, record.Until);
        moment?.SweptBytes += record.Bytes;
        return moment is not null;
    }

    /// <summary>
    /// From half of the node's budget on, gives up the keys that the lists have read already. If that is not enough, gives up the moments
    /// that cost most. The next pass of the sweep frees the records.
    /// </summary>
    private void MakeRoom()
    {
        var used = memory.Node.KeptMomentBytes;
        var isLargeUser = replaced.Bytes >= used / memory.Node.GroupCount;
        if (wasShortOfMemory && used > Budget / 4 * 3 && isLargeUser)
        {
            DropCostliest(Math.Min(used - (Budget / 2), replaced.Bytes / 2));
        }

        wasShortOfMemory = used > Budget / 2;
        if (wasShortOfMemory)
        {
            Drop(moment => moment.IsFinished);
        }

        foreach (var moment in moments)
        {
            moment.SweptBytes = 0;
            if (wasShortOfMemory)
            {
                moment.Start = moment.Position;
            }
        }
    }

    private void DropCostliest(long bytes)
    {
        HashSet<KeptMoment> costliest = [];
        foreach (var moment in moments.Where(moment => moment.SweptBytes > 0).OrderByDescending(moment => moment.SweptBytes))
        {
            costliest.Add(moment);
            bytes -= moment.SweptBytes;
            if (bytes <= 0)
            {
                break;
            }
        }

        Drop(costliest.Contains);
    }

    private KeptMoment? FindNeeding(ReadOnlySpan<byte> key, long from, long until)
    {
        for (var i = FirstFrom(from); i < moments.Count && moments[i].Revision < until; i++)
        {
            if (moments[i].Covers(key))
            {
                return moments[i];
            }
        }

        return null;
    }

    private int FirstFrom(long revision)
    {
        var start = 0;
        var end = moments.Count;
        while (start < end)
        {
            var middle = (start + end) / 2;
            if (moments[middle].Revision < revision)
            {
                start = middle + 1;
            }
            else
            {
                end = middle;
            }
        }

        return start;
    }

    private void Drop(Predicate<KeptMoment> isUnwanted)
    {
        foreach (var moment in moments)
        {
            moment.IsDropped = isUnwanted(moment);
        }

        moments.RemoveAll(static moment => moment.IsDropped);
        Report();
    }

    private void Report()
    {
        if (moments.Count == 0)
        {
            replaced.Clear();
        }

        memory.KeptMomentBytes = replaced.Bytes;
    }
}
