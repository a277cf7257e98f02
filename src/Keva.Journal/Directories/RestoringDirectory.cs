using System.Text;
using Keva.Journal.Storage;
using Keva.Raft;

namespace Keva.Journal.Directories;

/// <summary>
/// A working directory that is being created from a backup. Until it is complete, it contains a file that marks it as
/// unfinished, and no node starts from it. After a crash at any moment, the directory either is as it was before or
/// contains that file.
/// </summary>
internal sealed class RestoringDirectory : IDisposable
{
    private const string MarkerName = "restore-unfinished";

    private const string MarkerText =
        "'keva restore' has not finished here. Run the same command again: it starts from the beginning.\n";

    // The name prefixes of all files that a restore creates, or a node that waits for its first cluster. They include the lock files.
    private static readonly string[] OwnPrefixes =
        ["checkpoint.", "space-", "journal.db", "node.json", "bootstrap-secret", "lock", MarkerName];

    private static readonly string[] LockNames = ["lock", "lock.pid"];

    private readonly DirectoryLock held;
    private readonly bool wasCreated;
    private bool isComplete;

    private RestoringDirectory(string path, DirectoryLock held, bool wasCreated)
    {
        DirectoryPath = path;
        this.held = held;
        this.wasCreated = wasCreated;
    }

    public string DirectoryPath { get; }

    public string JournalPath => Path.Combine(DirectoryPath, "journal.db");

    public string CheckpointPath => Path.Combine(DirectoryPath, "checkpoint.db");

    internal string CheckpointPathOf(GroupId space) => Path.Combine(DirectoryPath, WorkingDirectory.CheckpointNameOf(space));

    private string IdentityPath => Path.Combine(DirectoryPath, "node.json");

    private string MarkerPath => MarkerPathIn(DirectoryPath);

    /// <summary>Creates the directory if needed, and marks it as unfinished. Deletes what an interrupted restore has left there.</summary>
    /// <exception cref="WorkingDirectoryException">The directory contains other files, is in use, or cannot be written.</exception>
    public static RestoringDirectory Begin(string path)
    {
        var fullPath = Path.GetFullPath(path);
        try
        {
            // Check whether the directory is new or empty before locking it, because locking creates files.
            var isNew = !Directory.Exists(fullPath);
            RequireFree(fullPath);
            WorkingDirectory.Create(fullPath);
            var taken = DirectoryLock.Acquire(fullPath, DirectoryLock.AdviceForNewNode);
            try
            {
                RequireFree(fullPath);
                AtomicFile.Write(MarkerPathIn(fullPath), Encoding.UTF8.GetBytes(MarkerText));
                DirectorySync.Flush(Path.GetDirectoryName(fullPath) ?? fullPath);
                var begun = new RestoringDirectory(fullPath, taken, isNew);
                begun.DeleteContent();
                return begun;
            }
            catch
            {
                taken.Dispose();
                throw;
            }
        }
        catch (Exception e) when (e is UnauthorizedAccessException or IOException and not WorkingDirectoryException)
        {
            throw new WorkingDirectoryException($"{fullPath} cannot be used as a working directory: {e.Message}", e);
        }
    }

    /// <summary>
    /// Turns the directory into a node's working directory. The checkpoint and the journal must already be durable and closed.
    /// </summary>
    /// <param name="identity">The node. It must belong to a cluster.</param>
    /// <exception cref="IOException">The directory could not be written, and the restore is not finished.</exception>
    public void Complete(NodeIdentity identity)
    {
        Invariant.Check(identity.IsFormed, "a node with data belongs to a cluster");
        AtomicFile.Write(IdentityPath, NodeIdentityFile.Encode(identity).Span);
        File.Delete(MarkerPath);
        DirectorySync.Flush(DirectoryPath);
        isComplete = true;
    }

    /// <summary>Releases the directory. If the restore is not complete, deletes everything that the restore has created.</summary>
    public void Dispose()
    {
        if (!isComplete)
        {
            TryCleanUp();
        }

        held.Dispose();
    }

    /// <exception cref="WorkingDirectoryException">The directory contains an unfinished restore.</exception>
    internal static void RequireNone(string path)
    {
        if (File.Exists(MarkerPathIn(path)))
        {
            throw new WorkingDirectoryException(
                $"{path} is incomplete: 'keva restore' was broken off before it had finished. "
                + "Run it again with the same directory; it starts from the beginning.");
        }
    }

    private static string MarkerPathIn(string path) => Path.Combine(path, MarkerName);

    private static void RequireFree(string path)
    {
        if (!Directory.Exists(path))
        {
            return;
        }

        // A node that has never been in a cluster has no data. It may have waited here for this very restore.
        var hasNoData = File.Exists(MarkerPathIn(path)) || WorkingDirectory.PeekIdentity(path) is { IsFormed: false };
        var found = Directory.EnumerateFileSystemEntries(path)
            .Select(entry => Path.GetFileName(entry))
            .Where(name => name != WorkingDirectory.BackupFolder)
            .FirstOrDefault(name => !(hasNoData ? IsOwn(name) : PrecedesMarker(name)));
        if (found is not null)
        {
            throw new WorkingDirectoryException(
                $"{path} is not empty: it contains '{found}'. "
                + "A backup can only be restored into a new or an empty directory, so that nothing is lost. Use another one.");
        }
    }

    private static bool PrecedesMarker(string name) =>
        name is MarkerName + AtomicFile.Suffix || LockNames.Contains(name, StringComparer.Ordinal);

    private static bool IsOwn(string name) => OwnPrefixes.Any(beginning => name.StartsWith(beginning, StringComparison.Ordinal));

    // The file that marks the directory as unfinished is deleted last. The lock's files are deleted when the lock is released.
    private void DeleteContent()
    {
        foreach (var file in Directory.GetFiles(DirectoryPath))
        {
            var name = Path.GetFileName(file);
            if (IsOwn(name) && name != MarkerName && !LockNames.Contains(name, StringComparer.Ordinal))
            {
                File.Delete(file);
            }
        }
    }

    private void TryCleanUp()
    {
        try
        {
            // If the last step has failed, the marker file is gone. No node starts from data without an identity, so delete that first.
            File.Delete(IdentityPath);
            DeleteContent();
            DirectorySync.Flush(DirectoryPath);
            File.Delete(MarkerPath);
            foreach (var name in LockNames)
            {
                File.Delete(Path.Combine(DirectoryPath, name));
            }

            if (wasCreated)
            {
                Directory.Delete(DirectoryPath);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The caller reports the failure that has ended the restore.
        }
    }
}
