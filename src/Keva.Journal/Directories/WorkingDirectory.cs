using System.Globalization;
using Keva.Journal.Storage;
using Keva.Raft;

namespace Keva.Journal.Directories;

/// <summary>
/// The directory that contains everything a node must not lose. Only one process at a time can use it, and it belongs
/// to one node and one cluster. If anything is missing or wrong, Keva refuses the directory and explains why. A node must never start with
/// only part of its data, because it could forget a vote and then vote twice in one term.
/// </summary>
internal sealed class WorkingDirectory : IDisposable
{
    /// <summary>The pattern that matches the main file of each space's checkpoint.</summary>
    internal const string SpaceCheckpoints = "space-*.db";

    /// <summary>
    /// The files that a release has created with the default mode. The directory may contain other people's files, too, so they are named.
    /// </summary>
    private static readonly string[] FormerlyPublicFiles =
    [
        "journal.db*", "journal-sql.db*", "checkpoint*.db*", SpaceCheckpoints + "*",
        "node.json*", "lock", "lock.pid", "committed", "recovery-scratch",
    ];

    /// <summary>The folder for the node's own backups. It is no part of the node's data, and may be all that is left.</summary>
    internal const string BackupFolder = "backups";

    private readonly DirectoryLock held;

    private WorkingDirectory(string path, DirectoryLock held)
    {
        DirectoryPath = path;
        this.held = held;
        Identity = null!;
        LastWrite = JournalFiles.Max(file => (DateTimeOffset?)file.LastWriteTimeUtc);
    }

    /// <summary>When the journal was last written before this object opened the directory; null if there is no journal.</summary>
    internal DateTimeOffset? LastWrite { get; }

    public string DirectoryPath { get; }

    /// <summary>The journal's main file. If the journal is a SQL database, the data may be on another machine instead.</summary>
    public string JournalPath => Path.Combine(DirectoryPath, Identity.Journal == JournalKind.Sql ? "journal-sql.db" : "journal.db");

    /// <summary>
    /// If the journal is a SQL database, this file records the number of the last journal event that was acknowledged for each Raft group
    /// (see <see cref="Storage.TailFile"/>). All other files of such a journal are managed by the database.
    /// </summary>
    public string JournalTailPath => JournalPath + "-tail";

    /// <summary>The checkpoint's main file.</summary>
    public string CheckpointPath => Path.Combine(DirectoryPath, "checkpoint.db");

    /// <summary>The checkpoint file of a key space that has its own Raft group. The file name contains the group's number.</summary>
    public string CheckpointPathOf(GroupId space) => Path.Combine(DirectoryPath, CheckpointNameOf(space));

    internal static string CheckpointNameOf(GroupId space) => string.Create(CultureInfo.InvariantCulture, $"space-{space}.db");

    /// <summary>
    /// Deletes the checkpoint files of a space. Close the checkpoint first. If a file cannot be deleted, it stays and does no harm.
    /// </summary>
    public void DeleteCheckpointOf(GroupId space)
    {
        try
        {
            var path = CheckpointPathOf(space);
            Array.ForEach(Directory.GetFiles(DirectoryPath, Path.GetFileName(path) + "*"), File.Delete);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // The space's Raft group is never started again, so nobody reads the file.
        }
    }

    /// <summary>The node that owns the directory. <see cref="Form"/> and <see cref="FoundAnew"/> change it.</summary>
    public NodeIdentity Identity { get; private set; }

    /// <summary>Whether <see cref="Open"/> has just created the node's identity, because the directory was new or empty.</summary>
    public bool IsNew { get; private init; }

    // The file that must exist once the node belongs to a cluster.
    private string EssentialJournalPath => Identity.Journal == JournalKind.Sql ? JournalTailPath : JournalPath;

    private string IdentityPath => IdentityPathIn(DirectoryPath);

    private FileInfo[] JournalFiles => new DirectoryInfo(DirectoryPath).GetFiles("journal*");

    /// <summary>Creates the directory if needed, locks it, and reads or creates the node's identity.</summary>
    /// <param name="name">The name of the node that is starting. The directory must belong to it.</param>
    /// <param name="newId">The node's id if the directory is new.</param>
    /// <param name="cluster">
    /// The id of the cluster that the operator expects; null for any. The node must belong to this cluster, or to no cluster yet.
    /// </param>
    /// <param name="journal">The journal that is configured. It must be the one that has stored the node's log so far.</param>
    /// <exception cref="WorkingDirectoryException">
    /// The directory is in use, belongs to another node, is incomplete, or cannot be used.
    /// </exception>
    public static WorkingDirectory Open(
        string path, string name, NodeId newId, ulong? cluster = null, JournalKind journal = JournalKind.Keva)
    {
        var fullPath = Path.GetFullPath(path);
        return OpenLocked(
            fullPath,
            DirectoryLock.AdviceForNewNode,
            () => Create(fullPath),
            taken => Open(fullPath, taken, name, newId, cluster, journal));
    }

