using Keva.Journal.Directories;
using Keva.Tests.Journal.Support;

namespace Keva.Tests.Journal;

public sealed class RestoringDirectoryTests
{
    [Fact]
    public void A_restore_may_use_a_directory_that_has_only_its_backups_left_and_never_deletes_them()
    {
        using var directory = new TemporaryDirectory();
        var backup = Path.Combine(directory.Path, WorkingDirectory.BackupFolder, "only.backup");
        Directory.CreateDirectory(Path.GetDirectoryName(backup)!);
        File.WriteAllText(backup, "keys");

        RestoringDirectory.Begin(directory.Path).Dispose();

        Assert.Equal([backup], Directory.GetFiles(directory.Path, "*", SearchOption.AllDirectories));
    }
}
