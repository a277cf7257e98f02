namespace Keva.Journal.Sqlite;

/// <summary>The kind and version of one of Keva's SQLite files. SQLite stores both in the file's header.</summary>
/// <param name="Name">The name of this kind of file, for use in error messages.</param>
/// <param name="ApplicationId">The number that marks a file as this kind.</param>
/// <param name="Version">The version that this release reads and writes.</param>
/// <param name="Schema">The statements that create the tables.</param>
internal sealed record SqliteFormat(string Name, int ApplicationId, int Version, string Schema)
{
    /// <summary>Creates the tables if the file is empty. Otherwise checks that the file has this kind and version.</summary>
    public void CreateOrVerify(SqliteDatabase database, string path)
    {
        if (database.QueryInteger("PRAGMA schema_version") == 0 && database.QueryInteger("SELECT count(*) FROM sqlite_schema") == 0)
        {
            database.Execute(
                $"BEGIN IMMEDIATE; PRAGMA application_id={ApplicationId}; PRAGMA user_version={Version}; {Schema}; COMMIT");
            return;
        }

        if (database.QueryInteger("PRAGMA application_id") != ApplicationId)
        {
            throw new StorageException(new StorageProblem(
                StorageProblemKind.Corrupt,
                $"{path} is not a Keva {Name}"));
        }

        var version = database.QueryInteger("PRAGMA user_version");
        if (version > Version)
        {
            throw new StorageException(new StorageProblem(
                StorageProblemKind.UnsupportedFormat,
                $"{path} has format {version}, and this program knows formats up to {Version}. "
                + "Use the version of Keva that wrote it, or a newer one"));
        }

        if (version != Version)
        {
            throw new StorageException(new StorageProblem(
                StorageProblemKind.Corrupt,
                $"{path} has format {version}, which is older than the first release of Keva"));
        }
    }
}
