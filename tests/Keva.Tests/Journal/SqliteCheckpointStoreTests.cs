using Keva.Journal;
using Keva.Journal.Checkpoints;
using Keva.Journal.Sqlite;
using Keva.Raft;
using Keva.Raft.History;
using Keva.Tests.Journal.Support;

namespace Keva.Tests.Journal;

/// <summary>The checkpoint store contract, plus tests of the SQLite store's files.</summary>
public sealed class SqliteCheckpointStoreTests : CheckpointStoreContract
{
    private protected override CheckpointHarness CreateHarness(int seed = 1) => new SqliteCheckpointHarness();

    [Fact]
    public void After_long_writes_in_a_row_an_idle_store_gives_back_the_space_of_its_log()
    {
        using var harness = new SqliteCheckpointHarness();
        harness.Open();
        for (var pass = 1; pass <= 3; pass++)
        {
            Assert.Null(harness.Write(At(pass), [Put("key", new string((char)('0' + pass), 17 << 20))]));
        }

        Assert.True(SpinWait.SpinUntil(() => new FileInfo(harness.CheckpointPath + "-wal").Length == 0, TimeSpan.FromMinutes(1)));
        Assert.Equal((byte)'3', Assert.Single(harness.Load().Records).Value.Span[^1]);
    }

    [Fact]
    public void The_terms_survive_a_write_without_terms_but_not_a_snapshot()
    {
        using var harness = new SqliteCheckpointHarness();
        harness.Open();
        var terms = TermHistory.Empty.Begin(EntryId.Zero, TermHistory.FirstEntry(At(1).Applied, identity: 7));
        Assert.Null(harness.Write(At(1) with { Terms = terms }, Put("a", "1")));
        Assert.Null(harness.Write(At(2), Put("a", "2")));
        harness.Reopen();
        Assert.Equal(terms, harness.Load().Metadata!.Terms);

        using var incoming = harness.BeginReceive();
        Assert.Null(harness.Install(incoming, At(9)));

        Assert.Equal(TermHistory.Empty, harness.Load().Metadata!.Terms);
    }

    [Fact]
    public void A_flipped_byte_is_detected_or_harmless()
    {
        using var harness = new SqliteCheckpointHarness();
        harness.Open();
        Assert.Null(harness.Write(At(1), [.. Enumerable.Range(0, 3000).Select(i => Put($"key{i:D4}", new string('v', i % 60)))]));
        Assert.Null(harness.Write(At(2), [.. Enumerable.Range(50, 40).Select(i => Delete($"key{i:D4}"))]));
        var expected = harness.Load().Records.Select(record => CheckpointText(record)).ToArray();
        harness.Store.Dispose();
        var intact = File.ReadAllBytes(harness.CheckpointPath);
        var random = new Random(3);
        var refused = 0;
        for (var i = 0; i < 120; i++)
        {
            var bytes = (byte[])intact.Clone();
            var offset = random.Next(intact.Length / 4096) * 4096 + (i % 2 == 0 ? random.Next(120) : random.Next(4096));
            bytes[offset] ^= (byte)random.Next(1, 256);
            File.WriteAllBytes(harness.CheckpointPath, bytes);

            if (Load(harness) is { } records)
            {
                Assert.Equal(expected, records);
            }
            else
            {
                refused++;
            }
        }

        Assert.True(refused > 20, $"only {refused} were refused");
    }

    [Fact]
    public void A_delta_on_a_file_with_a_flipped_byte_never_yields_wrong_records()
    {
        using var harness = new SqliteCheckpointHarness();
        harness.Open();
        Assert.Null(harness.Write(At(1), [.. Enumerable.Range(0, 3000).Select(i => Put($"key{i:D4}", new string('v', i % 60)))]));
        harness.Store.Dispose();
        var intact = File.ReadAllBytes(harness.CheckpointPath);
        CheckpointChange[] delta =
        [
            .. Enumerable.Range(0, 60)
                .Select(i => i % 3 == 0 ? Delete($"key{i * 50:D4}") : Put($"key{i * 50:D4}{(i % 3 == 1 ? "" : "a")}", "new")),
        ];
        harness.Open();
        Assert.Null(harness.Write(At(2), delta));
        var expected = harness.Load().Records.Select(CheckpointText).ToArray();
        harness.Store.Dispose();

        // The first bytes of a page say where its rows are; the last ones have the small rows, such as those of the index.
        var random = new Random(5);
        var refused = 0;
        for (var i = 0; i < 200; i++)
        {
            var bytes = (byte[])intact.Clone();
            var page = random.Next(intact.Length / CheckpointBlockTable.PageSize) * CheckpointBlockTable.PageSize;
            var offset = (i % 3) switch
            {
                0 => random.Next(30),
                1 => CheckpointBlockTable.PageSize - 1 - random.Next(80),
                _ => random.Next(CheckpointBlockTable.PageSize),
            };
            bytes[page + offset] ^= (byte)random.Next(1, 256);
            File.WriteAllBytes(harness.CheckpointPath, bytes);

            if (IsWritten(harness, delta) && Load(harness) is { } records)
            {
                Assert.Equal(expected, records);
            }
            else
            {
                refused++;
            }
        }

        Assert.InRange(refused, 50, 199);
    }

