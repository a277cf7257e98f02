using Keva.Journal;
using Keva.Journal.Checkpoints;
using Keva.Journal.Sqlite;
using Keva.Tests.Journal.Support;
using static Keva.Tests.Journal.Support.CheckpointSamples;

namespace Keva.Tests.Journal;

/// <summary>Deltas in a table of small blocks, so that a few records fill many blocks.</summary>
public sealed class CheckpointBlockTableTests : IDisposable
{
    private const int BlockBytes = 300;
    private readonly TemporaryDirectory directory = new();
    private readonly string path;
    private SqliteDatabase database;
    private CheckpointBlockTable table;
    private CheckpointTotals totals;

    public CheckpointBlockTableTests()
    {
        path = directory.File("blocks.db");
        database = SqliteDatabase.OpenOrCreate(path);
        database.Execute(CheckpointBlockTable.Schema);
        table = new CheckpointBlockTable(database, path, BlockBytes);
    }

    public void Dispose()
    {
        table.Dispose();
        database.Dispose();
        directory.Dispose();
    }

    private void Apply(params CheckpointChange[] changes) => table.Apply(new OrderedChanges(changes), ref totals);

    private List<CheckpointRecord> ReadFrom(byte[] key)
    {
        using var reader = new CheckpointReader(database, path);
        var records = new List<CheckpointRecord>();
        for (var more = reader.Seek(key); more; more = reader.Next())
        {
            records.Add(reader.Record());
        }

        Assert.True(key.Length > 0 || reader.Totals == totals, $"read {reader.Totals} and wrote {totals}");
        return records;
    }

    private long BlockCount() => database.QueryInteger("SELECT count(*) FROM block");

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    public void Any_sequence_of_deltas_matches_a_dictionary_model(int seed)
    {
        var random = new Random(seed);
        var model = new SortedDictionary<string, string>(StringComparer.Ordinal); // hexadecimal digits have the order of the bytes
        for (var pass = 1; pass <= 120; pass++)
        {
            // The table grows, shrinks and changes in turn. A pass touches either a few keys or many.
            var deleting = (pass / 20 % 3) switch { 0 => 10, 1 => 85, _ => 50 };
            var changes = new CheckpointChange[random.Next(3) == 0 ? random.Next(150) : random.Next(6)];
            for (var i = 0; i < changes.Length; i++)
            {
                var key = RandomKey(random);
                changes[i] = random.Next(100) < deleting
                    ? new CheckpointChange(key, Record: null)
                    : Put(key, RandomValue(random), pass * 1000 + i);
                if (changes[i].Record is { } record)
                {
                    model[Convert.ToHexString(key)] = Describe(record);
                }
                else
                {
                    model.Remove(Convert.ToHexString(key));
                }
            }

            Apply(changes);

            if (pass % 10 == 0)
            {
                Reopen();
            }

            Assert.Equal(model.Values, ReadFrom([]).Select(Describe));
            Assert.Equal(model.Count, totals.Count);
            var from = RandomKey(random);
            Assert.Equal(
                model.Where(pair => string.CompareOrdinal(pair.Key, Convert.ToHexString(from)) >= 0).Select(pair => pair.Value),
                ReadFrom(from).Select(Describe));
        }
    }

    [Fact]
    public void Records_that_are_added_in_order_fill_their_blocks()
    {
        for (var i = 0; i < 200; i++)
        {
            Apply(Put($"key{i:D4}", new string('v', 30)));
        }

        var bytes = database.QueryInteger("SELECT sum(length(records)) FROM block");
        Assert.InRange(BlockCount(), bytes / BlockBytes, bytes * 5 / 4 / BlockBytes);
    }

    [Fact]
    public void Blocks_that_become_small_are_joined()
    {
        Apply([.. Enumerable.Range(0, 1000).Select(i => Put($"key{i:D4}", new string('v', 30)))]);
        var before = BlockCount();

        Apply([.. Enumerable.Range(0, 1000).Where(i => i % 20 != 0).Select(i => Delete($"key{i:D4}"))]);

        Assert.Equal(50, ReadFrom([]).Count);
        Assert.InRange(BlockCount(), 1, before / 5);
    }

    [Fact]
    public void Updating_a_small_block_does_not_read_its_large_neighbour()
    {
        Apply(Put("a", "1"), Put("b", new string('v', 5000)));
        Assert.Equal(2, BlockCount());
        database.Execute("UPDATE block SET records = zeroblob(5000) WHERE first_key = x'62'");

        Apply(Put("a", "2")); // would find the damage if it read the neighbour

        Assert.Equal(2, BlockCount());
    }

    [Fact]
    public void Deleting_all_records_leaves_no_block_and_the_table_stays_usable()
    {
        var all = Enumerable.Range(0, 100).Select(i => $"key{i:D4}").ToArray();
        Apply([.. all.Select(key => Put(key, "value"))]);
        Apply([.. all.Select(Delete)]);
        Assert.Equal(0, BlockCount());
        Assert.Equal(default, totals);

        Apply(Put("", "the empty key"), Put("a", ""));

        Assert.Equal(2, ReadFrom([]).Count);
    }

    [Fact]
    public void Reading_or_updating_a_malformed_block_reports_corruption()
    {
        Apply(Put("a", "1"));
        var checksum = CheckpointBlock.Checksum([], new byte[4]);
        database.Execute(
            string.Create(System.Globalization.CultureInfo.InvariantCulture, $"UPDATE block SET records = zeroblob(4), crc = {checksum}"));

        var refusal = Assert.Throws<StorageException>(() => Apply(Put("b", "1")));

        Assert.Equal(StorageProblemKind.Corrupt, refusal.Problem.Kind);
        Assert.Contains($"{path}: the first records are malformed", refusal.Message, StringComparison.Ordinal);
        Assert.Throws<StorageException>(() => ReadFrom([]));
    }

    // Otherwise SQLite reports that the file is in use. A full disk can also stop a pass here: SQLite may have to write pages before it can
    // read further.
    [Fact]
    public void A_failed_delta_does_not_block_a_WAL_checkpoint()
    {
        Apply(Put("a", "1"));
        database.Execute("UPDATE block SET records = zeroblob(4)");
        database.Execute("BEGIN IMMEDIATE");
        Assert.Throws<StorageException>(() => Apply(Put("b", "1")));
        database.RollBack();

        Assert.Null(Record.Exception(() => database.CheckpointWal(truncate: true)));
    }

    /// <summary>Uses few distinct bytes, so that many keys repeat and many are prefixes of other keys.</summary>
    private static byte[] RandomKey(Random random)
    {
        var key = new byte[random.Next(5)];
        for (var i = 0; i < key.Length; i++)
        {
            key[i] = (byte)(random.Next(4) * 85);
        }

        return key;
    }

    private static byte[] RandomValue(Random random) =>
        new byte[random.Next(20) switch { 0 => random.Next(2000), < 4 => 0, _ => random.Next(60) }];

    private void Reopen()
    {
        table.Dispose();
        database.Dispose();
        database = SqliteDatabase.OpenOrCreate(path);
        table = new CheckpointBlockTable(database, path, BlockBytes);
    }
}
