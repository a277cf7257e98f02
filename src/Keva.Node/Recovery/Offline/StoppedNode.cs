using System.Text;
using Keva.Api;
using Keva.Journal;
using Keva.Journal.Checkpoints;
using Keva.Journal.Directories;
using Keva.Node.Backups.Files;
using Keva.Node.Base;
using Keva.Node.Contracts;
using Keva.Node.Group.Checkpoints;
using Keva.Node.Health;
using Keva.Node.Placement.Counters;
using Keva.Node.Recovery.Repairs;
using Keva.Node.Recovery.Replicas;
using Keva.Node.Recovery.Restores;
using Keva.Node.Routing;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Membership;
using Keva.Store;
using Keva.Store.Layouts;
using Keva.Store.Spaces;

namespace Keva.Node.Recovery.Offline;

/// <summary>
/// The working directory of a stopped node. This class locks the directory, so that the node cannot start until this object is disposed of.
/// It reads the directory as a starting node would. If a node would refuse to start from the directory, this class refuses the directory,
/// too.
/// </summary>
internal sealed class StoppedNode : IDisposable
{
    private const int RecordsPerBatch = 1000;

    private readonly IStoppedDirectory directory;
    private readonly StoppedJournal journal;
    private readonly RecoveredLog log;
    private readonly ClusterRecovery recovery;
    private readonly IReadOnlyList<(Space Space, StoredGroup? Replica)> spaces;

    private StoppedNode(
        IStoppedDirectory directory,
        StoppedJournal journal,
        RecoveredLog log,
        ClusterRecovery recovery,
        IReadOnlyList<(Space Space, StoredGroup? Replica)> spaces)
    {
        this.directory = directory;
        this.journal = journal;
        this.log = log;
        this.recovery = recovery;
        this.spaces = spaces;
        Survivor = recovery.Survivor with { Spaces = [.. spaces.Select(space => Describe(space.Space, space.Replica))] };
    }

    public string DirectoryPath => directory.Path;

    /// <summary>What is known about the node before the recovery.</summary>
    public Survivor Survivor { get; }

    /// <summary>Whether a backup was being restored into the cluster, so that the node has only some of the keys.</summary>
    internal bool IsRestoring => recovery.State.Spaces.Layout.Slice is { IsRestore: true };

    /// <summary>The state of each Raft group that has a replica on this node, by the group's name.</summary>
    internal IEnumerable<(string Name, StateMachine State)> States => spaces
        .Where(space => space.Replica is not null)
        .Select(space => (space.Space.Name, space.Replica!.State))
        .Prepend((Name: "", recovery.State));

    /// <summary>The node with its addresses.</summary>
    internal RaftMember Self => recovery.Configuration.Members[0];

    /// <summary>After an interrupted recovery: the clusters that the node has left, although its state does not say so.</summary>
    internal IEnumerable<string> UnrecordedFormerClusters => FormerClusters.OnlyInIdentity(recovery.State, directory.Identity);

    /// <param name="path">The node's working directory.</param>
    /// <exception cref="IOException">
    /// The directory is in use, incomplete, damaged, or belongs to no cluster. The message says which, and what to do.
    /// </exception>
    public static async Task<StoppedNode> OpenAsync(string path) => await OpenAsync(StoppedDirectory.Open(path));

