using System.Buffers;
using Keva.Store.Backups;

namespace Keva.Node.Backups.Moments;

/// <summary>Lays sorted changes over the sorted records of a backup. It holds one record, and the deleted ranges around it.</summary>
internal sealed class ChangeMerge(ChangeSorter changes)
{
    private readonly ArrayBufferWriter<byte> key = new();
    private readonly ArrayBufferWriter<byte> latest = new();
    private readonly List<(DeletedRange Range, ChangeOrder Order)> ranges = [];

    public bool HasMore => changes.HasCurrent;

    /// <summary>Whether a change concerns a key before this one.</summary>
    public bool HasKeyBefore(ReadOnlySpan<byte> next) => changes.HasCurrent && changes.Key.SequenceCompareTo(next) < 0;

    /// <summary>Applies the changes of the next key, which the backup lacks. Returns false if that key does not exist in the end.</summary>
    /// <param name="record">Valid until the next call.</param>
    public bool TryTakeNew(out BackupRecord record)
    {
        key.ResetWrittenCount();
        key.Write(changes.Key);
        record = default;
        return Apply(key.WrittenSpan, ref record, exists: false);
    }

    /// <summary>Applies the changes of the backup's next key. Returns false if that key does not exist in the end.</summary>
    public bool TryUpdate(ref BackupRecord record) => Apply(record.Key, ref record, exists: true);

    private bool Apply(scoped ReadOnlySpan<byte> name, scoped ref BackupRecord record, bool exists)
    {
        var written = default(ChangeOrder);
        for (; changes.HasCurrent && changes.Key.SequenceEqual(name); changes.MoveNext())
        {
            var change = changes.Current;
            switch (change.Kind)
            {
                case ChangeKind.Set:
                    record = Keep(BackupRecord.Of(change));
                    (exists, written) = (true, changes.Order);
                    break;
                case ChangeKind.Renewed when (change.CreateRevision, change.Version) == (record.CreateRevision, record.Version):
                    record = record.WithDeadline(change.EndsAt);
                    break;
                case ChangeKind.Deleted or ChangeKind.Expired:
                    exists = false;
                    break;
                case ChangeKind.RangeDeleted:
                    AddRange(DeletedRange.From(change)!, changes.Order);
                    break;
            }
        }

        return exists && !IsInDeletedRange(name, written);
    }

    private BackupRecord Keep(scoped BackupRecord record)
    {
        latest.ResetWrittenCount();
        record.Write(latest.GetSpan(record.Size));
        latest.Advance(record.Size);
        var bytes = latest.WrittenSpan;
        BackupRecord.TryRead(ref bytes, out var kept);
        return kept;
    }

    // A prefix may be deleted thousands of times. Only the deletions that no later one covers stay in the list.
    private void AddRange(DeletedRange range, ChangeOrder order)
    {
        if (!ranges.Exists(other => other.Order.IsAfter(order) && other.Range.Outlasts(range)))
        {
            ranges.RemoveAll(other => order.IsAfter(other.Order) && range.Outlasts(other.Range));
            ranges.Add((range, order));
        }
    }

    private bool IsInDeletedRange(ReadOnlySpan<byte> name, ChangeOrder written)
    {
        for (var i = ranges.Count - 1; i >= 0; i--)
        {
            var (range, order) = ranges[i];
            if (!range.Keys.EndsAfter(name))
            {
                ranges.RemoveAt(i);
            }
            else if (order.IsAfter(written) && range.Contains(name))
            {
                return true;
            }
        }

        return false;
    }
}
