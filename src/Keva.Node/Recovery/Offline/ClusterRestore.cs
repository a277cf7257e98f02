using Keva.Journal;
using Keva.Journal.Checkpoints;
using Keva.Journal.Directories;
using Keva.Node.Backups.Files;
using Keva.Node.Contracts;
using Keva.Node.Placement.Counters;
using Keva.Node.Recovery.Restores;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Membership;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Versions;

namespace Keva.Node.Recovery.Offline;

/// <summary>The identity of a restored node.</summary>
/// <param name="Name">The name with which the node will be started.</param>
/// <param name="Node">A new node id.</param>
/// <param name="Cluster">A new cluster id.</param>
/// <param name="Time">The current time.</param>
internal sealed record RestoredNode(string Name, NodeId Node, ClusterId Cluster, DateTimeOffset Time);

/// <summary>
/// Creates the first node of a new cluster from a backup. The result is a working directory that contains the restored state and an empty
/// log. The other nodes join this node and copy all data from it.
/// </summary>
internal sealed class ClusterRestore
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
        configuration = ClusterConfiguration.OfVoters([MemberUntilStart(self.Node, self.Name)], CommandVersions.Latest);
        Revision = RestoredRevision.After(description.Revision, self.Time, description.TakenAt);
    }

    /// <summary>The revision of the restored state. The new cluster's revisions are higher.</summary>
    public long Revision { get; }

    /// <summary>
    /// The restore skips all keys that begin with one of these prefixes. This helps if one node cannot hold all keys. A skipped space (a
    /// key prefix with a Raft group of its own) waits until the operator restores it into the running cluster.
    /// </summary>
    public IReadOnlyList<string> Without { get; init; } = [];

    /// <summary>The number of restored keys, not counting Keva's internal records.</summary>
    public long Keys { get; private set; }

    /// <summary>The spaces that wait for their keys, because they were skipped or are not in the backup.</summary>
    internal IReadOnlyList<string> WaitingSpaces { get; private set; } = [];

    /// <param name="path">The directory. It must be new, empty, or left by an unfinished restore.</param>
    /// <param name="progress">Called after each batch of records, and after each other step; may be null.</param>
    /// <param name="cancellation">Cancels the restore. The directory is then left as it was before the restore.</param>
    /// <exception cref="IOException">
    /// The backup is incomplete or damaged, or the directory cannot be used or written. Nothing was created.
    /// </exception>
    public async Task RunAsync(string path, Action? progress, CancellationToken cancellation)
    {
        using var directory = RestoringDirectory.Begin(path);
        progress?.Invoke();
        directory.Complete(await WriteAsync(new RestoringFiles(directory), progress, cancellation));
    }

    internal static RaftMember MemberUntilStart(NodeId node, string name) => new(node, name, AddressUntilStart, HttpAddressUntilStart);

    /// <summary>Writes the checkpoints and the journal. Returns the identity that the node must get afterwards.</summary>
    internal async Task<NodeIdentity> WriteAsync(INodeFiles files, Action? progress, CancellationToken cancellation)
    {
        var without = new PrefixFilter(Without);
        var lastGroup = GroupCounter.AfterLoss(last: 0, self.Time);
        using var spaces = new RestoredSpaces(files, description.Spaces ?? [], without, (First, Revision, configuration), lastGroup);
        WaitingSpaces = [.. spaces.Waiting];
        await WriteCheckpointsAsync(files, spaces, without, progress, cancellation);
        progress?.Invoke();
        await WriteJournalAsync(files, [GroupId.Zero, .. spaces.Groups]);
        progress?.Invoke();
        var first = ClusterConfigurationCodec.Encode(configuration);
        return new NodeIdentity(self.Node, self.Name, self.Cluster.Value, first, IsAdmitted: true);
    }

    private async Task WriteCheckpointsAsync(
        INodeFiles files, RestoredSpaces spaces, PrefixFilter without, Action? progress, CancellationToken cancellation)
    {
        using var checkpoints = files.OpenCheckpoints(GroupId.Zero);
        using var restored = await CheckpointBuilder.BeginAsync(checkpoints);
        while (await backup.ReadAsync(cancellation) is { } records)
        {
            await restored.AddAsync(await spaces.TakeAsync(Copy(records, without)));
            progress?.Invoke();
        }

        if (without.Unused is { } prefix)
        {
            throw new BackupException($"the backup has no keys that begin with '{prefix}', which should be left out");
        }

        // Install the state only now, after the whole backup has been read and verified.
        await restored.AddAsync(await spaces.FinishAsync());
        await restored.InstallAsync(First, Revision, configuration);
    }

    private List<KeyValueRecord> Copy(BackupRecords records, PrefixFilter without)
    {
        var copies = new List<KeyValueRecord>();
        foreach (var record in records)
        {
            if (!without.Contains(VersionKeys.SubjectOf(record.Key)))
            {
                copies.Add(record.ToState());
                Keys += record.IsOfUser ? 1 : 0;
            }
        }

        return copies;
    }

    private async Task WriteJournalAsync(INodeFiles files, GroupId[] groups)
    {
        using var journal = files.OpenJournal();
        foreach (var group in groups)
        {
            await journal.ReadAsync(group);
            await journal.WriteAsync(new JournalWrite(
                group, Sequence: 1, new HardState(First.Term, NodeId.None), new LogReset(First, configuration), Entries: null));
        }
    }

    private sealed class RestoringFiles(RestoringDirectory directory) : INodeFiles
    {
        public StoppedJournal OpenJournal() => new(directory.JournalPath, StoppedJournal.Open);

        public ICheckpointStore OpenCheckpoints(GroupId group) =>
            SqliteCheckpointStore.Open(group == GroupId.Zero ? directory.CheckpointPath : directory.CheckpointPathOf(group));
    }
}