    /// <param name="held">The directory. The result disposes of it, and so does a failure.</param>
    internal static async Task<StoppedNode> OpenAsync(IStoppedDirectory held)
    {
        StoppedJournal? opened = null;
        try
        {
            RequireRecoverable(held);
            opened = held.OpenJournal();
            var checkpoint = await LoadCheckpointAsync(held, GroupId.Zero);
            var mainLog = await opened.ReadAsync(GroupId.Zero);
            var plan = ClusterRecovery.Plan(held.Identity, mainLog, checkpoint);
            var replicas = new List<(Space Space, StoredGroup? Replica)>();
            foreach (var space in plan.State.Spaces.All)
            {
                replicas.Add((space, await StoredGroup.FindAsync(space, plan.State.Spaces, one => ReadReplicaAsync(held, opened, one))));
            }

            return new StoppedNode(held, opened, mainLog, plan, replicas);
        }
        catch
        {
            opened?.Dispose();
            held.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Writes a backup of all keys in the directory: the keys outside of spaces, and the keys of each space or part that has a replica
    /// on this node. The backup reflects all entries in the logs, committed or not.
    /// </summary>
    /// <param name="target">Gets the backup, in the format of <see cref="BackupFormat"/>.</param>
    /// <param name="time">The current time.</param>
    /// <param name="cancellation">Cancels the backup. In that case, the output is incomplete.</param>
    public async Task BackUpAsync(Stream target, DateTimeOffset time, CancellationToken cancellation)
    {
        var replicas = States.ToArray();
        foreach (var (name, state) in replicas)
        {
            StoredGroup.ResolveHold(name, state, recovery.State.Rounds, time);
        }

        // The replicas may lag behind by different amounts, so the latest layout decides whose copy of a key counts.
        var layout = replicas.Select(replica => GroupsWithoutLayout.LayoutToCopy(replica.State.Spaces))
            .OfType<Layout>()
            .MaxBy(known => known.Number);
        using var whole = new MergedSnapshot([.. replicas.Select(replica => (replica.Name, Snapshot(replica.State)))], layout);
        using var writer = new BackupWriter();
        var identity = directory.Identity;
        var description = new BackupDescription(
            identity.ClusterName ?? "",
            Survivor.Cluster.ToString(),
            identity.Name,
            time.UtcDateTime,
            whole.Metadata.Revision,
            NodeVersion.Text)
        {
            Main = ReplicaInventory.ModelOf(Survivor.LastEntry),
        };
        var listed = ListGroups(layout);
        listed.Sort((one, other) => Encoding.UTF8.GetBytes(one.Prefix).AsSpan().SequenceCompareTo(Encoding.UTF8.GetBytes(other.Prefix)));
        description = description.With(listed, layout).WithVersioned(recovery.State.Spaces.VersionRules.Prefixes);
        await target.WriteAsync(writer.Begin(description), cancellation);
        for (var (number, isLast) = (0L, false); !isLast; number++)
        {
            CheckpointChunk? chunk = null;
            whole.Read(number, reading => chunk = reading.Chunk);
            isLast = chunk!.IsLast;
            await target.WriteAsync(writer.Add(chunk.Records), cancellation);
        }

        await target.WriteAsync(writer.End(), cancellation);

        static ICheckpointSnapshot Snapshot(StateMachine state) => new StateSnapshot(state);
    }

    /// <summary>
    /// Turns the node into a single-node cluster. This writes the new cluster id first, so that no node with the old cluster id can talk to
    /// this node. Then it writes the checkpoint and the journal. If the program ends before the checkpoint is written, the operator must
    /// repeat the recovery. If the operator started the node instead, it would wait in vain for a majority of the old members. Call this
    /// only once for each opened directory.
    /// </summary>
    /// <param name="cluster">The new cluster's id, one that no cluster ever had.</param>
    /// <param name="time">The current time.</param>
    /// <exception cref="IOException">The recovery failed. The message says why. The recovery can be repeated.</exception>
    public async Task RecoverAsync(ClusterId cluster, DateTimeOffset time)
    {
        directory.KeepOldFiles(log);
        recovery.PrepareState(directory.Identity, time);
        using var checkpoints = directory.OpenCheckpoints(GroupId.Zero);
        using var state = await CheckpointBuilder.BeginAsync(checkpoints);
        foreach (var records in recovery.Records.Chunk(RecordsPerBatch))
        {
            await state.AddAsync(records);
        }

        directory.FoundNewCluster(cluster.Value, ClusterConfigurationCodec.Encode(recovery.Configuration));
        try
        {
            await state.InstallAsync(recovery.Start, RevisionAfter(time), recovery.Configuration);
            await journal.WriteAsync(recovery.Write);
        }
        catch (StorageException exception)
        {
            throw new ClusterRecoveryException(
                $"'{Survivor.Name}' has its new cluster id {cluster}, but its data could not be written. "
                + $"Solve this problem, and recover the node again: {exception.Message}",
                exception);
        }
    }

    /// <summary>The table for a successor whose group 0 comes from a backup.</summary>
    internal GroupTable CopyTable()
    {
        string[] former = [.. FormerClusters.Of(recovery.State, directory.Identity), Survivor.Cluster.ToString()];
        return GroupTable.Of(recovery.State, former, recovery.Configuration.CommandVersion);
    }

    /// <summary>What the node has of each Raft group, as a running node would describe it.</summary>
    internal ReplicasModel DescribeReplicas()
    {
        var state = recovery.State;
        var cluster = Survivor.Configuration;
        var main = new ReplicaModel(
            ReplicaInventory.ModelOf(Survivor.LastEntry),
            ReplicaInventory.VoterSetsOf(cluster.Voters, cluster.OutgoingVoters),
            Leader: null,
            state.Count,
            state.Revision,
            directory.LastWrite,
            ReplicaInventory.Encode(GroupsWithoutLayout.LayoutToCopy(state.Spaces)));
        List<StoredGroupModel> groups = [new(RaftGroup.MainName, 0, Refill: null, main)];
        foreach (var (space, stored) in spaces.Where(one => !one.Space.IsEnding))
        {
            var replica = stored is null ? null : ReplicaInventory.ModelOf(space, stored, directory.LastWrite);
            var refill = ReplicaInventory.RefillOf(space, state.Spaces, node => node == Survivor.Node);
            groups.Add(new StoredGroupModel(space.Name, space.Group, refill, replica));
        }

        var members = cluster.Members.Select(one => new KnownMemberModel(one.Id.ToString(), one.Name, one.PeerAddress, one.HttpAddress));
        var origin = state.TryGet(SystemKeys.RecoveredFrom.Span, out var record) ? RecoveryOrigin.Decode(record.Value.Span) : null;
        var recoveredFrom = origin is { } entry ? ReplicaInventory.ModelOf(entry) : null;
        return new ReplicasModel(Survivor.Name, Survivor.Node.ToString(), Survivor.Cluster.ToString(), [.. members], groups, recoveredFrom)
        {
            FormerClusterIds = FormerClusters.Of(state, directory.Identity),
            Quarantine = Quarantine.InFile(directory.ReadQuarantine(), Survivor.Cluster.ToString())?.Name,
        };
    }

    public void Dispose()
    {
        journal.Dispose();
        directory.Dispose();
    }

    /// <exception cref="ClusterRecoveryException">The node has no data, or keeps its log in a database.</exception>
    internal static void RequireRecoverable(IStoppedDirectory held)
    {
        if (!held.Identity.IsFormed)
        {
            throw new ClusterRecoveryException(
                $"{held.Path} belongs to '{held.Identity.Name}', which has never been part of a cluster: "
                + "it has no data, and there is nothing to recover");
        }

        if (held.Identity.Journal != JournalKind.Keva)
        {
            throw new ClusterRecoveryException(
                $"the log of '{held.Identity.Name}' is kept with journal.plugin = sql, which this command cannot recover: "
                + "take a surviving node that has journal.plugin = keva");
        }
    }

    private static async Task<StoredGroup?> ReadReplicaAsync(IStoppedDirectory held, StoppedJournal journal, Space space)
    {
        var group = new GroupId(space.Group);
        return StoredGroup.OfReplica(held.Identity.Node, space, await journal.ReadAsync(group), await LoadCheckpointAsync(held, group));
    }

    private static SurvivingSpace Describe(Space space, StoredGroup? replica) => new(
        Encoding.UTF8.GetString(space.Prefix.Span),
        space.Group,
        replica is null ? null : new SurvivingReplica(replica.Server.Log.LastEntry, replica.State.Count));

    private static async Task<CheckpointLoaded> LoadCheckpointAsync(IStoppedDirectory held, GroupId group)
    {
        if (!held.HasCheckpoint(group))
        {
            return new CheckpointLoaded(new StateMachine(), Configuration: null);
        }

        using var checkpoints = held.OpenCheckpoints(group);
        var loading = new TaskCompletionSource<object>(TaskCreationOptions.RunContinuationsAsynchronously);
        checkpoints.Load(new CheckpointLoader(loading.SetResult));
        return await loading.Task switch
        {
            CheckpointLoaded loaded => loaded,
            CheckpointRefused refused => throw new ClusterRecoveryException(refused.Problem),
            var other => throw new InvalidOperationException($"loading a checkpoint ended in {other.GetType().Name}"),
        };
    }

    /// <summary>The groups that a backup describes. The layout may name groups that this node's table does not know yet.</summary>
    private List<BackupSpace> ListGroups(Layout? layout) =>
    [
        .. spaces.Where(one => layout?.Groups.Contains(one.Space.Name, StringComparer.Ordinal) != false).Select(one =>
            BackupSpace.Of(one.Space.Prefix, one.Space.Group, one.Replica?.Server.Log.LastEntry) with
            {
                Replicas = BackupSpace.ReplicasOf(one.Space),
            }),
        .. (layout?.Homes.Groups ?? [])
            .Where(name => recovery.State.Spaces.FindGroup(name) is null)
            .Select(name => new BackupSpace(name, Group: 0, LastTerm: 0, LastIndex: 0, IsMissing: true)),
    ];

    /// <summary>
    /// Clients may hold revisions from the old cluster, or from one of its spaces, that are higher than any revision this node has seen. So
    /// the new cluster's revisions must start far above the highest revision on this node.
    /// </summary>
    private long RevisionAfter(DateTimeOffset time) =>
        RestoredRevision.After(spaces.Select(space => space.Replica?.State.Revision ?? 0).Append(recovery.State.Revision).Max(), time);
}
