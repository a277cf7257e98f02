using Keva.Raft.Log;
using Keva.Simulator.Plans;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Layouts;
using Keva.Store.Rounds;

namespace Keva.Simulator.Rules;

/// <summary>Applies the committed commands of all groups to the states that the rules keep, and reports the steps of moves.</summary>
/// <param name="moves">Null if no keys move in this run.</param>
/// <param name="order">Null if nobody watches several groups in this run.</param>
/// <param name="onRound">Like <paramref name="onStep"/>, for a step of a round and its group.</param>
/// <param name="onStep">Called while the step of the node that has committed the entry is checked.</param>
internal sealed class CommandApplier(MoveRules? moves, OrderRules? order, Action<uint, Transaction> onRound, Action<MoveStep> onStep)
{
    public ApplyResult Apply(uint group, StateMachine state, LogEntry entry, List<KeyChange> changes)
    {
        var hasEnded = group != 0 && !state.Spaces.IsEmpty;
        var result = ApplyAndReport(group, state, entry, changes);
        order?.OnCommitted(hasEnded, changes);
        if (result.Transaction is { Refusal: TransactionRefusal.None } && CommandCodec.TryReadCommand(entry.Payload, out var command)
            && command is Transaction transaction && RoundCommand.In(transaction) is not null)
        {
            onRound(group, transaction);
        }

        return result;
    }

    private ApplyResult ApplyAndReport(uint group, StateMachine state, LogEntry entry, List<KeyChange> changes)
    {
        if (moves is null)
        {
            return state.Apply(entry.Index.Value, entry.Term.Value, entry.Payload, changes);
        }

        var before = state.Spaces.StoredLayout;
        var result = moves.Apply(group, state, entry, changes);
        if (result.Transaction is { Refusal: TransactionRefusal.None } && state.Spaces.StoredLayout is { } after
            && CommandCodec.TryReadCommand(entry.Payload, out var command)
            && command is Transaction { Then: [{ Kind: StepKind.ChangeLayout } step] }
            && LayoutCodec.Decode(step.Value) is { } change && FaultPointOf(change, before, after) is { } moment)
        {
            onStep(new MoveStep(moment, group, change, before?.Slice));
        }

        return result;
    }

    private static MoveFaultPoint? FaultPointOf(LayoutChange change, Layout? before, Layout after) => change switch
    {
        LayoutChange.Plan => MoveFaultPoint.KeysAreWantedElsewhere,
        LayoutChange.Read => MoveFaultPoint.SliceIsRead,
        LayoutChange.Install => MoveFaultPoint.SliceIsInstalled,
        LayoutChange.Replace when after.Slice is not null => MoveFaultPoint.SliceIsAnnounced,
        _ when before?.Slice is null || after.Slice is not null => null,
        LayoutChange.Adopt => MoveFaultPoint.SliceIsOpened,
        _ => after.Homes.IsAll(before.Slice.Keys, before.Slice.To) ? MoveFaultPoint.SliceIsSwitched : MoveFaultPoint.SliceIsReopened,
    };
}
