using System.Runtime.InteropServices;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Ranges;

namespace Keva.Tests.Store;

/// <summary>A record may refer to a large value in its log entry, instead of copying it.</summary>
public sealed class LargeValueTests
{
    private const int Large = 65_536;

    private static readonly byte[] Key = "k"u8.ToArray();

    private readonly StoreReplica replica = new();

    [Theory]
    [InlineData(Large, 0, true)]
    [InlineData(Large, 1024, true)]
    [InlineData(LargeValues.MinBytes, 0, true)]
    [InlineData(LargeValues.MinBytes - 1, 0, false)]
    [InlineData(100_000, 0, false)]
    [InlineData(Large, Large, false)]
    [InlineData(100, Large, false)]
    public void Only_a_large_value_that_fills_its_batch_keeps_that_batch_alive(int valueBytes, int otherBytes, bool isBorrowed)
    {
        replica.Machine.BorrowLargeValues();
        var value = new byte[valueBytes];
        ICommand[] commands =
        [
            new SetCommand(Key, value), Transaction.Of(TransactionStep.Set(Key, value)), RangeTransaction.Of(new RangeStep.Put(Key, value)),
        ];

        foreach (var command in commands)
        {
            byte[] batch = [.. new byte[otherBytes], .. command.Encode(default)];
            replica.Apply(batch.AsMemory(otherBytes));

            Assert.Equal(isBorrowed, ReferenceEquals(batch, ArrayOfValue()));
        }
    }

    [Fact]
    public void By_default_a_caller_may_reuse_the_bytes_of_a_command()
    {
        var payload = new SetCommand(Key, new byte[Large]).Encode(default);

        replica.Apply(payload);

        Assert.NotSame(payload, ArrayOfValue());
    }

    [Fact]
    public void A_state_that_borrows_values_equals_one_that_copies_them_and_so_do_their_changes()
    {
        var (borrowing, copying) = (new StateMachine(), new StateMachine());
        borrowing.BorrowLargeValues();
        borrowing.KeepPreviousRecords();
        copying.KeepPreviousRecords();
        var random = new Random(3);
        for (var index = 1; index <= 500; index++)
        {
            var payload = RandomCommand(random).Encode(default);
            if (random.Next(2) == 0)
            {
                CommandCodec.UseFastHash(payload);
            }

            var (borrowed, copied) = (new List<KeyChange>(), new List<KeyChange>());
            borrowing.Apply(index, term: 1, payload, borrowed);
            copying.Apply(index, term: 1, payload, copied);

            Assert.Equal((copying.StateHash, copying.UsedBytes), (borrowing.StateHash, borrowing.UsedBytes));
            Assert.Equal(copying.From(default), borrowing.From(default));
            Assert.Equal(copied.Select(one => (one.Record, one.Previous)), borrowed.Select(one => (one.Record, one.Previous)));
        }

        borrowing.CheckInvariants();
    }

    private static ICommand RandomCommand(Random random)
    {
        byte[] key = [(byte)('a' + random.Next(8))];
        var value = new byte[random.Next(3) == 0 ? random.Next(300) : random.Next(15_000, 40_000)];
        random.NextBytes(value);
        return random.Next(6) switch
        {
            0 => new DeleteCommand(key),
            1 => Transaction.Of(TransactionStep.Touch(key, 1000)),
            2 => Transaction.Of(TransactionStep.Set(key, value) with { TimeToLive = 1000 }),
            3 => RangeTransaction.Of(new RangeStep.Put(key, default) { KeepsValue = true }),
            _ => new SetCommand(key, value),
        };
    }

    private byte[]? ArrayOfValue() => MemoryMarshal.TryGetArray(replica.Get("k")!.Value.Value, out var segment) ? segment.Array : null;
}
