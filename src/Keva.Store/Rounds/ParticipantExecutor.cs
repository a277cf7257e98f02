using Keva.Store.Commands;
using Keva.Store.Idempotency;
using Keva.Store.Layouts;
using Keva.Store.Spaces;

namespace Keva.Store.Rounds;

/// <summary>Carries out a participant's commands. Each method returns the group's new revision with the result.</summary>
/// <param name="time">The time of the log entry. Keys expire by the clock of their own group.</param>
/// <param name="revision">The group's revision before the command.</param>
internal sealed class ParticipantExecutor(RecordTable table, long time, long term, long revision)
{
    private SpaceTable Spaces => table.Derived.Spaces;

    private Hold? Held => table.Derived.Rounds.Hold;

    /// <summary>Runs a step in a participant, or on group 0's copy of the participant's records.</summary>
    public static bool RunStep(
        RecordTable records, Transaction transaction, in TransactionStep step, long at, out KeyValueRecord result, ref int deleted)
    {
        result = default;
        return SpreadSessions.IsEndedBy(step, out var session)
            ? SpreadSessions.RemoveKeys(records, session, at, static _ => true)
            : new TransactionExecutor(records, transaction, index: 0, term: 0, at).ExecuteStep(step, out result, ref deleted);
    }

    public (long Revision, TransactionResult Result) Prepare(RoundCommand.Prepare prepare)
    {
        if (Held is not null)
        {
            return (revision, TransactionResult.Refused(TransactionRefusal.Held));
        }

        var steps = prepare.Shares.SelectMany(share => share.Then.Concat(share.Else)).ToArray();
        var conditions = prepare.Shares.SelectMany(share => share.If).ToArray();
        var answers = prepare.Shares.Where(share => !share.IdempotencyKey.IsEmpty)
            .Select(share => new ReadOnlyMemory<byte>(SystemKeys.Answer(share.IdempotencyKey.Span)));
        var keys = conditions.Select(one => one.Key).Concat(steps.Where(step => !Shares.IsPrefix(step)).Select(step => step.Key));
        var prefixes = steps.Where(Shares.IsPrefix).Select(step => step.Key).Where(ServesShareOf);
        var hold = new Hold(prepare.Round, revision + 1, keys.Where(MayHold).Concat(answers), [.. prefixes]);
        ExpireDueKeys(hold);

        // A short request can name many long values, so add them up before copying them.
        var vote = new Vote(hold, [], CountsFor(hold, steps), KeptAnswers.HasCapacity(table)) { InReserve = KeysInReserve(prepare) };
        var records = RecordsFor(hold, conditions, steps);
        var bytes = (int)Math.Min(int.MaxValue, RoundCodec.Encode(vote).Length + records.Sum(LayoutExecutor.SizeOf));
        if (bytes > prepare.MaxBytes)
        {
            return (hold.Revision, new TransactionResult(false, [], bytes));
        }

        table.Set(SystemKeys.Hold.Span, RoundCodec.Encode(hold), default, hold.Revision, out _);
        var encoded = RoundCodec.Encode(vote with { Records = records });
        var carrier = KeyValueRecord.Create(new RecordView(SystemKeys.Hold.Span, encoded, hold.Revision, hold.Revision, version: 1));
        return (hold.Revision, new TransactionResult(true, [carrier], bytes));
    }

    public (long Revision, TransactionResult Result) Resolve(RoundCommand.Resolve resolve)
    {
        if (Held is not { } hold || hold.Round >= resolve.Counter.Open)
        {
            return (revision, TransactionResult.Done);
        }

        table.RemoveSilently(SystemKeys.Hold.Span);
        if (resolve.Decision is not { } decision || decision.PreparedAt != hold.Revision)
        {
            return (revision + 1, TransactionResult.Done with { InDoubt = hold.Round < resolve.Counter.RecoveredAt ? hold : null });
        }

        // A space that was deleted meanwhile changes no key any more.
        foreach (var commit in Spaces.IsEmpty ? decision.Commits : [])
        {
            Apply(commit, hold);
        }

        return (Math.Max(revision + 1, decision.Revision), TransactionResult.Done);
    }

