using System.Buffers.Binary;
using System.Text;
using Keva.Store;
using Keva.Store.Checkpoints;
using Keva.Store.Commands;
using Keva.Store.Idempotency;

namespace Keva.Tests.Store;

public sealed class LifetimeTests
{
    private static readonly UInt128 Ann = 1;
    private static readonly UInt128 Bob = 2;

    private StateMachine machine = new();
    private long now = 1_000_000;
    private long term = 1;

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private static TransactionStep Set(string key, string value = "1") => TransactionStep.Set(Bytes(key), Bytes(value));

    private IEnumerable<string> Keys =>
        machine.From(default)
            .Where(record => !SystemKeys.Contains(record.Key.Span))
            .Select(record => Encoding.UTF8.GetString(record.Key.Span));

    [Fact]
    public void A_key_expires_exactly_at_its_TTL()
    {
        Do(Set("a") with { TimeToLive = 5_000 });
        Do(Set("b"));
        Assert.Equal(now + 5_000, machine.FirstEnd);

        EndAt(now + 4_999);
        Assert.Equal(["a", "b"], Keys);
        var revision = machine.Revision;

        EndAt(now + 1);
        Assert.Equal(["b"], Keys);
        Assert.Equal(revision + 1, machine.Revision);
        Assert.Null(machine.FirstEnd);
    }

    [Fact]
    public void A_write_without_a_TTL_clears_the_expiry()
    {
        Do(Set("a") with { TimeToLive = 5_000 });
        Apply(new SetCommand(Bytes("a"), Bytes("2")).Encode(default));
        EndAt(now + 60_000);
        Assert.Equal(["a"], Keys);
    }

    [Fact]
    public void A_set_that_keeps_the_lifetime_leaves_the_deadline_and_the_session_as_they_are()
    {
        Open(Ann, 60_000);
        Do(Set("timed") with { TimeToLive = 5_000 });
        Do(Set("owned") with { Session = Ann });
        now += 4_000;
        string[] keys = ["new", "owned", "timed"];
        foreach (var key in keys)
        {
            Do(Set(key, "2") with { KeepsLifetime = true });
        }

        machine = Reload(machine);
        EndAt(now + 999);
        Assert.Equal(keys, Keys);
        EndAt(now + 1);
        Assert.Equal(["new", "owned"], Keys);
        Do(TransactionStep.Delete(SystemKeys.Session(Ann)));
        Assert.Equal(["new"], Keys);
    }

    [Fact]
    public void Only_a_set_of_a_users_key_without_a_session_can_keep_its_lifetime_and_only_from_version_16()
    {
        var keep = Set("a") with { KeepsLifetime = true };
        TransactionStep[] invalid =
        [
            keep with { Kind = StepKind.Touch },
            keep with { Session = Ann },
            keep with { Key = SystemKeys.Session(Ann) },
        ];

        Assert.Equal(16, CommandVersions.Of(Transaction.Of(keep).Kind));
        Assert.True(CommandCodec.TryReadCommand(Transaction.Of(keep).Encode(default), out _));
        Assert.All(invalid, step => Assert.False(CommandCodec.TryReadCommand(Transaction.Of(step).Encode(default), out _)));
    }

    [Fact]
    public void A_touch_restarts_the_TTL_and_keeps_value_and_revision()
    {
        Do(Set("a", "value") with { TimeToLive = 5_000 });
        now += 4_000;
        var touched = Do(TransactionStep.Touch(Bytes("a"), 5_000));

        Assert.Equal((1, "value"), (touched.Revision, Encoding.UTF8.GetString(touched.Transaction!.Steps[0].Value.Span)));
        EndAt(now + 4_000);
        Assert.Equal(["a"], Keys);
        EndAt(now + 1_000);
        Assert.Empty(Keys);
    }

    [Fact]
    public void Keys_expire_with_their_session()
    {
        Open(Ann, 10_000);
        Do(Set("a") with { Session = Ann });
        Do(Set("b") with { Session = Ann });
        Apply(new SetCommand(Bytes("b"), Bytes("2")).Encode(default));

        now += 8_000;
        Do(TransactionStep.Touch(SystemKeys.Session(Ann), 0));
        EndAt(now + 9_999);
        Assert.Equal(["a", "b"], Keys);

        EndAt(now + 1);
        Assert.Equal(["b"], Keys);
        Assert.Equal(TransactionRefusal.NoSession, Do(Set("c") with { Session = Ann }).Transaction!.Refusal);
    }