    /// <summary>Locks an existing working directory, whichever node owns it, and reads the node's identity. Creates nothing.</summary>
    /// <exception cref="WorkingDirectoryException">
    /// The directory is not a working directory, is in use, is incomplete, or cannot be used.
    /// </exception>
    public static WorkingDirectory OpenExisting(string path)
    {
        var fullPath = Path.GetFullPath(path);
        return OpenLocked(
            fullPath,
            "Stop its node first.",
            () =>
            {
                RestoringDirectory.RequireNone(fullPath);
                RequireIdentity(fullPath);
            },
            taken =>
            {
                var directory = new WorkingDirectory(fullPath, taken);
                directory.ReadIdentity();
                directory.RequireJournal();
                return directory;
            });
    }

    /// <summary>
    /// Durably records that the node now belongs to a cluster. Call this only once. Create the journal first: from now on, Keva refuses the
    /// directory if the journal is missing.
    /// </summary>
    /// <param name="cluster">The cluster's id, not zero.</param>
    /// <param name="firstConfiguration">
    /// The encoded Raft configuration with which the cluster was formed; empty on a node that joins.
    /// </param>
    /// <param name="clusterName">The cluster's name.</param>
    /// <exception cref="IOException">The write failed. The disk has the old identity or the new one.</exception>
    public void Form(ulong cluster, ReadOnlyMemory<byte> firstConfiguration, string? clusterName = null)
    {
        Invariant.Check(cluster != 0, "a cluster's id is not zero");
        Invariant.Check(!Identity.IsFormed, "a node joins one cluster in its life");
        Invariant.Check(HasContent(EssentialJournalPath), "the journal exists before the node belongs to a cluster");
        Save(Identity with
        {
            Cluster = cluster,
            FirstConfiguration = firstConfiguration,
            IsAdmitted = !firstConfiguration.IsEmpty,
            ClusterName = clusterName,
        });
    }

    /// <summary>
    /// Durably records that the node leaves its cluster and founds a new one. An operator does this after abandoning the old cluster. From
    /// now on, no member of the old cluster communicates with this node.
    /// </summary>
    /// <param name="cluster">The new cluster's id. It must be an id that no cluster has had before.</param>
    /// <param name="firstConfiguration">The encoded Raft configuration with which the new cluster begins.</param>
    /// <exception cref="IOException">The write failed. The disk has the old identity or the new one.</exception>
    public void FoundAnew(ulong cluster, ReadOnlyMemory<byte> firstConfiguration)
    {
        Invariant.Check(cluster != 0, "a cluster's id is not zero");
        Invariant.Check(Identity.IsFormed, "a node leaves only a cluster that it belongs to");
        Invariant.Check(cluster != Identity.Cluster, "a new cluster has an id of its own");
        Save(Identity.AsFounderOf(cluster, firstConfiguration));
    }

    /// <summary>Durably records that the node leaves its cluster, and will ask to join the given one under its present id.</summary>
    /// <exception cref="IOException">The write failed. The disk has the old identity or the new one.</exception>
    internal void SwitchCluster(ulong cluster) => Save(Identity.AsJoinerOf(cluster));

    /// <summary>Durably records whether the node is a member of its cluster. False means that the node has to rejoin the cluster.</summary>
    /// <exception cref="IOException">The write failed. The disk has the old identity or the new one.</exception>
    public void SetAdmitted(bool isAdmitted)
    {
        Invariant.Check(Identity.IsFormed, "a node is admitted to the cluster that it belongs to");
        Save(Identity with { IsAdmitted = isAdmitted });
    }

    /// <summary>
    /// Durably records the election timeout on which a leader's lease may depend (see <see cref="NodeIdentity.ElectionTimeout"/>).
    /// </summary>
    /// <exception cref="IOException">The write failed. The disk has the old identity or the new one.</exception>
    public void SetElectionTimeout(TimeSpan timeout) => Save(Identity with { ElectionTimeout = timeout });

    /// <summary>Durably records <see cref="NodeIdentity.ImplicitFounding"/>.</summary>
    /// <exception cref="IOException">The write failed. The disk has the old identity or the new one.</exception>
    internal void SetImplicitFounding(ImplicitFounding? founding) => Save(Identity with { ImplicitFounding = founding });

    /// <summary>
    /// Sets the times of the journal's files back to <see cref="LastWrite"/>. Opening and closing a journal rewrites its files, even if
    /// nobody adds an entry. Close the journal first.
    /// </summary>
    internal void RestoreLastWrite()
    {
        if (LastWrite is not { UtcDateTime: var time })
        {
            return;
        }

        try
        {
            foreach (var file in JournalFiles.Where(file => file.LastWriteTimeUtc > time))
            {
                file.LastWriteTimeUtc = time;
            }
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // Only a file's owner may set its time. The later time is still an upper bound for the last write.
        }
    }

    /// <summary>Releases the lock on the directory.</summary>
    public void Dispose() => held.Dispose();

