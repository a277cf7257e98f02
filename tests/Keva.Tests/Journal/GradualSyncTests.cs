using Keva.Journal.Sqlite;
using Keva.Tests.Journal.Support;

namespace Keva.Tests.Journal;

public sealed class GradualSyncTests : IDisposable
{
    private const int Megabytes = 8;
    private readonly TemporaryDirectory directory = new();

    private string DatabasePath => directory.File("data.db");

    public void Dispose() => directory.Dispose();

    [Fact]
    public void A_large_transaction_and_its_WAL_checkpoint_are_synced_in_chunks()
    {
        using var database = Open();
        database.EnableGradualSync();
        var before = GradualSync.Chunks;

        Fill(database);
        var written = GradualSync.Chunks;
        database.CheckpointWal(truncate: true);

        Assert.InRange(written - before, Megabytes - 1, 2 * Megabytes);
        Assert.InRange(GradualSync.Chunks - written, Megabytes - 1, 2 * Megabytes);
        using var other = SqliteDatabase.OpenReadOnly(DatabasePath);
        Assert.Equal("ok", other.QueryText("PRAGMA integrity_check"));
        Assert.Equal(Megabytes, other.QueryInteger("SELECT sum(length(bytes)) / 1048576 FROM t"));
    }

    [Fact]
    public void Gradual_sync_does_not_affect_other_connections_to_the_file()
    {
        using var gradual = Open();
        gradual.EnableGradualSync();
        gradual.EnableGradualSync();
        using var other = SqliteDatabase.OpenOrCreate(DatabasePath);
        var before = GradualSync.Chunks;

        Fill(other);

        Assert.Equal(before, GradualSync.Chunks);
    }

    private SqliteDatabase Open()
    {
        var database = SqliteDatabase.OpenOrCreate(DatabasePath);
        database.Execute("PRAGMA journal_mode=WAL; PRAGMA wal_autocheckpoint=0; CREATE TABLE t(bytes BLOB)");
        return database;
    }

    private static void Fill(SqliteDatabase database) => database.Execute(
        $"WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {Megabytes}) INSERT INTO "
        + "t SELECT randomblob(1048576) FROM n");
}
