using Keva.Store.Commands;
using Keva.Store.Spaces;

namespace Keva.Store.Ranges;

/// <summary>Returns all changes of keys with the prefix after the revision; null if some of these changes are compacted.</summary>
internal delegate IReadOnlyList<KeyChange>? ChangesSince(long revision, ReadOnlyMemory<byte> prefix);

/// <summary>
/// Carries out a <see cref="RangeTransaction"/> in two phases. <see cref="Evaluate"/> computes the whole answer on an overlay, and may
/// refuse at any step. Only <see cref="Commit"/> changes the records, and it cannot fail.
/// </summary>
/// <param name="revision">The revision of the store before the transaction.</param>
/// <param name="history">For reads of the past.</param>
internal sealed class RangeExecutor(RecordTable table, RangeTransaction transaction, long revision, ChangesSince? history = null)
{
    // A transaction may examine each key twice, and this many records more.
    private const long WorkAllowance = 1_000_000;

    private readonly RecordOverlay records = new(table.Records);
    private readonly RangeSelection selection = new(transaction.MaxAnswerBytes, WorkAllowance + (2L * table.Records.Count));
    private List<Action>? writes;
    private int attached;
    private RangeRefusal refusal;

    private RangeRefusal Refusal => refusal == RangeRefusal.None ? selection.Refusal : refusal;

    public RangeResult Evaluate()
    {
        var spaces = table.Derived.Spaces;
        refusal = spaces is not { IsEmpty: true, StoredLayout: null } && Touches(spaces) ? RangeRefusal.InSpace : RangeRefusal.None;
        var result = Run(transaction, isLast: true);
        return Refusal == RangeRefusal.None ? result : new RangeResult(false, []) { Refusal = Refusal };
    }

    /// <summary>Returns whether something has changed, and so has used the next revision.</summary>
    public bool Commit()
    {
        if (Refusal != RangeRefusal.None || writes is null)
        {
            return false;
        }

        writes.ForEach(write => write());
        return true;
    }

    private bool Touches(SpaceTable spaces) =>
        transaction.AllConditions.Any(one => one.Interval is { } keys ? spaces.Overlaps(keys) : !spaces.Serves(one.Key.Span))
        || transaction.AllSteps.Any(step => step switch
        {
            RangeStep.Get get => spaces.Overlaps(get.Keys),
            RangeStep.Delete delete => spaces.Overlaps(delete.Keys),
            RangeStep.Put put => !spaces.Serves(put.Key.Span),
            _ => false,
        });

    /// <param name="isLast">Whether no step follows this transaction.</param>
    private RangeResult Run(RangeTransaction current, bool isLast)
    {
        var succeeded = current.If.IsEmpty || current.If.All(Holds);
        var steps = succeeded ? current.Then : current.Else;
        var results = new RangeStepResult[steps.Length];
        for (var i = 0; i < steps.Length && Refusal == RangeRefusal.None; i++)
        {
            var isLastStep = isLast && i == steps.Length - 1;
            results[i] = steps[i] switch
            {
                RangeStep.Get get => Get(get),
                RangeStep.Put put => Put(put, isLastStep),
                RangeStep.Delete delete => Delete(delete),
                RangeStep.KeysOfLease keys => new(selection.Take(table.RecordsOf(Leases.SessionOf(keys.Lease)), omitsValues: true)),
                var nested => new([], Nested: Run(((RangeStep.Nested)nested).Transaction, isLastStep)),
            };
        }

        return new RangeResult(succeeded, results) { AnswerBytes = selection.AnswerBytes };
    }

    private bool Holds(Condition condition)
    {
        if (condition.Interval is not { } keys)
        {
            return new ConditionEvaluator(table).Holds(condition);
        }

        selection.CountWork(table.Records.CountOf(keys));
        return Refusal == RangeRefusal.None && table.Records.In(keys).DefaultIfEmpty().All(one => ConditionEvaluator.Holds(condition, one));
    }

    private RangeStepResult Get(RangeStep.Get get)
    {
        if (get.Revision <= 0 || get.Revision == revision)
        {
            return selection.Select(records, get);
        }

        if (get.Revision > revision)
        {
            return Refuse(RangeRefusal.FutureRevision);
        }

        if (table.Records.TryGet(SystemKeys.Floor.Span, out var floor) && get.Revision < CompactionFloor.In(floor.Value.Span))
        {
            return Refuse(RangeRefusal.Compacted);
        }

        var changes = history?.Invoke(get.Revision, get.Keys.CommonPrefix);
        selection.CountWork(changes?.Count ?? 0);
        return changes is not null && RecordOverlay.Before(table.Records, get.Keys, changes) is { } past
            ? selection.Select(past, get)
            : Refuse(RangeRefusal.Compacted);
    }

    private RangeStepResult Put(RangeStep.Put put, bool isLast)
    {
        var previous = records.Find(put.Key);
        var session = Leases.SessionOf(put.Lease);
        var next = revision + 1;
        if (previous.IsNone && (put.KeepsValue || put.KeepsLifetime))
        {
            return Refuse(RangeRefusal.NoKey);
        }

        if (put.Lease != 0 && !table.Records.TryGet(Leases.KeyOf(put.Lease), out _))
        {
            return Refuse(RangeRefusal.NoLease);
        }

        var isAttached = put.Lease != 0 && (previous.IsNone || previous.Lifetime.Session != session);
        if (isAttached && table.Derived.Lifetimes.CountOf(session) + ++attached > StoreLimits.MostOfSession)
        {
            return Refuse(RangeRefusal.TooManyOfLease);
        }

        var value = put.KeepsValue ? previous.Value : put.Value;
        var lifetime = put.KeepsLifetime ? previous.Lifetime : new Lifetime(0, session);
        (writes ??= []).Add(() => table.Put(put.Key.Span, value, lifetime, next, out _));

        // A short request can keep many long values, and each is copied. So a kept value counts like a value in the answer.
        var returned = selection.Take(put.ReturnsPrevious || put.KeepsValue ? previous : default);
        if (!isLast)
        {
            var (created, version) = previous.IsNone ? (next, 1) : (previous.CreateRevision, previous.Version + 1);
            Span<byte> front = stackalloc byte[Lifetime.MaxSize];
            var keptVersion = lifetime.Write(ref front, version);
            records.Put(
                KeyValueRecord.Create(new RecordView(put.Key.Span, value.Span, created, next, keptVersion) { ValuePrefix = front }));
        }

        return new RangeStepResult(put.ReturnsPrevious ? returned : []);
    }

    private RangeStepResult Delete(RangeStep.Delete delete)
    {
        var result = selection.Select(records, new RangeStep.Get(delete.Keys) { OnlyCounts = !delete.ReturnsPrevious });
        if (result.Count > 0)
        {
            records.Delete(delete.Keys);
            (writes ??= []).Add(() => table.RemoveAll(delete.Keys, revision + 1));
        }

        return result;
    }

    private RangeStepResult Refuse(RangeRefusal reason)
    {
        refusal = reason;
        return new RangeStepResult([]);
    }
}