    [Theory]
    [InlineData("checkpoint.db")]
    [InlineData("checkpoint.db-wal")]
    public void With_a_pending_WAL_a_flipped_byte_is_detected_or_yields_a_committed_state(string file)
    {
        using var harness = new SqliteCheckpointHarness();
        harness.Open();
        Assert.Null(harness.Write(At(1), [.. Enumerable.Range(0, 100).Select(i => Put($"key{i:D3}", new string('v', 90)))]));

        // An open snapshot keeps the log from being emptied.
        using var snapshot = harness.OpenSnapshot(1000).Snapshot!;
        var states = new Dictionary<long, string[]>();
        for (var index = 2; index <= 5; index++)
        {
            Assert.Null(
                harness.Write(At(index), Put($"key{index * 7:D3}", $"new{index}"), Delete($"key{index * 11:D3}"), Put($"more{index}", "")));
            states.Add(index, [.. harness.Load().Records.Select(CheckpointText)]);
        }

        states.Add(1, [.. harness.ReadAll(snapshot).Select(CheckpointText)]);
        harness.Crash();
        var names = new[] { "checkpoint.db", "checkpoint.db-wal" };
        var directory = Path.GetDirectoryName(harness.CheckpointPath)!;
        var intact = names.ToDictionary(name => name, name => File.ReadAllBytes(Path.Combine(directory, name)), StringComparer.Ordinal);
        var random = new Random(9);
        var found = new SortedSet<long>();
        for (var i = 0; i < 50; i++)
        {
            foreach (var name in names)
            {
                var bytes = (byte[])intact[name].Clone();
                if (string.Equals(name, file, StringComparison.Ordinal))
                {
                    bytes[random.Next(bytes.Length)] ^= (byte)random.Next(1, 256);
                }

                File.WriteAllBytes(Path.Combine(directory, name), bytes);
            }

            File.Delete(harness.CheckpointPath + "-shm");
            if (LoadWithMetadata(harness) is { } loaded)
            {
                var index = loaded.Metadata!.Applied.Index.Value;
                found.Add(index);
                Assert.Equal(states[index], loaded.Records.Select(CheckpointText));
            }
        }

        Assert.NotEmpty(found);
    }

