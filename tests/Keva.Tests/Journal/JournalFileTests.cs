using Keva.Journal.Sqlite;
using Keva.Tests.Journal.Support;

namespace Keva.Tests.Journal;

public sealed class JournalFileTests
{
    private static readonly DateTime LongAgo = new(2000, 1, 1, 0, 0, 0, DateTimeKind.Utc);

    // The process may have died before its data reached the disk, yet the node acknowledges all replayed entries. A test cannot cut the
    // power, so this test checks the modification time: merely opening and reading a journal does not change its write-ahead log.
    [Fact]
    public void Opening_a_journal_rewrites_the_WAL_left_by_a_crash()
    {
        using var directory = new TemporaryDirectory();
        var log = directory.File("journal.db-wal");
        using (var journal = JournalFile.Open(directory.File("journal.db"), SqliteJournalHarness.Options))
        {
            journal.Database.Execute("CREATE TABLE left_behind (a)");
            journal.Abandon();
        }

        var left = File.ReadAllBytes(log);
        File.SetLastWriteTimeUtc(log, LongAgo);

        using var again = JournalFile.Open(directory.File("journal.db"), SqliteJournalHarness.Options);

        Assert.Equal(left, File.ReadAllBytes(log));
        Assert.NotEqual(LongAgo, File.GetLastWriteTimeUtc(log));
    }

    // Earlier versions can lose data when the WAL restarts.
    [Fact]
    public void The_SQLite_version_is_at_least_3_51_3()
    {
        using var directory = new TemporaryDirectory();
        using var journal = JournalFile.Open(directory.File("journal.db"), SqliteJournalHarness.Options);

        Assert.True(Version.Parse(journal.Database.QueryText("SELECT sqlite_version()")) >= new Version(3, 51, 3));
    }
}
