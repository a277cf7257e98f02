using System.Globalization;
using System.Text;
using Keva.Journal;
using Keva.Journal.Checkpoints;
using Keva.Journal.Sqlite;
using Keva.Raft.Membership;
using Keva.Tests.Journal.Support;

namespace Keva.Tests.Journal;

/// <summary>A checkpoint file of format 1, as earlier versions wrote it.</summary>
public sealed class CheckpointMigrationTests : IDisposable
{
    private const int Records = 5000;

    private static readonly CheckpointMetadata Metadata = new(Samples.Id(70, 3), 9000, new UInt128(5, 6), Samples.ConfigurationOf(2));

    private readonly SqliteCheckpointHarness harness = new();

    public void Dispose() => harness.Dispose();

    private static CheckpointRecord RecordOf(int i) =>
        new(Encoding.UTF8.GetBytes($"key{i:D5}"), Encoding.UTF8.GetBytes(new string('v', i % 50)), i, i + 1, i + 2);

    /// <summary>Writes the file and leaves it open, with all of it in its write-ahead log.</summary>
    private SqliteDatabase WriteFormat1()
    {
        var database = SqliteDatabase.OpenOrCreate(harness.CheckpointPath);
        database.Execute(
            """
            PRAGMA page_size=4096;
            PRAGMA journal_mode=WAL;
            PRAGMA wal_autocheckpoint=0;
            PRAGMA application_id=1266041649;
            PRAGMA user_version=1;
            BEGIN;
            CREATE TABLE record (
                key BLOB NOT NULL PRIMARY KEY,
                value BLOB NOT NULL,
                create_revision INTEGER NOT NULL,
                mod_revision INTEGER NOT NULL,
                version INTEGER NOT NULL,
                crc INTEGER NOT NULL) WITHOUT ROWID;
            CREATE TABLE checkpoint (
                id INTEGER PRIMARY KEY CHECK (id = 1),
                applied_index INTEGER NOT NULL,
                applied_term INTEGER NOT NULL,
                revision INTEGER NOT NULL,
                state_hash BLOB NOT NULL,
                configuration BLOB NOT NULL,
                record_count INTEGER NOT NULL,
                record_checksum INTEGER NOT NULL,
                crc INTEGER NOT NULL)
            """);
        var totals = default(CheckpointTotals);
        for (var i = 0; i < Records; i++)
        {
            var record = RecordOf(i);
            var checksum = CheckpointMigration.ChecksumOf(record);
            totals.Add(recordCount: 1, checksum);
            database.Execute(string.Create(
                CultureInfo.InvariantCulture,
                $"INSERT INTO record VALUES (x'{Hex(record.Key)}', x'{Hex(record.Value)}', {record.CreateRevision}, "
                + $"{record.ModRevision}, {record.Version}, {checksum})"));
        }

        var configuration = Hex(ClusterConfigurationCodec.Encode(Metadata.Configuration));
        database.Execute(string.Create(
            CultureInfo.InvariantCulture,
            $"""
             INSERT INTO checkpoint VALUES (1, 70, 3, 9000, x'06000000000000000500000000000000', x'{configuration}', {totals.Count},
                 {totals.ChecksumSum}, {CheckpointChecksum.Compute(Metadata, totals)});
             COMMIT
             """));
        return database;
    }

    private static string Hex(ReadOnlyMemory<byte> bytes) => Convert.ToHexString(bytes.Span);

    private void AssertAllIsThere()
    {
        var loaded = harness.Load();
        Assert.Null(loaded.Problem);
        Assert.Equal(Metadata, loaded.Metadata);
        Assert.Equal(
            Enumerable.Range(0, Records).Select(i => CheckpointSamples.Describe(RecordOf(i))),
            loaded.Records.Select(CheckpointSamples.Describe));
    }

    [Fact]
    public void A_format_1_checkpoint_is_converted_on_opening_and_accepts_writes()
    {
        WriteFormat1().Dispose();
        harness.Open();
        AssertAllIsThere();
        Assert.False(File.Exists(harness.IncomingPath));
        Assert.Null(harness.Write(Metadata, new CheckpointChange(RecordOf(3).Key, Record: null)));
        harness.Reopen();

        Assert.Equal(Records - 1, harness.Load().Records.Count);
        Assert.Equal(
            2,
            harness.Await<long>(complete =>
                harness.Sqlite.Post(() => complete(harness.Sqlite.CurrentFile.Database.QueryInteger("PRAGMA user_version")))));
    }

    [Fact]
    public void A_conversion_includes_the_WAL_left_by_a_crash_and_survives_another_crash()
    {
        using (var writer = WriteFormat1())
        {
            writer.LeaveFilesOnClose();
        }

        Assert.NotEqual(0, new FileInfo(harness.CheckpointPath + "-wal").Length);

        // Add the leftover file of an interrupted conversion.
        File.WriteAllText(harness.IncomingPath, "the beginning of a file");

        harness.Open();

        AssertAllIsThere();
        harness.Crash();
        harness.Open();
        AssertAllIsThere();
    }

    [Fact]
    public void An_empty_format_1_checkpoint_converts_to_an_empty_checkpoint()
    {
        using (var database = WriteFormat1())
        {
            database.Execute("DELETE FROM record; DELETE FROM checkpoint");
        }

        harness.Open();

        Assert.Null(harness.Load().Problem);
        Assert.Null(harness.Load().Metadata);
    }

    [Theory]
    [InlineData(
        "UPDATE record SET version = version + 1 WHERE key = x'6B65793030303037'", "record 7 (counted from 0) does not match its checksum")]
    [InlineData("DELETE FROM record WHERE key = x'6B65793030303037'", "it has 4999 records and should have 5000")]
    [InlineData("UPDATE checkpoint SET revision = 1", "the checksum of its description does not match")]
    public void A_damaged_format_1_checkpoint_is_refused_and_not_converted(string damage, string complaint)
    {
        using (var database = WriteFormat1())
        {
            database.Execute(damage);
        }

        for (var attempt = 0; attempt < 2; attempt++)
        {
            var refusal = Assert.Throws<StorageException>(harness.Open);

            Assert.Equal(StorageProblemKind.Corrupt, refusal.Problem.Kind);
            Assert.Contains($"{harness.CheckpointPath}: {complaint}", refusal.Message, StringComparison.Ordinal);
            Assert.False(File.Exists(harness.IncomingPath));
        }
    }
}
