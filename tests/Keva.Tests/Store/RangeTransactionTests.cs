using System.Text;
using Keva.Node.Services.Sessions;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Ranges;

namespace Keva.Tests.Store;

/// <summary>Intervals of keys in the store. The tests with real nodes also compare these transactions with those of etcd.</summary>
public sealed class RangeTransactionTests
{
    private static readonly KeyInterval Everything = KeyInterval.UserKeys with { Start = Bytes("\0") };

    private readonly StateMachine state = new();
    private readonly List<KeyChange> changes = [];

    [Fact]
    public void A_range_count_stays_correct_while_a_deep_tree_grows_and_shrinks()
    {
        var (random, map, exists) = (new Random(1), new KeyValueMap(), new bool[60_000]);
        for (var step = 0; step < 400_000; step++)
        {
            var number = random.Next(exists.Length);
            exists[number] = random.Next(100) < (step < 100_000 ? 95 : 2);
            _ = exists[number] ? map.Put(KeyValueRecord.KeyOnly(Key(number))) : map.Remove(Key(number));
            if (step % 7 == 0 && random.Next(number, exists.Length) is var end)
            {
                Assert.Equal(exists.AsSpan(number..end).Count(true), map.CountOf(new KeyInterval(Key(number), Key(end))));
            }
        }
    }

    [Fact]
    public void The_common_prefix_of_an_interval_is_a_prefix_of_all_its_keys()
    {
        string[] letters = ["", "\0", "a", "b", "\xfe", "\xff"];
        var keys = (from a in letters from b in letters from c in letters select a + b + c).Distinct().Select(Bytes).ToArray();

        Assert.All(
            keys.Where(key => !SystemKeys.Contains(key)), key => Assert.Equal(key, KeyInterval.ForPrefix(key).CommonPrefix.ToArray()));
        Assert.Empty(
            from start in keys
            from end in keys
            let interval = new KeyInterval(start, end)
            where keys.Any(key => interval.Contains(key) && !key.AsSpan().StartsWith(interval.CommonPrefix.Span))
            select interval);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_final_read_in_a_transaction_matches_a_later_read_at_that_revision(int seed)
    {
        var (random, states) = (new Random(seed), new Dictionary<long, KeyValueRecord[]>());
        state.KeepPreviousRecords();
        RangeStep Write(int number) => random.Next(5) == 0
            ? new RangeStep.Delete(new KeyInterval(Key(number), Key(number + random.Next(-2, 9))))
            : new RangeStep.Put(Key(number), Key(random.Next(99)));
        for (var i = 0; i < 300; i++)
        {
            var writes = Enumerable.Range(0, random.Next(12)).Select(_ => Write(random.Next(2, 40)));
            var seen = Apply(new RangeTransaction([], [.. writes, new RangeStep.Get(Everything)], [])).Steps[^1];
            Assert.Equal(states[state.Revision] = [.. state.From(default)], seen.Records);
            Assert.Equal(state.Count, seen.Count);
        }

        state.CheckInvariants();
        Assert.All(states.Where(past => past.Key > 0), past =>
        {
            var keys = new KeyInterval(Key(random.Next(20)), Key(random.Next(20, 50)));
            var read = state.Read(RangeTransaction.Of(new RangeStep.Get(keys) { Revision = past.Key }), ChangesAfter).Steps[0];
            Assert.Equal(past.Value.Where(record => keys.Contains(record.Key.Span)), read.Records);
            Assert.Equal(read.Records.Count, read.Count);
        });
    }

    [Fact]
    public void A_refusal_at_the_last_step_undoes_all_steps()
    {
        Apply(new RangeTransaction([], [.. Enumerable.Range(0, 20_000).Select(number => new RangeStep.Put(Key(number), default))], []));
        var before = state.StateHash;
        var search = new RangeStep.Get(Everything) { Modified = new RevisionFilter(99, 0) };
        (RangeStep Step, RangeRefusal Refusal)[] cases =
        [
            (new RangeStep.Put(Bytes("new"), default, Lease: 7), RangeRefusal.NoLease),
            (new RangeStep.Put(Bytes("new"), default) { KeepsValue = true }, RangeRefusal.NoKey),
            (new RangeStep.Delete(Everything, ReturnsPrevious: true), RangeRefusal.AnswerTooLarge),
            (new RangeStep.Get(Everything) { IsDescending = true }, RangeRefusal.AnswerTooLarge),
            (new RangeStep.Nested(new RangeTransaction([], [.. Enumerable.Repeat(search, 100)], [])), RangeRefusal.TooMuchWork),
        ];

        Assert.All(cases, one =>
        {
            var result = Apply(new RangeTransaction([], [new RangeStep.Put(Key(1), Key(1)), one.Step], []) { MaxAnswerBytes = 10_000 });
            Assert.Equal((one.Refusal, before), (result.Refusal, state.StateHash));
        });
    }

    [Fact]
    public void A_condition_notices_that_a_key_has_joined_a_lease()
    {
        state.Apply(1, 1, Transaction.Of(SessionService.CreateStep(Leases.SessionOf(-7), 9000)).Encode(default));
        var unchanged = Condition.Compare(Leases.KeyOf(-7), CompareTarget.LatestKeyOfSession, CompareOperator.Less, state.Revision + 1);
        var joining = new RangeTransaction([unchanged], [new RangeStep.Put(Key(1), default, Lease: -7)], []);

        Assert.Equal([true, false], [Apply(joining).Succeeded, Apply(joining).Succeeded]);
    }

    [Fact]
    public void A_range_step_that_writes_system_keys_is_malformed() => Assert.All(
        (RangeStep[])[new RangeStep.Put(SystemKeys.Spaces, default), new RangeStep.Delete(Everything with { End = SystemKeys.Spaces })],
        step => Assert.False(CommandCodec.IsWellFormed(RangeTransaction.Of(step).Encode(default))));

    private static byte[] Bytes(string text) => Encoding.Latin1.GetBytes(text);

    private static byte[] Key(int number) => [1, (byte)(number >> 8), (byte)number];

    private List<KeyChange> ChangesAfter(long revision, ReadOnlyMemory<byte> prefix) =>
        changes.FindAll(change => change.Revision > revision && change.Record.Key.Span.StartsWith(prefix.Span));

    private RangeResult Apply(RangeTransaction transaction) =>
        state.Apply(state.AppliedIndex + 1, 1, transaction.Encode(default), changes).Transaction!.Ranges!;
}
