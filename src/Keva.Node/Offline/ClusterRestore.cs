using Keva.Journal;
using Keva.Journal.Directories;
using Keva.Node.Copies;
using Keva.Node.Remoting;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Log;
using Keva.Raft.Membership;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Node.Offline;

/// <summary>The identity of a restored node.</summary>
/// <param name="Name">The name with which the node will be started.</param>
/// <param name="Node">A new node id.</param>
/// <param name="Cluster">A new cluster id.</param>
/// <param name="Time">The present time.</param>
public sealed record RestoredNode(string Name, NodeId Node, ClusterId Cluster, DateTimeOffset Time);

/// <summary>
/// Creates the first node of a new cluster from a backup. The result is a working directory that contains the restored state and an empty
/// log. The other nodes join this node and copy all data from it.
/// </summary>
public sealed class ClusterRestore
{
    // The restored state counts as the state after log entry 1. No node of the new cluster ever has an entry with this index in its log.
    private static readonly EntryId First = new(new LogIndex(1), new Term(1));

    // A placeholder for the node's addresses. Once the node is the leader, it replaces the placeholder with its real addresses. That
    // happens before any other node can join.
    private const string AddressUntilStart = "127.0.0.1:3700";
    private const string HttpAddressUntilStart = "127.0.0.1:3800";

    private readonly BackupReader backup;
    private readonly BackupDescription description;
    private readonly RestoredNode self;
    private readonly ClusterConfiguration configuration;

    /// <param name="backup">The backup, read up to the end of its description.</param>
    /// <param name="description">The description of the backup.</param>
    /// <param name="self">The identity of the new node.</param>
    public ClusterRestore(BackupReader backup, BackupDescription description, RestoredNode self)
    {
        this.backup = backup;
        this.description = description;
        this.self = self;
        configuration = ClusterConfiguration.OfVoters(
            [new RaftMember(self.Node, self.Name, AddressUntilStart, HttpAddressUntilStart)], CommandVersions.Automatic);
        Revision = RestoredRevision.After(description.Revision, self.Time);
    }

    /// <summary>The revision of the restored state. The new cluster's revisions are higher.</summary>
    public long Revision { get; }

    /// <summary>
    /// The restore skips all keys that begin with one of these prefixes. This helps if one node cannot hold all keys: the operator can
    /// later give each prefix a space (a Raft group of its own) in the new cluster, and copy the skipped keys into those spaces.
    /// </summary>
    public IReadOnlyList<string> Without { get; init; } = [];

    /// <summary>The number of restored keys, not counting Keva's internal records.</summary>
    public long Keys { get; private set; }

    /// <summary>Called after each step, so that tests can simulate a crash there.</summary>
    internal Action? StepDone { get; init; }

    /// <param name="path">The directory. It must be new, empty, or left by an unfinished restore.</param>
    /// <param name="progress">Called after each batch of records; may be null.</param>
    /// <param name="cancellation">Cancels the restore. The directory is then left as it was before the restore.</param>
    /// <exception cref="IOException">
    /// The backup is incomplete or damaged, or the directory cannot be used or written. Nothing was created.
    /// </exception>
    public async Task RunAsync(string path, Action? progress, CancellationToken cancellation)
    {
        using var directory = RestoringDirectory.Begin(path);
        StepDone?.Invoke();
        await WriteCheckpointAsync(directory.CheckpointPath, progress, cancellation);
        StepDone?.Invoke();
        await WriteJournalAsync(directory.JournalPath);
        StepDone?.Invoke();
        directory.Complete(
            new NodeIdentity(self.Node, self.Name, self.Cluster.Value, ClusterConfigurationCodec.Encode(configuration), IsAdmitted: true));
    }

    private async Task WriteCheckpointAsync(string path, Action? progress, CancellationToken cancellation)
    {
        using var checkpoints = SqliteCheckpointStore.Open(path);
        using var restored = await NewCheckpoint.BeginAsync(checkpoints);
        var without = new PrefixFilter(Without);
        while (await backup.ReadAsync(cancellation) is { } records)
        {
            await restored.AddAsync(Copy(records, without));
            progress?.Invoke();
            StepDone?.Invoke();
        }

        if (without.Unused is { } prefix)
        {
            throw new BackupException($"the backup has no keys that begin with '{prefix}', which should be left out. Nothing was restored");
        }

        // Install the state only now, after the whole backup has been read and verified.
        await restored.InstallAsync(First, Revision, configuration);
    }

    private List<KeyValueRecord> Copy(BackupRecords records, PrefixFilter without)
    {
        var copies = new List<KeyValueRecord>();
        foreach (var record in records)
        {
            if (!without.Contains(record.Key))
            {
                copies.Add(record.ToState());
                Keys += record.IsOfUser ? 1 : 0;
            }
        }

        return copies;
    }

    private async Task WriteJournalAsync(string path)
    {
        using var journal = new StoppedJournal(path, StoppedJournal.Open);
        await journal.ReadAsync(GroupId.Zero);
        await journal.WriteAsync(new JournalWrite(
            GroupId.Zero, Sequence: 1, new HardState(First.Term, NodeId.None), new LogReset(First, configuration), Entries: null));
    }
}
