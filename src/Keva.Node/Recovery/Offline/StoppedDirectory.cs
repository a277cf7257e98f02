using Keva.Journal;
using Keva.Journal.Checkpoints;
using Keva.Journal.Directories;
using Keva.Node.Contracts;
using Keva.Raft;
using Keva.Raft.Driver;

namespace Keva.Node.Recovery.Offline;

/// <summary>A real working directory.</summary>
/// <param name="held">The locked directory. This object disposes of it.</param>
/// <param name="openJournal">Opens the journal, given the path of its file.</param>
internal sealed class StoppedDirectory(WorkingDirectory held, Func<string, IJournalEvents, IJournal> openJournal) : IStoppedDirectory
{
    private readonly List<StoppedJournal> journals = [];

    public string Path => held.DirectoryPath;

    public NodeIdentity Identity => held.Identity;

    public DateTimeOffset? LastWrite => held.LastWrite;

    /// <exception cref="IOException">The directory is in use, incomplete, or no working directory.</exception>
    public static StoppedDirectory Open(string path) => new(WorkingDirectory.OpenExisting(path), StoppedJournal.Open);

    public StoppedJournal OpenJournal()
    {
        var journal = new StoppedJournal(held.JournalPath, openJournal);
        journals.Add(journal);
        return journal;
    }

    public ICheckpointStore OpenCheckpoints(GroupId group) => SqliteCheckpointStore.Open(CheckpointPathOf(group));

    public string ReadQuarantine() =>
        System.IO.Path.Combine(Path, HistoryFiles.QuarantineName) is var file && File.Exists(file) ? File.ReadAllText(file) : "";

    public bool HasCheckpoint(GroupId group) => File.Exists(CheckpointPathOf(group));

    public void KeepOldFiles(RecoveredLog log) => new UpgradeCopy(held).KeepBeforeRecovery(log);

    public void FoundNewCluster(ulong cluster, ReadOnlyMemory<byte> firstConfiguration) => held.FoundAnew(cluster, firstConfiguration);

    public void JoinNewCluster(ulong cluster) => held.SwitchCluster(cluster);

    public void SetAdmitted(bool isAdmitted) => held.SetAdmitted(isAdmitted);

    public void Dispose()
    {
        // A repair shows the time of the last write, and compares it with older backups. So a mere reader must not advance that time.
        if (journals.Count > 0 && !journals.Exists(journal => journal.IsChanged))
        {
            held.RestoreLastWrite();
        }

        journals.Clear();
        held.Dispose();
    }

    private string CheckpointPathOf(GroupId group) => group == GroupId.Zero ? held.CheckpointPath : held.CheckpointPathOf(group);
}
