using System.Collections.Immutable;
using Keva.Node.Gateway;
using Keva.Node.Services.Keys;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Tests.Node.Http.OpenApi;

namespace Keva.Tests.Node.Services;

/// <summary>No request of an embedding application stops the node, or stores what other nodes cannot receive.</summary>
public sealed class RequestRulesTests(SingleNode node) : IClassFixture<SingleNode>
{
    private static readonly byte[] Key = [.. "key"u8];
    private static readonly byte[] NoText = [0xc3, 0x28];
    private static readonly byte[] Reserved = [0xff, 0x61];

    private static readonly Dictionary<string, (KevaError Error, Func<IKeyValueStore, Task<WriteOutcome>> Write)> InvalidWrites = new()
    {
        ["set of an empty key"] = (KevaError.BadRequest, store => store.SetAsync(default, Key)),
        ["delete of an empty key"] = (KevaError.BadRequest, store => store.DeleteAsync(default)),
        ["key that begins with 0xFF"] = (KevaError.BadRequest, store => store.SetAsync(Reserved, Key)),
        ["long key"] = (KevaError.KeyTooLarge, store => store.SetAsync(Letters(4097), Key)),
        ["long value"] = (KevaError.ValueTooLarge, store => store.SetAsync(Key, new byte[40 << 20])),
        ["step with an empty key"] = (KevaError.BadRequest, With(TransactionStep.Set(default, Key))),
        ["step with a key that begins with 0xFF"] = (KevaError.BadRequest, With(TransactionStep.Set(Reserved, Key))),
        ["step with an empty prefix"] = (KevaError.BadRequest, With(TransactionStep.DeletePrefix(default))),
        ["step of no kind"] = (KevaError.BadRequest, With(new TransactionStep((StepKind)99, Key, default))),
        ["negative time to live"] = (KevaError.BadRequest, With(TransactionStep.Touch(Key, -1))),
        ["damaged record of a space"] = (KevaError.BadRequest, With(TransactionStep.Set(SystemKeys.Space(Key), Key))),
        ["delete of the store's own records"] = (KevaError.BadRequest, With(TransactionStep.DeletePrefix(new byte[] { 0xff }))),
        ["values that are too long together"] = (KevaError.ValueTooLarge, With([.. Enumerable.Repeat(SetOf(600_000), 2)])),
        ["too many steps"] = (KevaError.BadRequest, With([.. Enumerable.Repeat(SetOf(0), 70_000)])),
        ["condition with an empty key"] =
            (KevaError.BadRequest, store => store.TransactAsync(Transaction.Guarded(Condition.Exists(default), SetOf(1)))),
    };

    public static TheoryData<string> Names => [.. InvalidWrites.Keys];

    private IKeyValueStore Store => node.Node.Store;

    [Theory]
    [MemberData(nameof(Names))]
    public async Task An_invalid_write_gets_an_error_and_changes_nothing(string name)
    {
        var before = await Store.SetAsync(Key, Key);

        var refused = await InvalidWrites[name].Write(Store);

        Assert.Equal(InvalidWrites[name].Error, refused.Error?.Error);
        Assert.Equal(before.Revision + 1, (await Store.SetAsync(Key, Key)).Revision);
    }

    [Fact]
    public async Task An_invalid_read_gets_an_error()
    {
        var huge = new byte[40 << 20];

        Assert.Equal(KevaError.BadRequest, (await Store.GetAsync(default)).Error?.Error);
        Assert.Equal(KevaError.BadRequest, (await Store.GetAsync(Key, (ReadConsistency)7)).Error?.Error);
        Assert.Equal(KevaError.KeyTooLarge, (await Store.ListAsync(new KeyRange { After = huge })).Error?.Error);
        Assert.Equal(KevaError.KeyTooLarge, (await Store.WatchAsync(huge)).Error?.Error);
    }

