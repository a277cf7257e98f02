using System.Runtime.Versioning;
using Keva.Journal.Sqlite;
using Keva.Journal.Storage;
using Keva.Tests.Journal.Support;
using Keva.Tests.LoadGenerator;

namespace Keva.Tests.Journal;

[SupportedOSPlatform("linux")]
public sealed class PrivateFileTests : IDisposable
{
    private const UnixFileMode ForOwner = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [FactOnLinux]
    public void All_files_of_a_database_are_private()
    {
        var path = directory.File("data.db");
        using var database = SqliteDatabase.OpenOrCreate(path);

        database.Execute("PRAGMA journal_mode=WAL; CREATE TABLE t(a)");

        Assert.All([path, path + "-wal", path + "-shm"], file => Assert.Equal(ForOwner, File.GetUnixFileMode(file)));
    }

    [FactOnLinux]
    public void The_target_of_a_link_is_not_restricted()
    {
        var target = directory.File("target");
        File.WriteAllText(target, "");
        File.SetUnixFileMode(target, ForOwner | UnixFileMode.OtherRead);
        File.CreateSymbolicLink(directory.File("link"), target);

        PrivateFile.Restrict(new FileInfo(directory.File("link")));

        Assert.Equal(ForOwner | UnixFileMode.OtherRead, File.GetUnixFileMode(target));
    }

    /// <summary>Only root can give the file away. For other users, the owner is the same anyway.</summary>
    [FactOnLinux]
    public void A_replaced_file_is_private_and_keeps_its_owner()
    {
        var path = directory.File("node.json");
        File.WriteAllText(path, "old");
        Assert.Equal(Environment.IsPrivilegedProcess, UnixFile.TryChangeOwner(path, owner: 1654, group: 1654));
        var before = UnixFile.Find(path)!;

        AtomicFile.Write(path, "new"u8);

        Assert.Equal(before with { Mode = ForOwner }, UnixFile.Find(path));
    }
}
