using System.Net;
using System.Text;
using Keva.Node.Backups.Schedule;
using Keva.Node.Base.Network;
using Keva.Node.Contracts;
using Keva.Node.Health;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Simulator.Disks;
using Keva.Simulator.Plans;

namespace Keva.Simulator.World;

/// <summary>A machine with a disk, and with at most one process of a node. The disk remains when the process ends.</summary>
internal sealed class SimulatedMachine(int number, DiskPlan plan, SeededRandom random)
{
    public const int FirstPort = 3700;

    private readonly SimulatedIdentity identity = new($"n{number}", random.Fork());

    // The log and the checkpoint that the disk contained under each earlier identity.
    private readonly Dictionary<NodeId, (DurableLog Log, LogIndex Checkpoint)> wiped = [];

    // The checkpoints of spaces, by Raft group.
    private readonly SortedDictionary<GroupId, SimulatedCheckpointDisk> spaces = [];
    private readonly SortedDictionary<GroupId, DurableLog> logsOfSpaces = [];

    public int Number { get; } = number;

    public string Name { get; } = $"n{number}";

    /// <summary>The present port of the node.</summary>
    public int Port { get; private set; } = FirstPort;

    /// <summary>The address for other nodes.</summary>
    public HostAndPort PeerAddress => new(Name, Port);

    /// <summary>The same address in the form that gossip uses.</summary>
    public IPEndPoint GossipAddress => new(new IPAddress([10, 0, 0, (byte)Number]), Port);

    public SimulatedJournalDisk Journal { get; } = new();

    public SimulatedCheckpointDisk Checkpoint { get; } = new();

    /// <summary>The other files of the working directory, by their names.</summary>
    public Dictionary<string, byte[]> Files { get; } = new(StringComparer.Ordinal);

    public SimulatedIdentity Identity => identity;

    public DurableLog Durable { get; private set; } = new($"n{number}");

    /// <summary>The node id on the disk.</summary>
    public NodeId Node => identity.Current.Node;

    public SimulatedProcess? Process { get; set; }

    /// <summary>The start that is taking a step of a recovery, before the node runs; otherwise null.</summary>
    public SimulatedStart? Start { get; set; }

    /// <summary>Null if nothing runs the node as the keva program would.</summary>
    public ISupervisor? Supervisor { get; set; }

    /// <summary>Null if the machine has no backup directory.</summary>
    public IBackupVolume? BackupVolume { get; set; }

    /// <summary>Replaces the plan's settings for backups from the next start on; null for the plan's.</summary>
    public BackupSettings? BackupSettings { get; set; }

    /// <summary>The last configuration that the node used; null if it never had one.</summary>
    public ClusterConfiguration? Configuration { get; set; }

    public int Incarnations { get; set; }

    /// <summary>How many snapshots of group 0 the machine has loaded.</summary>
    public int Snapshots { get; set; }

    /// <summary>The damage because of which the node must refuse its data; null if the data is not damaged.</summary>
    public FaultKind? Damage { get; set; }

    /// <summary>Whether the disk contains the valid data of a member, so that the node can continue.</summary>
    public bool HasData => identity.Current.IsFormed && Damage is null;

    /// <summary>Whether the node is started to join. This is the case if it is not a founder, or if it was removed.</summary>
    public bool MustJoin { get; set; }

    /// <summary>Whether the node is started with <c>--new-cluster</c>. The operator drops that option when the directory is lost.</summary>
    public bool HasNewClusterOption { get; set; }

    /// <summary>What a node without data finds in the machine's backup directory.</summary>
    public bool HasBackupsWithKeys { get; set; }

    /// <summary>Whether the machine has ever lost its data.</summary>
    public bool WasWiped => wiped.Count > 0;

    /// <summary>Whether the disk has failed. The node is then expected to stop.</summary>
    public bool HasFailedDisk { get; set; }

    /// <summary>The only verdict that the node may get; null if its disk fits the cluster.</summary>
    public Quarantine? DeservedQuarantine { get; set; }

    public bool IsRunning => Process is not null;

