using Keva.Journal;
using Keva.Journal.Directories;

namespace Keva.Node.Journaling.Sql;

/// <summary>Translates a database exception into a <see cref="StorageProblem"/>.</summary>
internal static class DatabaseProblem
{
    // SQLite's result codes (https://sqlite.org/rescode.html).
    private const int ReadOnly = 8;
    private const int IoError = 10;
    private const int Corrupt = 11;
    private const int Full = 13;
    private const int NotADatabase = 26;

    /// <param name="journal">The journal's name in error messages.</param>
    /// <param name="cause">The exception from the journal's plugin.</param>
    public static StorageProblem FromException(string journal, Exception cause)
    {
        var kind = SqliteCodeOf(cause) switch
        {
            Full => StorageProblemKind.DiskFull,
            ReadOnly => StorageProblemKind.ReadOnly,
            IoError => StorageProblemKind.InputOutput,
            Corrupt or NotADatabase => StorageProblemKind.Corrupt,
            _ => StorageProblemKind.Unavailable,
        };
        var advice = kind switch
        {
            StorageProblemKind.InputOutput => "the disk failed. Check the disk and the system log before you restart the node",
            StorageProblemKind.Corrupt => $"it is damaged. Check the disk. Then {NodeReplacement.Advice}",
            _ => "it takes no writes. The node continues by itself when the problem is solved",
        };
        return new StorageProblem(kind, $"{journal}: {advice}. {cause.GetBaseException().Message}");
    }

    // Uses reflection, because Keva.Node does not reference the package that defines SqliteException. Only some applications have that
    // package.
    private static int? SqliteCodeOf(Exception? cause)
    {
        for (; cause is not null; cause = cause.InnerException)
        {
            if (cause.GetType() is { Name: "SqliteException" } type && type.GetProperty("SqliteErrorCode")?.GetValue(cause) is int code)
            {
                return code;
            }
        }

        return null;
    }
}