    [Fact]
    public async Task The_longest_key_and_value_fit_into_a_conditional_write()
    {
        var key = Letters(4096);
        var write = Transaction.Guarded(Condition.RevisionIs(key, 0), TransactionStep.Set(key, new byte[1 << 20]));

        Assert.Null((await Store.TransactAsync(write with { IdempotencyKey = Letters(768) })).Error);
    }

    [Fact]
    public async Task A_transaction_copied_with_new_steps_runs_the_new_steps()
    {
        Assert.Null((await Store.TransactAsync(Transaction.Of(SetOf(100)) with { Then = [SetOf(3)] })).Error);

        Assert.Equal(3, (await Store.GetAsync(Key)).Value.Length);
    }

    [Fact]
    public void A_key_that_an_older_release_stored_can_be_read_and_deleted()
    {
        var rules = new RequestRules(maxKeyBytes: 10, maxValueBytes: 10);

        Assert.All([NoText, Letters(5_000)], key => Assert.Null(rules.CheckRead(key, ReadConsistency.Stale) ?? rules.CheckDelete(key)));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void The_state_machine_can_apply_every_transaction_that_the_rules_accept(int seed)
    {
        var random = new Random(seed);
        var rules = new RequestRules(maxKeyBytes: 10, maxValueBytes: 20);
        var state = new StateMachine();
        byte[][] keys =
        [
            [], Key, Key, NoText, Letters(11), [0xff], [0xff, (byte)'t'], [0xff, (byte)'h', 1], [0xff, (byte)'s'], [0xff, (byte)'q', 9],
            SystemKeys.Session(0), SystemKeys.Session(1), SystemKeys.Session(2), SystemKeys.Queue(Key), SystemKeys.Answer(Key),
            SystemKeys.Token(Key), SystemKeys.Space(Key), SystemKeys.Spaces.ToArray(), SystemKeys.LeavingMember(1),
        ];
        byte[][] values = [[], Key, Letters(21), BitConverter.GetBytes(1000L), BitConverter.GetBytes(long.MaxValue)];
        long[] timesToLive = [0, 0, 0, 5, 1000, -1, Lifetime.Longest, long.MaxValue];

        for (var time = 1L; time < 400_000; time++)
        {
            var transaction = new Transaction(Some(AnyCondition, 2), Some(AnyStep, 3), Some(AnyStep, 2))
            {
                IdempotencyKey = random.Next(4) == 0 ? Key : null,
                Time = time,
            };
            if (rules.CheckTransaction(transaction) is null)
            {
                state.Apply(state.AppliedIndex + 1, term: 1 + (time / 1000), transaction.Encode(default));
                state.Apply(state.AppliedIndex + 1, state.AppliedTerm, new EndDueCommand(time).Encode(default));
                foreach (var record in state.From(default))
                {
                    Assert.InRange(record.Lifetime.EndsAt, 0, time + Lifetime.Longest);
                }
            }
        }

        state.CheckInvariants();
        Assert.InRange(state.Revision, 100, long.MaxValue);
        Assert.True(state.Spaces.IsEmpty);

        T Any<T>(T[] choices) => choices[random.Next(choices.Length)];

        ImmutableArray<T> Some<T>(Func<T> create, int below) => [.. Enumerable.Range(0, random.Next(below)).Select(_ => create())];

        Condition AnyCondition() => new((ConditionKind)random.Next(6), Any(keys), random.Next(-1, 2), Any(values));

        TransactionStep AnyStep() => new((StepKind)random.Next(12), Any(keys), Any(values))
        {
            TimeToLive = Any(timesToLive),
            Session = (UInt128)Math.Max(0, random.Next(-2, 3)),
        };
    }

    private static byte[] Letters(int count) => [.. Enumerable.Repeat((byte)'a', count)];

    private static TransactionStep SetOf(int valueBytes) => TransactionStep.Set(Key, new byte[valueBytes]);

    private static Func<IKeyValueStore, Task<WriteOutcome>> With(params TransactionStep[] steps) =>
        store => store.TransactAsync(new Transaction([], [.. steps], []));
}
