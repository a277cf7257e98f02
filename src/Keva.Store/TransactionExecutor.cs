using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Text;
using Keva.Store.Commands;
using Keva.Store.Layouts;
using Keva.Store.Rounds;
using Keva.Store.Spaces;
using Keva.Store.Versions;

namespace Keva.Store;

/// <summary>Carries out a transaction on the records.</summary>
/// <param name="index">The index of the transaction's entry in the log.</param>
/// <param name="term">The term of the transaction's entry in the log.</param>
/// <param name="revision">The revision that the changes get, if there are any.</param>
internal readonly struct TransactionExecutor(RecordTable table, Transaction transaction, long index, long term, long revision)
{
    private LayoutExecutor Layouts => new(table, new SpaceStart(index, term, revision));

    /// <summary>
    /// If the transaction takes over keys from other groups, returns the highest revision that those keys have reached. The transaction's
    /// own revision must be higher than that.
    /// </summary>
    public static long RevisionBefore(Transaction transaction)
    {
        long? highest = null;
        foreach (var step in transaction.Then)
        {
            highest = Math.Max(highest ?? long.MinValue, step.Kind switch
            {
                StepKind.DropSpace when step.Value.Length == sizeof(long) => BinaryPrimitives.ReadInt64LittleEndian(step.Value.Span),
                StepKind.ChangeLayout => LayoutCodec.ClosingRevisionOf(step.Value) ?? 0,
                _ => 0,
            });
        }

        return highest ?? 0;
    }

    /// <summary>Takes a number that no Raft group has had.</summary>
    public static uint NextGroup(RecordTable table, long revision)
    {
        var counter = SystemKeys.Spaces.Span;
        var group = table.Records.TryGet(counter, out var last) ? checked(BinaryPrimitives.ReadUInt32LittleEndian(last.Value.Span) + 1) : 1;
        Span<byte> number = stackalloc byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32LittleEndian(number, group);
        table.Set(counter, number, default, revision, out _);
        return group;
    }

    public TransactionResult Execute()
    {
        if (IsElsewhere())
        {
            return new TransactionResult(false, [], 0) { Refusal = TransactionRefusal.Elsewhere };
        }

        if (AwaitsRound())
        {
            return TransactionResult.Refused(TransactionRefusal.Held);
        }

        var succeeded = AllConditionsHold();
        var steps = succeeded ? transaction.Then : transaction.Else;
        foreach (var step in steps)
        {
            if (RefusalOf(step, steps.Length) is var refusal and not TransactionRefusal.None)
            {
                return new TransactionResult(false, [], 0) { Refusal = refusal };
            }
        }

        if (Counters.RefusalOf(steps, table.Records) is var ofCounter and not TransactionRefusal.None)
        {
            return new TransactionResult(false, [], 0) { Refusal = ofCounter };
        }

        if (steps is [{ Kind: StepKind.ChangeLayout } only])
        {
            return Layouts.Execute(LayoutCodec.Decode(only.Value));
        }

        var results = new KeyValueRecord[steps.Length];
        var deleted = 0;
        var hasChanged = false;
        for (var i = 0; i < results.Length; i++)
        {
            hasChanged |= ExecuteStep(steps[i], out results[i], ref deleted);
        }

        return new TransactionResult(succeeded, results, deleted) { HasChanged = hasChanged };
    }

    /// <summary>Whether the transaction needs keys that are in another Raft group, or on their way to one.</summary>
    private bool IsElsewhere()
    {
        var spaces = table.Derived.Spaces;
        if (spaces is { IsEmpty: true, StoredLayout: null })
        {
            return false;
        }

        foreach (var condition in transaction.If)
        {
            if (!spaces.Serves(condition.Key.Span))
            {
                return true;
            }
        }

        return IsAnyElsewhere(transaction.Then, spaces) || IsAnyElsewhere(transaction.Else, spaces);
    }

    private static bool IsAnyElsewhere(ImmutableArray<TransactionStep> steps, SpaceTable spaces)
    {
        foreach (var step in steps)
        {
            var isServed = step.Form.Target switch
            {
                StepTarget.Space => true,
                StepTarget.Prefix => spaces.ServesAll(step.Key),
                _ => spaces.Serves(step.Key.Span),
            };
            if (!isServed)
            {
                return true;
            }
        }

        return false;
    }

    private bool AllConditionsHold()
    {
        var evaluator = new ConditionEvaluator(table);
        foreach (var condition in transaction.If)
        {
            if (!evaluator.Holds(condition))
            {
                return false;
            }
        }

        return true;
    }

    private bool AwaitsRound() =>
        table.Derived.Rounds.Hold?.Blocks(transaction) == true
        || EndsSpreadSession(transaction.Then)
        || EndsSpreadSession(transaction.Else);

    private bool EndsSpreadSession(ImmutableArray<TransactionStep> steps)
    {
        foreach (var step in steps)
        {
            if (SpreadSessions.IsEndedBy(step, out var session) && SpreadSessions.NeedsRound(table, session))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Keys with versions must stay in group 0.</summary>
    private bool FitsVersions(in TransactionStep step) => step.Kind switch
    {
        StepKind.CreateSpace => !table.Derived.Spaces.VersionRules.Overlapping(step.Key).Any(),
        StepKind.ChangeVersions => VersionExecutor.Fits(table.Derived.Spaces, VersionCommand.Decode(step.Value)),
        _ => true,
    };

    /// <summary>A new space must lie where group 0 has the keys and keeps them. A part must not end while it has keys.</summary>
    private bool FitsLayout(in TransactionStep step) => table.Derived.Spaces.StoredLayout is not { } layout || step.Kind switch
    {
        StepKind.CreateSpace => !layout.IsInDoubt && KeyInterval.ForPrefix(step.Key) is var keys
            && layout.Homes.IsAll(keys, Home.Main) && layout.Rules.Map.IsAll(keys, Home.Main),
        StepKind.DropSpace => !layout.IsInDoubt
            && !(Home.IsPartName(step.Key.Span) && layout.Groups.Contains(Encoding.UTF8.GetString(step.Key.Span), StringComparer.Ordinal)),
        _ => true,
    };

    private bool DropSpace(in TransactionStep step, out KeyValueRecord result)
    {
        var name = Encoding.UTF8.GetString(step.Key.Span);
        result = table.Remove(SystemKeys.Space(step.Key.Span), KeyChangeKind.Deleted, revision);
        table.Remove(SystemKeys.Decision(name), KeyChangeKind.Deleted, revision);
        if (!result.IsNone && table.Derived.Spaces.StoredLayout is { } layout && layout.Groups.Contains(name, StringComparer.Ordinal))
        {
            // Reopen first. Otherwise group 0 would keep the copies of a slice that was on its way from the space.
            Layouts.Adopt("", layout.Reopened());
            Layouts.Adopt("", layout.Reopened().WithoutSpace(name));
        }

        return !result.IsNone;
    }

    public TransactionRefusal RefusalOf(in TransactionStep step, int steps)
    {
        if (step.Kind == StepKind.Refuse || !FitsLayout(step) || !FitsVersions(step))
        {
            return step.Kind == StepKind.Refuse ? TransactionRefusal.NotTogether : TransactionRefusal.LayoutChanged;
        }

        if (step.Kind == StepKind.CreateSpace)
        {
            if (table.Derived.Spaces.Overlapping(step.Key).Any())
            {
                return TransactionRefusal.SpaceOverlaps;
            }

            return table.FirstOf(step.Key.Span).IsNone ? TransactionRefusal.None : TransactionRefusal.SpaceHasKeys;
        }

        if (step.Kind == StepKind.Set && SystemKeys.IsSession(step.Key.Span, out _))
        {
            return table.Derived.SessionCount + steps > StoreLimits.MostSessions
                && !table.Records.TryGet(SystemKeys.UnlimitedSessions.Span, out _)
                ? TransactionRefusal.TooManySessions
                : TransactionRefusal.None;
        }

        if (step.Session == UInt128.Zero || step.Kind == StepKind.Leave)
        {
            return TransactionRefusal.None;
        }

        if (!table.Records.TryGet(SystemKeys.Session(step.Session), out _))
        {
            return TransactionRefusal.NoSession;
        }

        return table.Derived.Lifetimes.CountOf(step.Session) + steps > StoreLimits.MostOfSession
            ? TransactionRefusal.TooManyOfSession
            : TransactionRefusal.None;
    }

    /// <returns>Whether the step changed something and so needs a new revision.</returns>
    public bool ExecuteStep(in TransactionStep step, out KeyValueRecord result, ref int deleted)
    {
        var key = step.Key.Span;
        result = default;
        switch (step.Kind)
        {
            case StepKind.Set:
                table.Put(key, step.Value, LifetimeAfterSet(step), revision, out result);
                if (SystemKeys.IsSession(key, out _))
                {
                    Sessions.SaveTerm(table, term, revision);
                }

                return true;
            case StepKind.Delete:
                result = table.Remove(key, KeyChangeKind.Deleted, revision);
                deleted += result.IsNone ? 0 : 1;
                return !result.IsNone;
            case StepKind.DeletePrefix:
                var before = deleted;
                deleted += table.RemovePrefix(step.Key, revision);
                return deleted > before;
            case StepKind.Touch:
                result = Touch(step);
                return false;
            case StepKind.Increment:
                result = Increment(step);
                return true;
            case StepKind.CreateSpace:
                CreateSpace(step, out result);
                return true;
            case StepKind.DropSpace:
                return DropSpace(step, out result);
            case StepKind.ChangeLayout:
                return Layouts.Execute(LayoutCodec.Decode(step.Value)).HasChanged;
            case StepKind.ChangeVersions:
                return new VersionExecutor(table, revision).Execute(VersionCommand.Decode(step.Value)!, out result, ref deleted);
            case StepKind.Compact:
                return Compact(step);
            case StepKind.Join:
                result = QueueEntryOf(step);
                if (!result.IsNone)
                {
                    return false;
                }

                table.Set(SystemKeys.QueueEntry(key, revision), default, new Lifetime(0, step.Session), revision, out result);
                return true;
            case StepKind.Leave:
                result = QueueEntryOf(step);
                return !result.IsNone && !table.Remove(result.KeySpan, KeyChangeKind.Deleted, revision).IsNone;
            case StepKind.First:
                result = table.FirstOf(key);
                return false;
            case StepKind.Round or StepKind.Batch:
                return false;
            case StepKind.Get:
                result = table.Records.TryGet(key, out var record) ? record : default;
                return false;
            default:
                StoreInvariant.Fail("every kind of step has an effect in TransactionExecutor");
                return false;
        }
    }

    private void CreateSpace(in TransactionStep step, out KeyValueRecord result)
    {
        var group = NextGroup(table, revision);
        var space = new Space(step.Key, group, new SpaceStart(index, term, revision), step.Value, step.Value);
        table.Set(SystemKeys.Space(step.Key.Span), space.Encode(), default, revision, out result);
        if (table.Derived.Spaces.StoredLayout is { } layout)
        {
            Layouts.Adopt("", layout.WithSpace(space.Name));
        }
    }

    // The record gets the store's present revision. But no record may have revision 0, so an empty store takes its first revision.
    private bool Compact(in TransactionStep step)
    {
        table.Set(SystemKeys.Floor.Span, step.Value.Span, default, Math.Max(1, revision - 1), out _);
        return revision == 1;
    }

    private Lifetime LifetimeAfterSet(in TransactionStep step)
    {
        if (step.KeepsLifetime && table.Records.TryGet(step.Key.Span, out var before))
        {
            return before.Lifetime;
        }

        return new Lifetime(ExpiryOf(step.TimeToLive), step.Session);
    }

    private KeyValueRecord Increment(in TransactionStep step)
    {
        var exists = table.Records.TryGet(step.Key.Span, out var before);
        var lifetime = exists ? before.Lifetime : new Lifetime(ExpiryOf(step.TimeToLive), step.Session);
        Span<byte> digits = stackalloc byte[Counters.MaxBytes];
        var length = Counters.WriteAfter(step, exists ? before : default, digits);
        table.Set(step.Key.Span, digits[..length], lifetime, revision, out var after);
        return after;
    }

    private long ExpiryOf(long timeToLive) => timeToLive == 0 ? 0 : transaction.Time + timeToLive;

    private KeyValueRecord Touch(in TransactionStep step)
    {
        if (!table.Records.TryGet(step.Key.Span, out var record))
        {
            return default;
        }

        table.SetExpiry(record, ExpiryOf(step.TimeToLive > 0 ? step.TimeToLive : Sessions.TimeToLiveOf(record)));
        return table.Records.TryGet(step.Key.Span, out record) ? record : default;
    }

    private KeyValueRecord QueueEntryOf(in TransactionStep step) =>
        table.Derived.Lifetimes.KeysOf(step.Session, step.Key.Span) is [var entry, ..] && table.Records.TryGet(entry.Span, out var record)
            ? record
            : default;
}
