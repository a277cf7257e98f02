using Keva.Journal.Directories;
using Keva.Raft;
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

    [Fact]
    public void A_restore_replaces_the_files_of_a_node_only_if_that_node_has_never_been_in_a_cluster()
    {
        using var waiting = new TemporaryDirectory();
        using var member = new TemporaryDirectory();
        using (var never = WorkingDirectory.Open(waiting.Path, "host1", new NodeId(1)))
        using (var once = WorkingDirectory.Open(member.Path, "host2", new NodeId(2)))
        {
            File.WriteAllText(never.JournalPath, "no entries");
            File.WriteAllText(once.JournalPath, "entries");
            once.Form(cluster: 7, firstConfiguration: default);
            Assert.Throws<WorkingDirectoryException>(() => RestoringDirectory.Begin(waiting.Path));
        }

        using var restoring = RestoringDirectory.Begin(waiting.Path);

        Assert.False(File.Exists(restoring.JournalPath));
        Assert.Throws<WorkingDirectoryException>(() => RestoringDirectory.Begin(member.Path));
        Assert.Equal("entries", File.ReadAllText(Path.Combine(member.Path, "journal.db")));
    }
}