    private static WorkingDirectory Open(string path, DirectoryLock taken, string name, NodeId newId, ulong? cluster, JournalKind journal)
    {
        RestoringDirectory.RequireNone(path);
        var identityPath = Path.Combine(path, "node.json");
        var isNew = !File.Exists(identityPath);
        var directory = new WorkingDirectory(path, taken) { IsNew = isNew };
        if (isNew)
        {
            Invariant.Check(!newId.IsNone, "a new node has an id");
            directory.Identity = new NodeIdentity(newId, name, Cluster: 0, ReadOnlyMemory<byte>.Empty) { Journal = journal };
            directory.RequireNoData();

            // The identity comes last, so that the next start repeats both steps after a failure.
            DirectorySync.Flush(Path.GetDirectoryName(path) ?? path);
            AtomicFile.Write(identityPath, NodeIdentityFile.Encode(directory.Identity).Span);
            return directory;
        }

        directory.ReadIdentity();
        directory.RequireSame(name, cluster);
        directory.RequireSame(journal);
        directory.RequireJournal();
        ReserveFile.ReleaseIfNeeded(directory.JournalPath);
        return directory;
    }

    /// <summary>Creates the directory if it does not exist. On Unix, only the user who runs this process can access it.</summary>
    public static void Create(string path) => DirectorySync.Create(path, isPrivate: true);

    private static WorkingDirectory OpenLocked(
        string fullPath, string adviceIfInUse, Action before, Func<DirectoryLock, WorkingDirectory> open)
    {
        try
        {
            before();
            var taken = DirectoryLock.Acquire(fullPath, adviceIfInUse);
            try
            {
                RestrictFiles(fullPath);
                return open(taken);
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

    private static void RestrictFiles(string path)
    {
        var directory = new DirectoryInfo(path);
        foreach (var file in FormerlyPublicFiles.SelectMany(directory.GetFiles))
        {
            PrivateFile.Restrict(file);
        }
    }

    private static void RequireIdentity(string fullPath)
    {
        if (!File.Exists(Path.Combine(fullPath, "node.json")))
        {
            throw new WorkingDirectoryException($"{fullPath} is not the working directory of a node: it contains no node.json.");
        }
    }

    /// <summary>Reads the identity without opening the directory, so the node may be running. Returns null if there is none yet.</summary>
    internal static NodeIdentity? PeekIdentity(string path)
    {
        var file = IdentityPathIn(path);
        return File.Exists(file) ? NodeIdentityFile.Decode(File.ReadAllBytes(file), file) : null;
    }

    private static string IdentityPathIn(string path) => Path.Combine(path, "node.json");

    private static bool HasContent(string path) => File.Exists(path) && new FileInfo(path).Length > 0;

    private void ReadIdentity() => Identity = NodeIdentityFile.Decode(File.ReadAllBytes(IdentityPath), IdentityPath);

    private void Save(NodeIdentity identity)
    {
        try
        {
            AtomicFile.Write(IdentityPath, NodeIdentityFile.Encode(identity).Span);
        }
        catch (UnauthorizedAccessException e)
        {
            throw new WorkingDirectoryException($"{IdentityPath} cannot be written: {e.Message}", e);
        }

        Identity = identity;
    }

    private void RequireNoData()
    {
        if (File.Exists(EssentialJournalPath) || File.Exists(CheckpointPath))
        {
            throw new WorkingDirectoryException(
                $"{DirectoryPath} contains data, but {IdentityPath} is missing, so Keva cannot tell which node the data belongs to. "
                + $"Restore that file, or {NodeReplacement.Advice}.");
        }
    }

    private void RequireSame(string name, ulong? cluster)
    {
        if (!string.Equals(Identity.Name, name, StringComparison.Ordinal))
        {
            throw new WorkingDirectoryException(
                $"{DirectoryPath} belongs to the node '{Identity.Name}' and was given to the node '{name}'. "
                + $"Give each node its own directory, or start it with --node-identity {Identity.Name}.");
        }

        if (cluster is { } expected && Identity.IsFormed && Identity.Cluster != expected)
        {
            throw new WorkingDirectoryException(string.Create(
                CultureInfo.InvariantCulture,
                $"{DirectoryPath} belongs to the cluster {Identity.Cluster:x16}, "
                + $"but the node is configured for the cluster {expected:x16}. Use another directory."));
        }
    }

    private void RequireSame(JournalKind journal)
    {
        if (Identity.Journal != journal)
        {
            var kept = Identity.Journal.ToString().ToLowerInvariant();
            var wanted = journal.ToString().ToLowerInvariant();
            throw new WorkingDirectoryException(
                $"{DirectoryPath} belongs to a node with journal.plugin = {kept}, but the node was started with {wanted}. "
                + $"Start it with {kept}, or {NodeReplacement.Advice}.");
        }
    }

    private void RequireJournal()
    {
        if (Identity.IsFormed && !HasContent(EssentialJournalPath))
        {
            throw new WorkingDirectoryException(
                $"{EssentialJournalPath} is missing or empty, but this node is a member of a cluster. "
                + $"Without its journal it could vote twice in one term. So {NodeReplacement.Advice}.");
        }
    }
}