    [Fact]
    public void Loading_detects_a_missing_block()
    {
        using var harness = new SqliteCheckpointHarness();
        harness.Open();
        var large = new string('v', CheckpointBlockTable.BlockBytes);
        Assert.Null(harness.Write(At(1), Put("a", large), Put("b", large), Put("c", large)));
        harness.Store.Dispose();
        using (var database = SqliteDatabase.OpenOrCreate(harness.CheckpointPath))
        {
            database.Execute("DELETE FROM block WHERE first_key = x'62'");
        }

        harness.Open();
        var problem = harness.Load().Problem!;

        Assert.Equal(StorageProblemKind.Corrupt, problem.Kind);
        Assert.Contains("it has 2 records and should have 3", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_damaged_block_is_not_sent_in_a_snapshot()
    {
        using var harness = new SqliteCheckpointHarness();
        harness.Open();
        Assert.Null(harness.Write(At(1), Put("a", "1")));
        harness.Store.Dispose();
        harness.Damage();
        harness.Open();
        using var snapshot = harness.OpenSnapshot(100).Snapshot!;

        var problem = harness.Read(snapshot, 0).Problem!;

        Assert.Contains("the first records do not match their checksum", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_snapshot_of_a_checkpoint_that_lacks_a_block_fails_instead_of_ending_early()
    {
        using var harness = new SqliteCheckpointHarness();
        harness.Open();
        var large = new string('v', CheckpointBlockTable.BlockBytes);
        Assert.Null(harness.Write(At(1), Put("a", large), Put("b", large)));
        harness.Store.Dispose();
        using (var database = SqliteDatabase.OpenOrCreate(harness.CheckpointPath))
        {
            database.Execute("DELETE FROM block WHERE first_key > x'61'");
        }

        harness.Open();
        using var snapshot = harness.OpenSnapshot(1000).Snapshot!;

        Assert.Contains("blocks are missing", harness.Read(snapshot, 0).Problem!.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_damaged_block_is_not_written_over()
    {
        using var harness = new SqliteCheckpointHarness();
        harness.Open();
        var large = new string('v', CheckpointBlockTable.BlockBytes);
        Assert.Null(harness.Write(At(1), Put("a", large), Put("b", large)));
        harness.Store.Dispose();
        harness.Damage();
        harness.Open();

        var problem = harness.Write(At(2), Put("b", "new"))!;

        Assert.Equal(StorageProblemKind.Corrupt, problem.Kind);
        Assert.Contains(
            $"{harness.CheckpointPath}: the records from key 62 (hexadecimal) on do not match their checksum",
            problem.Message,
            StringComparison.Ordinal);
        Assert.Equal(problem, harness.Write(At(2), Put("a", "new")));
        harness.Store.Dispose();
        harness.Open();
        Assert.Equal(StorageProblemKind.Corrupt, harness.Load().Problem!.Kind);
    }

    [Fact]
    public void Opening_the_store_deletes_an_unfinished_incoming_checkpoint()
    {
        using var harness = new SqliteCheckpointHarness();
        harness.Open();
        Assert.Null(harness.Add(harness.BeginReceive(), Record("a", "1")));
        harness.Crash();
        Assert.True(File.Exists(harness.IncomingPath));

        harness.Open();

        Assert.False(File.Exists(harness.IncomingPath));
    }

    [Fact]
    public void Incoming_records_fail_on_a_full_disk_and_can_be_retried()
    {
        using var harness = new SqliteCheckpointHarness();
        harness.Open();
        Assert.Null(harness.Write(At(1), Put("old", "1")));
        var incoming = (SqliteIncomingCheckpoint)harness.BeginReceive();
        Assert.Null(harness.Add(incoming, Record("a", "1")));
        harness.Await<bool>(done => harness.Sqlite.Post(() =>
        {
            SqliteCheckpointHarness.LimitPages(incoming.ReceivingFile, 1);
            done(true);
        }));

        Assert.Equal(StorageProblemKind.DiskFull, harness.Add(incoming, Record("b", new string('v', 100_000)))!.Kind);

        harness.Await<bool>(done => harness.Sqlite.Post(() =>
        {
            SqliteCheckpointHarness.LimitPages(incoming.ReceivingFile, 1_000_000);
            done(true);
        }));
        Assert.Null(harness.Add(incoming, Record("b", new string('v', 100_000))));
        Assert.Null(harness.Install(incoming, At(9)));
        Assert.Equal(2, harness.Load().Records.Count);
    }

    [Fact]
    public void The_write_ahead_log_is_emptied_after_each_delta()
    {
        using var harness = new SqliteCheckpointHarness();
        harness.Open();
        Assert.Null(harness.Write(At(1), [.. Enumerable.Range(0, 300).Select(i => Put($"key{i:D3}", new string('v', 1000)))]));
        harness.Load();

        Assert.Equal(0, new FileInfo(harness.CheckpointPath + "-wal").Length);
    }

    [Fact]
    public void Loading_large_values_uses_chunks_of_bounded_size()
    {
        using var harness = new SqliteCheckpointHarness();
        harness.Open();
        var value = new string('v', 300_000);
        Assert.Null(harness.Write(At(1), [.. Enumerable.Range(0, 40).Select(i => Put($"key{i:D3}", value))]));

        var loaded = harness.Load();

        Assert.Equal(40, loaded.Records.Count);
        Assert.InRange(loaded.LargestChunk, value.Length, (1024 * 1024) + value.Length + 100);
    }

    [Fact]
    public void A_newer_format_is_refused_with_an_explanation()
    {
        using var harness = new SqliteCheckpointHarness();
        harness.Open();
        harness.Store.Dispose();
        using (var database = SqliteDatabase.OpenOrCreate(harness.CheckpointPath))
        {
            database.Execute("PRAGMA user_version=9");
        }

        var refusal = Assert.Throws<StorageException>(harness.Open);

        Assert.Equal(StorageProblemKind.UnsupportedFormat, refusal.Problem.Kind);
        Assert.Contains("has format 9", refusal.Message, StringComparison.Ordinal);
    }

    private static string CheckpointText(CheckpointRecord record) =>
        $"{Convert.ToHexString(record.Key.Span)} {Convert.ToHexString(record.Value.Span)} {record.CreateRevision} "
        + $"{record.ModRevision} {record.Version}";

    private static bool IsWritten(SqliteCheckpointHarness harness, CheckpointChange[] delta)
    {
        try
        {
            harness.Open();
        }
        catch (StorageException)
        {
            return false;
        }

        using var store = harness.Store;
        return harness.Write(At(2), delta) is null;
    }

    private static string[]? Load(SqliteCheckpointHarness harness) =>
        LoadWithMetadata(harness) is { } loaded ? [.. loaded.Records.Select(CheckpointText)] : null;

    private static LoadedCheckpoint? LoadWithMetadata(SqliteCheckpointHarness harness)
    {
        try
        {
            harness.Open();
        }
        catch (StorageException)
        {
            return null;
        }

        using var store = harness.Store;
        var loaded = harness.Load();
        return loaded.Problem is null ? loaded : null;
    }
}
