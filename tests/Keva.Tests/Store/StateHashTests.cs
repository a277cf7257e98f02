using System.Buffers.Binary;
using System.Security.Cryptography;
using Keva.Store;

namespace Keva.Tests.Store;

public sealed class StateHashTests
{
    private readonly StoreReplica replica = new();

    /// <summary>Computes the hash as documented, from only the records and the revision.</summary>
    private static UInt128 Expected(StateMachine machine)
    {
        var sum = FirstHalf([.. "keva-rev"u8, .. BitConverter.GetBytes(machine.Revision)]);
        foreach (var record in machine.From(default))
        {
            sum = unchecked(sum + FirstHalf([
                .. BitConverter.GetBytes(record.Key.Length),
                .. BitConverter.GetBytes(record.CreateRevision),
                .. BitConverter.GetBytes(record.ModRevision),
                .. BitConverter.GetBytes(record.Version),
                .. record.Key.Span,
                .. record.Value.Span]));
        }

        return sum;

        static UInt128 FirstHalf(byte[] input) => BinaryPrimitives.ReadUInt128LittleEndian(SHA256.HashData(input));
    }

    [Fact]
    public void The_running_hash_is_the_hash_of_the_content_after_every_command()
    {
        var random = new Random(5);
        for (var step = 0; step < 300; step++)
        {
            replica.ApplyRandom(random, "shared beginnings");
            Assert.Equal(Expected(replica.Machine), replica.Machine.StateHash);
        }
    }

    [Fact]
    public void Replicas_that_applied_the_same_entries_have_the_same_hash()
    {
        var other = new StoreReplica();
        var random = new Random(6);
        var sameRandom = new Random(6);
        for (var step = 0; step < 2000; step++)
        {
            replica.ApplyRandom(random, "mixed");
            other.ApplyRandom(sameRandom, "mixed");
            Assert.Equal(replica.Machine.StateHash, other.Machine.StateHash);
        }
    }

    [Fact]
    public void Equal_states_have_equal_hashes_regardless_of_their_history()
    {
        // Both replicas end at revision 3 with only a:1@3. Their histories, including entries without effect, do not matter.
        replica.Set("x", "1");
        replica.Delete("x");
        replica.Set("a", "1");
        var other = new StoreReplica();
        other.ApplyEmpty();
        other.Set("something else", "2");
        other.Delete("nothing");
        other.Delete("something else");
        other.Set("a", "1");

        Assert.Equal(replica.Machine.StateHash, other.Machine.StateHash);
    }

    [Fact]
    public void Different_states_have_different_hashes()
    {
        string[][] histories =
        [
            [],
            ["set a 1"],
            ["set a 2"],
            ["set b 1"],
            ["set a1 "], // the same bytes, divided otherwise
            ["set a 1", "set a 1"],
            ["set a 1", "delete a"],
            ["set a 1", "set b 1"],
            ["set b 1", "set a 1"], // the same keys and values, created in another order
            ["set a 1", "set b 1", "set a 1"],
            ["set a 1", "delete a", "set a 1"],
        ];

        var hashes = histories.Select(history =>
        {
            var machine = new StoreReplica();
            foreach (var line in history)
            {
                var words = line.Split(' ');
                _ = words[0] == "set" ? machine.Set(words[1], words[2]) : machine.Delete(words[1]);
            }

            return machine.Machine.StateHash;
        }).ToArray();

        Assert.Equal(histories.Length, hashes.Distinct().Count());
    }

    [Fact]
    public void The_state_machine_keeps_the_last_sixteen_periodic_hash_marks()
    {
        var random = new Random(8);
        var expected = new List<StateMark>();
        Assert.Null(replica.Machine.LatestMark);
        for (var index = 1; index <= 40 * 1024; index++)
        {
            if (random.Next(50) == 0)
            {
                replica.ApplyRandom(random, "zeros");
            }
            else
            {
                replica.ApplyEmpty();
            }

            if (index % 1024 == 0)
            {
                expected.Add(new StateMark(index, replica.Machine.StateHash));
                Assert.Equal(expected[^1], replica.Machine.LatestMark);
                Assert.Equal(expected.TakeLast(16), replica.Machine.Marks);
            }
        }
    }
}
