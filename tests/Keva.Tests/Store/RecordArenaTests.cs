using System.Buffers.Binary;
using Keva.Store;

namespace Keva.Tests.Store;

public sealed class RecordArenaTests
{
    private readonly RecordArena memory = new();
    private readonly KeyValueMap records = new();
    private readonly SortedDictionary<int, byte[]> model = [];
    private long revision;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Records_stay_intact_under_random_overwrites_and_removals(int seed)
    {
        var random = new Random(seed);
        for (var step = 0; step < 60_000; step++)
        {
            var key = random.Next(3000);
            if (random.Next(100) < (step / 10_000 % 2 == 0 ? 90 : 30))
            {
                Put(key, random.Next(50) == 0 ? 40_000 : random.Next(200));
            }
            else
            {
                Remove(key);
            }
        }

        Assert.Equal(model.Count, records.Count);
        Assert.Equal(model.Values, records.All().ToValues());
        records.CheckInvariants();
    }

    [Fact]
    public void Overwrites_use_at_most_about_fifty_percent_more_memory()
    {
        var random = new Random(3);
        for (var key = 0; key < 10_000; key++)
        {
            Put(key, 100);
        }

        var full = memory.Capacity;
        for (var step = 0; step < 100_000; step++)
        {
            Put(random.Next(10_000), 100);
            Assert.InRange(memory.Capacity, full / 2, (full * 3 / 2) + (4 * RecordArena.MaxSegmentBytes));
        }
    }

    [Fact]
    public void Removing_most_records_releases_their_memory()
    {
        for (var key = 0; key < 10_000; key++)
        {
            Put(key, 100);
        }

        var full = memory.Capacity;
        for (var key = 0; key < 10_000; key++)
        {
            if (key % 100 != 0)
            {
                Remove(key);
            }
        }

        Assert.InRange(memory.Capacity, 1, full / 2);
        Assert.Equal(model.Values, records.All().ToValues());
    }

    [Fact]
    public void A_returned_record_stays_unchanged_when_its_memory_is_reclaimed()
    {
        var random = new Random(4);
        for (var key = 0; key < 2000; key++)
        {
            Put(key, 100);
        }

        var handedOut = new List<(KeyValueRecord Record, byte[] Value)>();
        foreach (var record in records.All())
        {
            handedOut.Add((record, record.Value.ToArray()));
        }

        for (var step = 0; step < 50_000; step++)
        {
            Put(random.Next(2000), 100);
        }

        Assert.All(handedOut, before => Assert.Equal(before.Value, before.Record.Value.ToArray()));
    }

    private void Put(int number, int valueBytes)
    {
        var value = new byte[valueBytes];
        new Random(unchecked((int)++revision)).NextBytes(value);
        model[number] = value;
        var record = memory.Add(new RecordView(Key(number), value, revision, revision, 1));
        Release(records.Put(record));
    }

    private void Remove(int number)
    {
        model.Remove(number);
        Release(records.Remove(Key(number)));
    }

    private void Release(KeyValueRecord record)
    {
        if (record.IsNone)
        {
            return;
        }

        memory.Release(record);
        if (memory.IsSparse)
        {
            memory.Clean(records);
        }
    }

    private static byte[] Key(int number)
    {
        var key = new byte[4];
        BinaryPrimitives.WriteInt32BigEndian(key, number);
        return key;
    }
}

file static class RecordRangeExtensions
{
    public static List<byte[]> ToValues(this RecordRange range)
    {
        var values = new List<byte[]>();
        foreach (var record in range)
        {
            values.Add(record.Value.ToArray());
        }

        return values;
    }
}