    public (long Revision, TransactionResult Result) Sweep(RoundCommand.Sweep sweep)
    {
        var hasChanged = false;
        foreach (var session in sweep.Sessions.Where(session => !table.Records.TryGet(SystemKeys.Session(session), out _)))
        {
            hasChanged |=
                SpreadSessions.RemoveKeys(table, session, revision + 1, key => Spaces.Serves(key.Span) && Held?.Contains(key.Span) != true);
        }

        return (hasChanged ? revision + 1 : revision, TransactionResult.Done);
    }

    private static KeyValueRecord WithoutValue(KeyValueRecord record) => KeyValueRecord.Create(new RecordView(
        record.KeySpan, record.KeptValue.Span[..^record.Value.Length], record.CreateRevision, record.ModRevision, record.KeptVersion));

    private bool MayHold(ReadOnlyMemory<byte> key) => SystemKeys.IsSession(key.Span, out var session)
        ? table.Derived.Lifetimes.KeysOf(session).TrueForAll(bound => Spaces.Serves(bound.Span))
        : !SystemKeys.Contains(key.Span) && Spaces.Serves(key.Span);

    private bool ServesShareOf(ReadOnlyMemory<byte> prefix) =>
        Spaces.IsEmpty && Spaces.StoredLayout?.IsAnyClosed(KeyInterval.ForPrefix(prefix)) != true;

    // A hot key is held almost without a break, so the usual expiry might never find it free.
    private void ExpireDueKeys(Hold hold)
    {
        foreach (var key in hold.UserKeys)
        {
            if (table.Records.TryGet(key.Span, out var record) && record.Lifetime.EndsAt is not 0 and var deadline && deadline <= time)
            {
                table.Remove(key.Span, KeyChangeKind.Ended, hold.Revision);
            }
        }
    }

    private List<KeyValueRecord> RecordsFor(Hold hold, Condition[] conditions, TransactionStep[] steps)
    {
        var tested = conditions.Where(one => one is { Kind: ConditionKind.ValueIs } or { Target: CompareTarget.Value });
        var returned = steps.Where(step => step.Form.Answer == StepAnswer.Value);
        var needed = new KeyValueMap();
        foreach (var key in tested.Select(one => one.Key).Concat(returned.Select(one => one.Key)))
        {
            needed.Put(KeyValueRecord.KeyOnly(key.Span));
        }

        return
        [
            .. hold.Keys.Select(key => table.Records.Locate(key.Span).Record)
                .Where(record => !record.IsNone)
                .Select(one => SystemKeys.IsAnswer(one.KeySpan) || needed.TryGet(one.KeySpan, out _) ? one : WithoutValue(one)),
        ];
    }

    private ReadOnlyMemory<byte>[] KeysInReserve(RoundCommand.Prepare prepare) => KeptAnswers.HasCapacity(table)
        ? []
        : [
            .. prepare.Shares.Where(share => !share.IdempotencyKey.IsEmpty && KeptAnswers.HasCapacityFor(table, share))
                .Select(share => share.IdempotencyKey),
        ];

    private KeyCount[] CountsFor(Hold hold, TransactionStep[] steps) =>
    [
        .. hold.Prefixes.Select(prefix => new KeyCount(prefix, table.Records.CountOf(KeyInterval.ForPrefix(prefix)))),
        .. steps.Select(step => step.Session).Where(session => session != UInt128.Zero).Distinct()
            .Select(session => new KeyCount(SystemKeys.Session(session), table.Derived.Lifetimes.CountOf(session))),
    ];

    private void Apply(Commit commit, Hold hold)
    {
        var writes = commit.Writes with { Time = time };
        var deleted = 0;
        foreach (var step in writes.Then.Where(step => hold.Contains(step.Key.Span) && !HasLeft(step)))
        {
            RunStep(table, writes, step, commit.Revision, out _, ref deleted);
        }

        if (!commit.Answer.IsNone && hold.Names(commit.Answer.KeySpan))
        {
            KeptAnswers.Renew(table, commit.Answer, time, term, commit.Revision);
        }
    }

    // A group that was rebuilt from a lagging replica may resolve a round again, after some of the keys have moved on.
    private bool HasLeft(TransactionStep step) =>
        Spaces.StoredLayout is { } layout
        && !Shares.IsPrefix(step)
        && !SystemKeys.Contains(step.Key.Span)
        && layout.OwnerOf(step.Key.Span) != Spaces.Self;
}