    [Fact]
    public void A_leader_change_restarts_session_TTLs_and_keeps_key_deadlines()
    {
        Open(Ann, 10_000);
        Do(Set("a") with { Session = Ann });
        Do(Set("b") with { TimeToLive = 10_000 });

        term = 2;
        EndAt(now + 3_600_000);
        Assert.Equal(["a"], Keys);
        EndAt(now + 9_999);
        Assert.Equal(["a"], Keys);
        EndAt(now + 1);
        Assert.Empty(Keys);
    }

    [Fact]
    public void Sessions_survive_leader_changes_while_record_memory_is_compacted()
    {
        const int Count = 9_000;
        for (var i = 1; i <= Count; i++)
        {
            // The order of the sessions in memory differs from the order of their keys.
            Open((UInt128)(i * 7_919 % Count) + 1, 10_000);
            Do(Set($"k{i}", new string('v', 1_000)));
        }

        for (var i = 1; i <= Count; i++)
        {
            Do(TransactionStep.Delete(Bytes($"k{i}")));
        }

        for (term = 2; term < 20; term++)
        {
            EndAt(now + 1);
            machine.CheckInvariants();
        }

        Assert.Equal(Count, machine.SessionCount);
    }

    [Fact]
    public void The_first_session_in_a_lock_queue_stays_first_until_it_expires()
    {
        Open(Ann, 10_000);
        Open(Bob, 60_000);
        var queue = SystemKeys.Queue(Bytes("lock"));

        var ann = Join(queue, Ann);
        var bob = Join(queue, Bob);
        Assert.Equal((ann.Place, ann.Place), (ann.First, bob.First));
        Assert.Equal(ann.Place, Join(queue, Ann).Place);

        EndAt(now + 10_000);
        Assert.Equal(bob.Place, Join(queue, Bob).First);
        Assert.True(bob.Place.CreateRevision > ann.Place.CreateRevision);

        Do(TransactionStep.Leave(queue, Bob));
        Assert.True(Do(TransactionStep.First(queue)).Transaction!.Steps[0].IsNone);
    }

    [Fact]
    public void A_retry_with_the_same_idempotency_key_returns_the_first_result_and_changes_nothing()
    {
        Do(Set("a", "1"));
        var taken = Transaction.Guarded(Condition.RevisionIs(Bytes("a"), 1), TransactionStep.Delete(Bytes("a"))) with
        {
            IdempotencyKey = Bytes("x"),
        };
        var first = Do(taken);
        Do(Set("a", "2"));
        var again = Do(taken);

        Assert.Equal(first.Revision, again.Revision);
        Assert.True(again.Transaction!.Succeeded);
        Assert.Equal(first.Transaction!.Steps, again.Transaction.Steps);
        Assert.Equal(["a"], Keys);
        Assert.Equal(
            TransactionRefusal.AnswerOfAnother, Do(Transaction.Of(Set("b")) with { IdempotencyKey = Bytes("x") }).Transaction!.Refusal);

        EndAt(now + KeptAnswers.TimeToLive);
        Assert.Equal(0, machine.AnswerCount);
        Assert.False(Do(taken).Transaction!.Succeeded);
    }

    [Fact]
    public void A_brief_idempotency_record_keeps_only_the_values_that_clients_receive()
    {
        var large = new string('v', 600_000);
        Do(Set("a", large));
        Do(Set("b", large));
        Do(Set("c", large));

        var one = new Transaction([], [TransactionStep.Delete(Bytes("a"))], []) { IdempotencyKey = Bytes("one"), IsKeptInBrief = true };
        Do(one);
        Assert.Equal(large.Length, Do(one).Transaction!.Steps[0].Value.Length);

        var read = new Transaction([], [TransactionStep.Get(Bytes("b")), TransactionStep.Delete(Bytes("c"))], [])
        {
            IdempotencyKey = Bytes("read"),
            IsKeptInBrief = true,
        };
        Assert.Equal([large.Length, large.Length], Do(read).Transaction!.Steps.Select(step => step.Value.Length));
        Assert.Equal([large.Length, 0], Do(read).Transaction!.Steps.Select(step => step.Value.Length));

        Do(Set("c", large));
        var tooMuch = new Transaction([], [TransactionStep.Get(Bytes("b")), TransactionStep.Get(Bytes("c")), Set("d")], [])
        {
            IdempotencyKey = Bytes("much"),
            IsKeptInBrief = true,
        };
        var (first, again) = (Do(tooMuch), Do(tooMuch));
        Assert.False(first.Transaction!.LacksValues);
        Assert.Equal((true, true, first.Revision), (again.Transaction!.LacksValues, again.Transaction.Succeeded, again.Revision));
        Assert.Equal(first.Transaction.Steps.Select(step => step.ModRevision), again.Transaction.Steps.Select(step => step.ModRevision));
    }