    /// <summary>
    /// Whether the disk of this node contained the entry after its last write. Wiped disks count with their former content, because their
    /// entries were acknowledged.
    /// </summary>
    public bool HoldsDurably(NodeId node, EntryId id) =>
        node == Node
            ? Durable.Holds(id) || (Checkpoint.Metadata is { } checkpoint && checkpoint.Applied.Index >= id.Index)
            : wiped.TryGetValue(node, out var old) && (old.Log.Holds(id) || old.Checkpoint >= id.Index);

    /// <summary>What the journal certainly contains of a Raft group.</summary>
    public DurableLog DurableOf(GroupId group)
    {
        if (group == GroupId.Zero)
        {
            return Durable;
        }

        if (!logsOfSpaces.TryGetValue(group, out var log))
        {
            logsOfSpaces.Add(group, log = new DurableLog($"{Name}, group {group}"));
        }

        return log;
    }

    public bool HasCheckpointOf(GroupId space) => spaces.ContainsKey(space);

    public SimulatedCheckpointDisk CheckpointOf(GroupId space)
    {
        if (!spaces.TryGetValue(space, out var disk))
        {
            spaces.Add(space, disk = new SimulatedCheckpointDisk());
        }

        return disk;
    }

    public void SaveFile(string name, Action<Stream> write, Action<string?> completed)
    {
        using var content = new MemoryStream();
        write(content);
        Files[name] = content.ToArray();
        completed(null);
    }

    public HistoryFiles OpenHistoryFiles()
    {
        return new HistoryFiles(Read(HistoryFiles.QuarantineName), Read(HistoryFiles.CommittedName), text =>
        {
            Files[HistoryFiles.CommittedName] = Encoding.UTF8.GetBytes(text);
            return true;
        });

        string Read(string name) => Encoding.UTF8.GetString(Files.GetValueOrDefault(name, []));
    }

    /// <summary>Takes a snapshot of the virtual machine's disk. Returns the action that rolls the stopped machine back.</summary>
    public Action CopyDisk()
    {
        var (rows, acknowledged, files) = (Journal.Rows.ToList(), Journal.Acknowledged.ToList(), Files.ToList());
        var checkpoints = spaces.Values.Append(Checkpoint).Select(disk => (Disk: disk, disk.Metadata, disk.Records)).ToList();
        return () =>
        {
            Journal.Wipe();
            rows.ForEach(stored => Journal.Add(stored.Row));
            Journal.Sync();
            acknowledged.ForEach(tail => Journal.Acknowledged.Add(tail.Key, tail.Value));
            checkpoints.ForEach(copy => (copy.Disk.Metadata, copy.Disk.Records) = (copy.Metadata, copy.Records));
            Files.Clear();
            files.ForEach(file => Files.Add(file.Key, file.Value));
        };
    }

    /// <summary>Repairs the disk: it has its normal speed, free space and no faults.</summary>
    public void RepairDisk()
    {
        Journal.IsFull = Journal.IsFailing = false;
        Checkpoint.IsFull = Checkpoint.IsFailing = false;
        HasFailedDisk = false;
        Journal.MinimumLatency = plan.MinimumSync;
        Journal.MaximumLatency = plan.MaximumSync;
        Checkpoint.MinimumLatency = plan.MinimumSync;
        Checkpoint.MaximumLatency = plan.MaximumCheckpointStep;
    }

    /// <summary>Gives the machine another address.</summary>
    public void Move() => Port++;

    /// <summary>Replaces the disk. The node gets a new identity.</summary>
    public void Wipe()
    {
        wiped[Node] = (Durable, Checkpoint.Metadata?.Applied.Index ?? LogIndex.Zero);
        Durable = new DurableLog(Name);
        Journal.Wipe();
        Checkpoint.Wipe();
        spaces.Clear();
        Files.Clear();
        logsOfSpaces.Clear();
        Damage = null;
        DeservedQuarantine = null;
        Configuration = null;
        HasNewClusterOption = false;
        Identity.Wipe();
    }
}
