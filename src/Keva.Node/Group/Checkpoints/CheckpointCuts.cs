using Keva.Journal;
using Keva.Journal.Checkpoints;
using Keva.Node.Group.State;
using Keva.Node.Group.Watching;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Store;
using Keva.Store.Checkpoints;

namespace Keva.Node.Group.Checkpoints;

/// <summary>A delta that ends at a cut. It must be written before any later delta.</summary>
/// <param name="AppliedBytes"><see cref="CheckpointLag.AppliedBytes"/> at the cut.</param>
internal sealed record CutDelta(CheckpointCut Cut, CheckpointDelta Delta, ClusterConfiguration Configuration, long AppliedBytes);

/// <summary>
/// Serves the <see cref="CheckpointCut"/>s of one store. A cut ends a delta at the entry that reaches its revision, even while another
/// delta is being written. So later writes cost a backup no memory, however slow the disk is. If the state has passed the revision
/// already, the history must still have all changes since.
/// </summary>
internal sealed class CheckpointCuts(ICheckpointStore checkpoints, KeyHistory history, CheckpointLag lag)
{
    private readonly List<CheckpointCut> waiting = [];
    private readonly Queue<CutDelta> taken = new();

    // For each entry with changes in the history: the revision of its first change, the revision after it, and the entry before it.
    private readonly Queue<(long FirstRevision, long Revision, EntryId Before)> positions = new();

    // The positions of all changes after this revision are known.
    private long positionsFrom;

    /// <summary>The delta to write next; null if no cut has one.</summary>
    public CutDelta? Next => taken.TryPeek(out var next) ? next : null;

    public void Add(CheckpointCut cut) => waiting.Add(cut);

    /// <summary>Call this after each entry that changes keys.</summary>
    /// <param name="hasGroups">Whether the cluster has spaces or parts. Otherwise no backup asks for a revision.</param>
    public void OnChanged(EntryId before, long firstRevision, long revision, bool hasGroups)
    {
        positions.Enqueue((firstRevision, revision, before));
        while (positions.TryPeek(out var oldest) && (!hasGroups || oldest.Revision <= history.From))
        {
            positionsFrom = positions.Dequeue().Revision;
        }
    }

    /// <summary>Ends a delta for each cut whose revision the state has reached. A hold must end first: it may hide older changes.</summary>
    /// <param name="unpublished">The applied changes that the history does not have yet.</param>
    public void TakeDue(StateMachine state, ClusterConfiguration configuration, IReadOnlyList<KeyChange> unpublished)
    {
        for (var i = waiting.Count - 1; i >= 0; i--)
        {
            var cut = waiting[i];
            if (cut.Opened.IsCompleted)
            {
                waiting.RemoveAt(i);
            }
            else if (cut.Revision <= state.Revision && state.Rounds.Hold is null)
            {
                waiting.RemoveAt(i);
                Take(cut, state, configuration, unpublished);
            }
        }
    }

    /// <summary>Opens the snapshots of the cuts at which the checkpoint stands. Call this before the next write begins.</summary>
    public void OpenWritten()
    {
        while (Next?.Delta.Metadata.AppliedIndex == lag.Checkpointed)
        {
            var cut = taken.Dequeue().Cut;
            checkpoints.OpenSnapshot(cut.ChunkBytes, cut.Complete);
        }
    }

    /// <summary>The state has taken back a delta that could not be written, and with it all later deltas.</summary>
    public void OnWriteFailed(StorageProblem problem)
    {
        while (taken.TryDequeue(out var next))
        {
            next.Cut.Complete(new SnapshotOpening(null, problem));
        }
    }

    /// <summary>Fails all cuts, because the store stops, or continues with a loaded state of this revision.</summary>
    public void Reset(long revision)
    {
        foreach (var cut in waiting.Concat(taken.Select(next => next.Cut)))
        {
            cut.Fail("the replica was replaced or has stopped");
        }

        waiting.Clear();
        taken.Clear();
        positions.Clear();
        positionsFrom = revision;
    }

    private void Take(CheckpointCut cut, StateMachine state, ClusterConfiguration configuration, IReadOnlyList<KeyChange> unpublished)
    {
        var applied = positions.Where(position => position.Revision > cut.Revision)
            .Select(position => position.Before)
            .FirstOrDefault(new EntryId(new LogIndex(state.AppliedIndex), new Term(state.AppliedTerm)));
        var earlier = new UndoRecords(cut.Revision, applied) { UpperBound = FindUpperBound(cut.Revision) };
        earlier.Add(history.After(cut.Revision));
        earlier.Add(unpublished);
        if (cut.Revision < Math.Max(history.From, positionsFrom) || !earlier.IsComplete)
        {
            cut.Fail("its history no longer reaches back to the backup's revision");
            return;
        }

        cut.Earlier = earlier;
        taken.Enqueue(new CutDelta(cut, state.TakeDelta(), configuration, lag.AppliedBytes));
    }

    // A term begins with an entry that changes nothing, so an entry with changes has the term of the entry before it.
    private EntryId? FindUpperBound(long revision) => positions
        .Where(position => position.FirstRevision <= revision && revision < position.Revision)
        .Select(position => (EntryId?)new EntryId(new LogIndex(position.Before.Index.Value + 1), position.Before.Term))
        .LastOrDefault();
}
