using System.Text;
using Keva.Store.Idempotency;
using Keva.Store.Rounds;
using Keva.Store.Snapshots;
using Keva.Store.Spaces;

namespace Keva.Store.Layouts;

/// <summary>Carries out a <see cref="LayoutChange"/> on the records. A refused change has no effect.</summary>
/// <param name="start">The log entry, and the revision that the changes get.</param>
internal readonly struct LayoutExecutor(RecordTable table, SpaceStart start)
{
    private static readonly TransactionResult LayoutChanged = Refused(TransactionRefusal.LayoutChanged);

    private SpaceTable Spaces => table.Derived.Spaces;

    /// <summary>How many bytes a record takes in a command.</summary>
    public static long SizeOf(KeyValueRecord record) => SnapshotChunkCodec.RecordOverhead + sizeof(long) + record.ContentSize;

    /// <param name="change">Null if the change is malformed.</param>
    public TransactionResult Execute(LayoutChange? change) => change switch
    {
        not null when table.Derived.Rounds.Hold?.Blocks(change) == true => Refused(TransactionRefusal.Held),
        LayoutChange.Plan plan => Plan(plan),
        LayoutChange.Replace replace => Replace(replace),
        LayoutChange.Reopen => Done(hasChanged: Spaces.StoredLayout is { IsInDoubt: false } layout && Adopt("", layout.Reopened())),
        LayoutChange.Delete { Range: var range } => Spaces.Serves(range) ? Delete(range.Keys) : Refused(TransactionRefusal.Elsewhere),
        LayoutChange.Adopt late when !MayAdopt(late) => LayoutChanged,
        LayoutChange.Survey survey => Survey(survey),
        LayoutChange.Read read => Read(read),
        LayoutChange.Install install => Install(install),
        LayoutChange.Adopt adopt => Done(Adopt(adopt.Group, adopt.Layout)),
        _ => LayoutChanged,
    };

    /// <summary>Stores the layout if its number is higher than the group's. Returns whether it is.</summary>
    public bool Adopt(string group, Layout layout)
    {
        var former = Spaces.StoredLayout;
        if (layout.Number <= former?.Number)
        {
            return false;
        }

        if (former is { IsInDoubt: true })
        {
            Announce(new SliceEvent(KeyInterval.UserKeys, ClosedAt: null));
            RemoveForeignKeys(KeyInterval.UserKeys, group, layout);
        }
        else if (former is not null)
        {
            // Usually only the former slice has changed its home. But a group that was rebuilt may have missed several slices.
            KeyInterval[] copies = former.Slice is { IsRestore: false } slice ? [slice.Keys] : [];
            foreach (var keys in copies.Concat(former.RangesChangedBy(layout, group)))
            {
                RemoveForeignKeys(keys, group, layout);
            }
        }

        table.Set(SystemKeys.Layout.Span, LayoutCodec.Encode(group, layout), default, start.Revision, out _);
        if (layout.Slice is { } closed)
        {
            Announce(new SliceEvent(closed.Keys, ClosedAt: null));
        }

        return true;
    }

    /// <summary>Removes the keys that belong to other groups, and notifies no watcher.</summary>
    public void RemoveForeignKeys(KeyInterval keys, string group, Layout layout)
    {
        while (table.Records.In(keys).FirstOrDefault(record => layout.OwnerOf(record.KeySpan) != group) is { IsNone: false } foreign)
        {
            table.RemoveSilently(foreign.KeySpan);
            keys = keys with { Start = foreign.Key };
        }
    }

    private static TransactionResult Refused(TransactionRefusal reason, params IReadOnlyList<KeyValueRecord> records) =>
        new(false, records, 0) { Refusal = reason };

    private static TransactionResult Done(bool hasChanged, params IReadOnlyList<KeyValueRecord> records) =>
        new(true, records, 0) { HasChanged = hasChanged };

    // Only a restore brings versions, and only to group 0.
    private static bool BelongsTo(Slice slice, string group, KeyValueRecord record) => SystemKeys.IsOfVersions(record.KeySpan)
        ? slice.IsRestore && group == RaftGroup.MainName
        : KeptAnswers.RoutingKeyOf(record) is { IsEmpty: false } key && slice.Keys.Contains(key.Span);

    // Group 0 makes the layouts, so it adopts none. A group that has ended must take no keys.
    private bool MayAdopt(LayoutChange.Adopt change) => change.Group.Length == 0
        ? change.Layout.Number == Spaces.StoredLayout?.Number
        : !(change.Layout.Number < Spaces.StoredLayout?.Number) && !change.Layout.IsInDoubt && Spaces.IsEmpty;

    private TransactionResult Plan(LayoutChange.Plan plan)
    {
        var spaces = Spaces;
        var layout = Spaces.Layout;
        bool IsReady(string name) => name.Length == 0 || plan.Groups.Any(group => group.Name == name)
            || (spaces.Named(name) is { } space && (!space.IsEnding || layout.Groups.Contains(name, StringComparer.Ordinal)));
        if (!layout.Rules.IsSameAs(plan.Expected) || layout.IsInDoubt || layout.Slice is { IsRestore: true }
            || plan.Groups.Any(group => group.Name.Length == 0 || spaces.Named(group.Name) is not null)
            || !plan.Wanted.Map.Groups.All(IsReady) || spaces.VersionRules.FindMoved(plan.Wanted) is not null
            || layout.Homes.Ranges.Length + (2 * plan.Wanted.All.Length) > LayoutCodec.MaxRanges / 2)
        {
            return LayoutChanged;
        }

        var hasFive = plan.Replicas == Space.ManyReplicas;
        foreach (var part in spaces.All.Where(space => space.IsPart && plan.ChangesParts && space.HasManyReplicas != hasFive))
        {
            Store(part with { HasManyReplicas = hasFive });
        }

        foreach (var (name, members) in plan.Groups)
        {
            var group = TransactionExecutor.NextGroup(table, start.Revision);
            Store(new Space(Encoding.UTF8.GetBytes(name), group, start, members, members)
            {
                IsFilledByMove = true,
                HasManyReplicas = hasFive,
            });
        }

        return Done(Adopt("", layout.Reopened() with { Rules = plan.Wanted, Obstacle = "", KeysMoved = 0, KeysToMove = plan.KeysToMove }));
    }

    private void Store(Space space) => table.Set(SystemKeys.Space(space.Prefix.Span), space.Encode(), default, start.Revision, out _);

    private TransactionResult Replace(LayoutChange.Replace replace)
    {
        if (replace.Expected != Spaces.StoredLayout?.Number || replace.Next.Number <= replace.Expected)
        {
            return LayoutChanged;
        }

        if (replace.Next.Slice is { } slice)
        {
            // Without rounds, a session can end its keys only in its own group. The keys of etcd's leases always stay there.
            var bound = table.Records.In(slice.Keys).FirstOrDefault(record =>
                replace.Sessions is null ? record.Lifetime.Session != UInt128.Zero : Leases.IsLease(record.Lifetime.Session));
            if (!bound.IsNone || Spaces.IsMoveHeld)
            {
                return bound.IsNone ? LayoutChanged : Refused(TransactionRefusal.KeyOfSession, bound);
            }
        }

        foreach (var (group, sessions) in replace.Sessions ?? [])
        {
            foreach (var session in sessions)
            {
                SpreadSessions.Note(table, session, group, start.Revision);
            }
        }

        return Done(Adopt("", replace.Next));
    }

    private TransactionResult Delete(KeyInterval keys)
    {
        var count = table.RemoveAll(keys, start.Revision);
        return Done(hasChanged: count > 0) with { Deleted = count };
    }

    private TransactionResult Survey(LayoutChange.Survey survey)
    {
        var hasChanged = Adopt(survey.Group, survey.Layout);

        // Idempotency records from before the first layout do not name a key, so they cannot move. Every node can look them up in group 0,
        // but not in a space. The result is no refusal, because the space must keep the layout, so that its new idempotency records name a
        // key.
        if (survey.Group.Length > 0 && table.Derived.KeylessIdempotencyCount > 0)
        {
            return Done(hasChanged) with { Succeeded = false };
        }

        var count = 0;
        var bytes = 0L;
        foreach (var record in table.Records.In(survey.Keys))
        {
            if (++count >= survey.MaxKeys || (bytes += SizeOf(record)) >= survey.MaxBytes)
            {
                return Done(hasChanged, record);
            }
        }

        return Done(hasChanged);
    }

    private TransactionResult Read(LayoutChange.Read read)
    {
        if (read.Layout.Slice is not { } slice)
        {
            return LayoutChanged;
        }

        var hasChanged = Adopt(read.Group, read.Layout);
        table.Records.TryGet(SystemKeys.Layout.Span, out var closing);
        var rest = new KeyInterval(KeyInterval.ForKey(read.After).End, KeptAnswers.Keys.End);
        List<KeyValueRecord> page = [closing];
        var bytes = 0L;
        foreach (var record in table.Records.In(slice.Keys.Intersect(rest)).Concat(table.Records.In(KeptAnswers.Keys.Intersect(rest))))
        {
            var key = KeptAnswers.RoutingKeyOf(record).Span;
            if (key.IsEmpty || !slice.Keys.Contains(key) || slice.To.OwnerOf(key) == read.Group)
            {
                continue;
            }

            if ((bytes += SizeOf(record)) > read.MaxBytes && page.Count > 1)
            {
                return Done(hasChanged, page) with { Succeeded = false };
            }

            page.Add(record);
        }

        return Done(hasChanged, page);
    }

    private TransactionResult Install(LayoutChange.Install install)
    {
        if (install.Layout.Slice is not { } slice || install.ClosedAt == 0 || !install.Records.All(record =>
            record.ModRevision <= install.ClosedAt && !Leases.IsLease(record.Lifetime.Session)
            && BelongsTo(slice, install.Group, record)))
        {
            return LayoutChanged;
        }

        Adopt(install.Group, install.Layout);
        foreach (var record in install.Records)
        {
            if (SystemKeys.IsAnswer(record.KeySpan))
            {
                KeptAnswers.Install(table, record);
            }
            else
            {
                table.PutSilently(record.View);
            }
        }

        Announce(new SliceEvent(slice.Keys, install.ClosedAt) { IsRestore = slice.IsRestore });
        return Done(hasChanged: true);
    }

    private void Announce(SliceEvent sliceEvent) =>
        table.Changes.Add(KeyChangeKind.Set, start.Revision, sliceEvent.ToRecord(start.Revision), default);
}
