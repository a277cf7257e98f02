using System.IO.Hashing;
using Keva.Store;
using Keva.Store.Backups;
using Keva.Store.Checkpoints;
using Keva.Store.Commands;

namespace Keva.Tests.Store;

/// <summary>Each record says which hash it has, so both kinds live in one state.</summary>
public sealed class FastHashTests
{
    private readonly StoreReplica replica = new();

    [Theory]
    [InlineData(0, 0)]
    [InlineData(255, 0)]
    [InlineData(256, 0)]
    [InlineData(247, 1000)]
    [InlineData(248, 1000)]
    [InlineData(100_000, 1000)]
    public void The_fast_hash_is_XXH128_of_the_documented_bytes(int valueBytes, long timeToLive)
    {
        var value = new byte[valueBytes];
        new Random(valueBytes).NextBytes(value);
        replica.UsesFastHash = true;

        replica.Apply(Transaction.Of(TransactionStep.Set("k"u8.ToArray(), value) with { TimeToLive = timeToLive }).Encode(default));

        var record = replica.Get("k")!.Value;
        var storedVersion = 1 | (timeToLive == 0 ? 0x10L << 56 : 0x11L << 56);
        byte[] numbers = [.. BitConverter.GetBytes(1), .. BitConverter.GetBytes(1L), .. BitConverter.GetBytes(1L)];
        byte[] expiry = timeToLive == 0 ? [] : BitConverter.GetBytes(timeToLive);
        Assert.Equal((1, storedVersion), (record.Version, record.KeptVersion));
        Assert.Equal(
            XxHash128.HashToUInt128([.. numbers, .. BitConverter.GetBytes(storedVersion), (byte)'k', .. expiry, .. value]),
            record.ContentHash);
    }

    [Fact]
    public void A_state_with_both_kinds_of_record_keeps_its_hash_true_and_loads_again()
    {
        var random = new Random(14);
        for (var step = 0; step < 2000; step++)
        {
            replica.UsesFastHash = random.Next(2) == 0;
            replica.ApplyRandom(random, "mixed");
        }

        replica.Machine.CheckInvariants();
        Assert.Equal(2, replica.Machine.From(default).Select(IsFast).Distinct().Count());
        Assert.Equal(LoadProblem.None, Load(record => record.KeptVersion));
        Assert.Equal(LoadProblem.HashMismatch, Load(record => record.Version));
    }

    [Fact]
    public void Replicas_that_differ_in_one_bit_of_a_long_value_have_different_hashes()
    {
        var hashes = new[] { 0, 1, 50_000, 99_999 }.Select(position =>
        {
            var other = new StoreReplica { UsesFastHash = true };
            var value = new byte[100_000];
            value[position] = 1;
            other.Set("k"u8.ToArray(), value);
            return other.Machine.StateHash;
        });

        Assert.Distinct(hashes);
    }

    [Fact]
    public void A_renewal_gives_an_old_record_the_fast_hash_and_changes_nothing_else()
    {
        replica.Set("k", "v");
        replica.UsesFastHash = true;

        replica.Apply(Transaction.Of(TransactionStep.Touch("k"u8.ToArray(), 1000)).Encode(default));

        var record = replica.Get("k")!.Value;
        Assert.Equal((true, 1, 1, 1000), (IsFast(record), record.Version, record.ModRevision, record.Lifetime.EndsAt));
        replica.Machine.CheckInvariants();
    }

    [Fact]
    public void A_backup_does_not_say_which_hash_a_record_had()
    {
        var old = new StoreReplica();
        old.Set("k", "v");
        replica.UsesFastHash = true;
        replica.Set("k", "v");

        Assert.True(BackupRecord.TryOf(replica.Get("k")!.Value.View, out var saved));

        Assert.Equal((1, old.Get("k")!.Value.ContentHash), (saved.Version, saved.ToState().ContentHash));
    }

    private static bool IsFast(KeyValueRecord record) => (record.KeptVersion & RecordHash.FastMark) != 0;

    private LoadProblem Load(Func<KeyValueRecord, long> versionOf)
    {
        var loader = new StateMachineLoader(replica.Machine.Describe());
        foreach (var record in replica.Machine.From(default))
        {
            var version = versionOf(record);
            loader.Add(new RecordView(record.Key.Span, record.KeptValue.Span, record.CreateRevision, record.ModRevision, version));
        }

        return loader.Complete().Problem;
    }
}
