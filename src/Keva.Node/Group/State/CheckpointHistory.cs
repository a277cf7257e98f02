using Keva.Journal.Checkpoints;
using Keva.Node.Watching;
using Keva.Store;
using Keva.Store.Checkpoints;

namespace Keva.Node.State;

/// <summary>
/// Saves a history of recent key changes as part of the checkpoint. With this history, watches can resume on a node that has restarted or
/// has received a snapshot. A checkpoint is taken between two entries of the log, so it contains either all changes of a revision or none.
/// </summary>
/// <param name="mostBytes">How many bytes of changes are kept in memory.</param>
internal sealed class CheckpointHistory(long mostBytes)
{
    private readonly KeyHistory history = new(mostBytes, remembersKeys: false);

    // The changes in the checkpoint, oldest first.
    private Queue<(long Revision, byte[] Key)> kept = new();
    private (int Deleted, List<(long Revision, byte[] Key)> Added)? underWay;

    /// <summary>Called after the state was loaded from a checkpoint, with the changes that the checkpoint contains.</summary>
    public void Begin(long revision, IReadOnlyList<KeyChange> changes)
    {
        history.Begin(revision, changes);
        kept = new(Numbered(changes).Select(item => (item.Change.Revision, ChangeRecord.KeyOf(item.Change.Revision, item.Position))));
        underWay = null;
    }

    public void Add(IReadOnlyList<KeyChange> changes, long revision) => history.Add(changes, revision);

    /// <summary>Returns the records of past changes to add to the next checkpoint, and the records to remove from it.</summary>
    public List<PastChange> Take()
    {
        var changes = new List<PastChange>();
        var deleted = 0;
        var last = 0L;
        foreach (var (revision, key) in kept)
        {
            if (revision <= history.From)
            {
                changes.Add(new PastChange(key, null));
                deleted++;
            }

            last = revision;
        }

        var added = new List<(long Revision, byte[] Key)>();
        foreach (var (change, position) in Numbered(history.After(last)))
        {
            var key = ChangeRecord.KeyOf(change.Revision, position);
            changes.Add(new PastChange(key, change));
            added.Add((change.Revision, key));
        }

        underWay = (deleted, added);
        return changes;
    }

    /// <summary>Tells this object whether the changes returned by <see cref="Take"/> are in the checkpoint now.</summary>
    public void OnWritten(bool isThere)
    {
        if (isThere && underWay is var (deleted, added))
        {
            for (; deleted > 0; deleted--)
            {
                kept.Dequeue();
            }

            added.ForEach(kept.Enqueue);
        }

        underWay = null;
    }

    private static IEnumerable<(KeyChange Change, int Position)> Numbered(IEnumerable<KeyChange> changes)
    {
        var (revision, position) = (0L, 0);
        foreach (var change in changes)
        {
            position = change.Revision == revision ? position + 1 : 0;
            revision = change.Revision;
            yield return (change, position);
        }
    }
}

/// <summary>A change of a key that is to be added to the checkpoint, or removed from it.</summary>
/// <param name="Key">The key of the change's record in the checkpoint.</param>
/// <param name="Change">The change; null to remove it.</param>
internal readonly record struct PastChange(byte[] Key, KeyChange? Change)
{
    /// <summary>Can run on any thread.</summary>
    public CheckpointChange Encode() => new(
        Key,
        Change is { } change ? new CheckpointRecord(Key, ChangeRecord.ValueOf(change), change.Revision, change.Revision, 1) : null);
}
