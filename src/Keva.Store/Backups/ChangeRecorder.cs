using Keva.Store.Spaces;

namespace Keva.Store.Backups;

/// <summary>Takes the changes of one Raft group, in the order in which they happen.</summary>
internal interface IChangeSink
{
    /// <param name="index">The log entry that makes the change.</param>
    void Add(long index, in Change change);

    /// <summary>With this entry, keys may appear or vanish without a change, because of a repair or a restore.</summary>
    void Break(long index);
}

/// <summary>
/// Turns what happens to the records of a state into <see cref="Change"/>s. All replicas of a group get the same changes from the same
/// entry, whatever their settings are. So a reader can continue at another replica, even in the middle of an entry.
/// </summary>
/// <param name="group">The number of the state's Raft group.</param>
internal sealed class ChangeRecorder(IChangeSink sink, uint group)
{
    private const long NoChange = long.MaxValue;

    private SpaceTable spaces = SpaceTable.Empty;
    private long index;
    private long revisionBefore;

    // The lowest revision among the changes of the present entry.
    private long firstRevision;

    private bool IsMain => group == RaftGroup.Main.Number;

    /// <summary>
    /// Returns false if the group has ended. Its keys may still expire there, but keys of the same names may live in another group by then.
    /// </summary>
    public bool BeginEntry(StateMachine state)
    {
        (spaces, index, revisionBefore) = (state.Spaces, state.AppliedIndex + 1, state.Revision);
        firstRevision = NoChange;
        return IsMain || spaces.IsEmpty;
    }

    /// <inheritdoc cref="RecordTable.BeginCall"/>
    public void BeginCall(long revision) => revisionBefore = revision;

    public void OnSet(KeyValueRecord record, KeyValueRecord previous)
    {
        if (IsBackedUp(record))
        {
            Add(Describe(ChangeKind.Set, record.ModRevision, record) with { Value = record.Value.Span });
        }
        else if (!previous.IsNone)
        {
            OnRemoved(KeyChangeKind.Deleted, record.ModRevision, previous);
        }
    }

    public void OnRemoved(KeyChangeKind kind, long revision, KeyValueRecord removed)
    {
        if (IsBackedUp(removed))
        {
            Add(new Change(kind == KeyChangeKind.Ended ? ChangeKind.Expired : ChangeKind.Deleted, revision)
            {
                Key = removed.KeySpan,
            });
        }
    }

    public void OnRenewed(KeyValueRecord record)
    {
        if (IsBackedUp(record))
        {
            Add(Describe(ChangeKind.Renewed, Math.Max(revisionBefore, record.ModRevision), record));
        }
    }

    /// <param name="keys">From the first to the last removed key. So in a space without a layout, all possible keys are its own.</param>
    public void OnRangeRemoved(KeyInterval keys, long revision)
    {
        var layout = spaces.IsEmpty ? spaces.StoredLayout : spaces.Layout;
        Add(new DeletedRange(keys, spaces.Self, layout).ToChange(revision));
    }

    /// <summary>Ends the entry's changes, if it has any, with the entry's position.</summary>
    public void EndEntry(StateMachine state)
    {
        if (IsMain && !ReferenceEquals(spaces, state.Spaces))
        {
            OnTableChanged(state);
        }

        // A move changes no key, but a replica that has missed a step must not pass for as new as the saved changes.
        var hasMoved = spaces.StoredLayout?.Number != state.Spaces.StoredLayout?.Number;
        if (firstRevision == NoChange && !hasMoved)
        {
            return;
        }

        var position = new PositionRecord(group, index, state.AppliedTerm, state.Revision)
        {
            FirstIndex = index,
            FirstRevision = Math.Min(firstRevision, state.Revision),
        };
        sink.Add(index, position.ToChange(stackalloc byte[PositionRecord.ValueSize]));
    }

    private void Add(in Change change)
    {
        firstRevision = Math.Min(firstRevision, change.Revision);
        sink.Add(index, change);
    }

    private void OnTableChanged(StateMachine state)
    {
        var after = state.Spaces;
        if (spaces.IsInRepair || after.IsInRepair || !after.HasSameRefills(spaces))
        {
            sink.Break(index);
        }

        // The keys of a deleted space vanish with its group.
        foreach (var dropped in spaces.All.Where(space => !space.IsPart && after.Named(space.Name) is null))
        {
            Add(new DeletedRange(KeyInterval.ForPrefix(dropped.Prefix), dropped.Name, spaces.Layout).ToChange(state.Revision));
        }

        var groups = GroupList.Of(after).Encode();
        if (!groups.AsSpan().SequenceEqual(GroupList.Of(spaces).Encode()))
        {
            Add(new Change(ChangeKind.Groups, state.Revision) { Value = groups });
        }
    }

    private static bool IsBackedUp(KeyValueRecord record) =>
        SystemKeys.OutlivesCluster(record.KeySpan) && record.Lifetime.Session == UInt128.Zero;

    private static Change Describe(ChangeKind kind, long revision, KeyValueRecord record) => new(kind, revision)
    {
        Key = record.KeySpan,
        CreateRevision = record.CreateRevision,
        Version = record.Version,
        EndsAt = record.Lifetime.EndsAt,
    };
}
