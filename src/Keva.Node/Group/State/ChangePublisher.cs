using System.Runtime.InteropServices;
using Akka.Actor;
using Keva.Node.Contracts.Messages;
using Keva.Node.Group.Checkpoints;
using Keva.Store;

namespace Keva.Node.Group.State;

/// <summary>Adds the changes of keys to the history and to the kept moments, and sends them to the actor that serves watches.</summary>
internal sealed class ChangePublisher(StoreActorSetup setup, CheckpointHistory history, KeptMoments moments, IActorRef watching)
{
    private long publishedRevision;
    private bool historyHasPrevious;

    /// <summary>Starts the history with the changes that were loaded with the state.</summary>
    public void Start(StateMachine state)
    {
        state.SummarizeRemovalsAbove(setup.Memory.Node.Budgets.MaxRevisionBytes);
        state.BorrowLargeValues();
        state.KeepPreviousRecords();
        historyHasPrevious = setup.Memory.Node.Budgets.KeepsPreviousValues;
        moments.Restart(state.Revision);
        var before = state.TakeChangesBefore();
        publishedRevision = state.Revision;
        history.Begin(state.Revision, before);
        watching.Tell(new HistoryBegins(state.Revision, before) { Spaces = state.Spaces, Hold = state.Rounds.Hold });
    }

    // A change of a session takes a revision, but no watcher hears of it. The watches must still advance.
    public bool HasUnpublished(StateMachine state, List<KeyChange> changes) => changes.Count > 0 || state.Revision > publishedRevision;

    /// <param name="changes">The new changes. If there are none, the histories only shrink to their share of the node's memory.</param>
    public void Publish(StateMachine state, List<KeyChange> changes)
    {
        var share = setup.Memory.HistoryShare(history.Bytes, history.MaxBytes);
        if (HasUnpublished(state, changes) || history.Bytes > share)
        {
            publishedRevision = state.Revision;
            moments.OnChanged(changes, state);
            if (!historyHasPrevious)
            {
                ForgetPrevious(changes);
            }

            history.Add(changes, state.Revision, share);
            watching.Tell(new KeysChanged(changes, state.Revision)
            {
                HistoryBytes = history.MaxBytes,
                HistoryShare = share,
                Hold = state.Rounds.Hold,
                Spaces = state.Spaces,
            });
        }
    }

    /// <summary>Takes the earlier values of the keys out of all changes that were published.</summary>
    public void Purge(IReadOnlyList<KeyInterval> keys)
    {
        history.Purge(keys);
        moments.Purge(keys);
        watching.Tell(new KeysPurged(keys));
    }

    // A read of several groups finds each group a little past the common revision, and must undo the latest changes.
    public void KeepHistoryForOtherGroups(StateMachine state, List<KeyChange> changes)
    {
        if (history.Recent.Count + changes.Count == 0 && state.Revision > publishedRevision)
        {
            // Only a checkpoint with a change says where its history begins. Without one, a restart would refuse all earlier revisions.
            changes.Add(new KeyChange(KeyChangeKind.Deleted, state.Revision, KeyValueRecord.KeyOnly(SystemKeys.NoChange)));
        }

        historyHasPrevious = true;
        history.MaxBytes = Math.Max(setup.HistoryBytes, setup.Memory.Node.Budgets.OrderedHistoryBytes);
    }

    // Without the replaced records, the same bytes of history let a watcher resume from further back.
    private static void ForgetPrevious(List<KeyChange> changes)
    {
        foreach (ref var change in CollectionsMarshal.AsSpan(changes))
        {
            change = change with { Previous = default };
        }
    }
}
