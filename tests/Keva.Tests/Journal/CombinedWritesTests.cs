using Keva.Journal.Sqlite;
using Keva.Tests.Journal.Support;

namespace Keva.Tests.Journal;

public sealed class CombinedWritesTests : IDisposable
{
    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    // With a tiny cache, SQLite writes pages before the commit, reads them back, overwrites them, and then corrects the frames' headers.
    [Theory]
    [InlineData(5)]
    [InlineData(1000)]
    public void After_each_commit_a_copy_of_the_files_has_every_row(int cachedPages)
    {
        using var database = Open(cachedPages);
        var random = new Random(1);
        for (var round = 0; round < 24; round++)
        {
            database.Execute("BEGIN; INSERT INTO t VALUES (randomblob(50000)); ROLLBACK; BEGIN");
            for (var step = random.Next(4); step >= 0; step--)
            {
                database.Execute($"INSERT INTO t VALUES (randomblob({1 << random.Next(19)}))");
                database.Execute("DELETE FROM t WHERE rowid < last_insert_rowid() - 2");
            }

            database.Execute("COMMIT");
            Assert.False(database.HoldsLogBytes());
            Assert.True(round % 5 != 0 || database.CheckpointWal(truncate: round % 2 == 0));

            File.Copy(directory.File("data.db"), directory.File($"{round}.db"));
            File.Copy(directory.File("data.db-wal"), directory.File($"{round}.db-wal"));
            using var copy = SqliteDatabase.OpenReadOnly(directory.File($"{round}.db"));
            const string Content = "SELECT group_concat(hex(bytes)) FROM t";
            Assert.Equal(database.QueryText(Content), copy.QueryText(Content));
            Assert.Equal("ok", copy.QueryText("PRAGMA integrity_check"));
        }
    }

    [Fact]
    public void Pages_that_leave_the_cache_are_held_back_until_the_commit()
    {
        using var database = Open(cachedPages: 5);

        database.Execute("BEGIN; INSERT INTO t VALUES (randomblob(100000))");
        Assert.True(database.HoldsLogBytes());
        database.Execute("COMMIT");
        Assert.False(database.HoldsLogBytes());
    }

    private SqliteDatabase Open(int cachedPages)
    {
        var database = SqliteDatabase.OpenOrCreate(directory.File("data.db"));
        database.Execute("PRAGMA locking_mode=EXCLUSIVE; PRAGMA journal_mode=WAL; PRAGMA synchronous=NORMAL; PRAGMA wal_autocheckpoint=0");
        database.Execute($"PRAGMA cache_size={cachedPages}; CREATE TABLE t(bytes BLOB)");
        database.CombineWrites();
        return database;
    }
}
