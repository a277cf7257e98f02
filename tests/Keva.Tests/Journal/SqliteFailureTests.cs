using Keva.Journal;
using Keva.Journal.Sqlite;

namespace Keva.Tests.Journal;

public sealed class SqliteFailureTests
{
    private const int NoMemory = 12;
    private const int TooManyFiles = 24;
    private const int InputOutputError = 5;

    [Theory]
    [InlineData(SQLitePCL.raw.SQLITE_NOMEM, 0, StorageProblemKind.OutOfResources)]
    [InlineData(SQLitePCL.raw.SQLITE_IOERR_NOMEM, 0, StorageProblemKind.OutOfResources)]
    [InlineData(SQLitePCL.raw.SQLITE_IOERR_READ, NoMemory, StorageProblemKind.OutOfResources)]
    [InlineData(SQLitePCL.raw.SQLITE_IOERR_WRITE, NoMemory, StorageProblemKind.OutOfResources)]
    [InlineData(SQLitePCL.raw.SQLITE_CANTOPEN, TooManyFiles, StorageProblemKind.OutOfResources)]
    [InlineData(SQLitePCL.raw.SQLITE_IOERR_READ, InputOutputError, StorageProblemKind.InputOutput)]
    [InlineData(SQLitePCL.raw.SQLITE_IOERR_FSYNC, NoMemory, StorageProblemKind.InputOutput)]
    internal void Exhausted_process_resources_are_not_reported_as_a_disk_failure(int code, int systemError, StorageProblemKind kind)
    {
        if (!OperatingSystem.IsLinux() && systemError != 0)
        {
            // On other systems the error numbers have other meanings, and are ignored.
            return;
        }

        var problem = SqliteFailure.Translate("journal.db", code, systemError, "text", "a test").Problem;

        Assert.Equal(kind, problem.Kind);
        Assert.Equal(kind == StorageProblemKind.InputOutput, problem.Message.Contains("the disk failed", StringComparison.Ordinal));
    }
}