    [Fact]
    public void An_idempotency_record_lasts_its_full_TTL_under_a_new_leader_with_another_clock()
    {
        var created = Transaction.Of(Set("a")) with { IdempotencyKey = Bytes("x") };
        Do(created);
        term = 2;
        EndAt(now + 3_600_000);
        EndAt(now + KeptAnswers.TimeToLive - 1);
        Assert.Equal(1, Do(created).Revision);
        EndAt(now + 1);
        Assert.Equal(0, machine.AnswerCount);
    }

    [Fact]
    public void A_failed_conditional_transaction_fails_again_when_retried_after_a_reload()
    {
        var created = Transaction.Guarded(Condition.Exists(Bytes("a")), Set("a")) with { IdempotencyKey = Bytes("x") };
        Assert.False(Do(created).Transaction!.Succeeded);
        Do(Transaction.Of(Set("a")));
        machine = Reload(machine);
        Assert.False(Do(created).Transaction!.Succeeded);
        Assert.True(Do(created with { IdempotencyKey = Bytes("y") }).Transaction!.Succeeded);
    }

    [Fact]
    public void Many_overdue_keys_expire_in_batches()
    {
        for (var i = 0; i < 12_000; i++)
        {
            Do(Set($"k{i}") with { TimeToLive = 1_000 });
        }

        EndAt(now + 1_000);
        Assert.Equal(7_000, machine.Count);
        EndAt(now);
        EndAt(now);
        Assert.Equal(0, machine.Count);
        machine.CheckInvariants();
    }

    [Fact]
    public void A_reloaded_state_keeps_its_sessions_and_deadlines()
    {
        Open(Ann, 10_000);
        Join(SystemKeys.Queue(Bytes("lock")), Ann);
        Do(Set("a", "") with { Session = Ann, TimeToLive = 1_000 });
        Do(Set("b") with { TimeToLive = 2_000 });

        var loaded = Reload(machine);
        Assert.Equal(
            (machine.StateHash, machine.Count, machine.FirstEnd, machine.SessionCount),
            (loaded.StateHash, loaded.Count, loaded.FirstEnd, loaded.SessionCount));
        machine = loaded;
        EndAt(now + 2_000);
        Assert.Empty(Keys);
        Assert.Equal(1, machine.SessionCount);
    }

    private static StateMachine Reload(StateMachine state)
    {
        state.CheckInvariants();
        var loader = new StateMachineLoader(state.Describe());
        foreach (var record in state.From(default))
        {
            Assert.True(loader.Add(record.View));
        }

        return loader.Complete().StateMachine!;
    }

    private (KeyValueRecord Place, KeyValueRecord First) Join(byte[] queue, UInt128 session)
    {
        var steps = Do(new Transaction([], [TransactionStep.Join(queue, session), TransactionStep.First(queue)], [])).Transaction!.Steps;
        return (steps[0], steps[1]);
    }

    private void Open(UInt128 session, long timeToLive)
    {
        var value = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(value, timeToLive);
        Do(TransactionStep.Set(SystemKeys.Session(session), value) with { TimeToLive = timeToLive });
    }

    private void EndAt(long time)
    {
        now = time;
        Apply(default(EndDueCommand).Encode(default));
    }

    private ApplyResult Do(TransactionStep step) => Do(Transaction.Of(step));

    private ApplyResult Do(Transaction transaction) => Apply(transaction.Encode(default));

    private ApplyResult Apply(byte[] payload) => machine.Apply(machine.AppliedIndex + 1, term, CommandCodec.WithTime(payload, now));
}
