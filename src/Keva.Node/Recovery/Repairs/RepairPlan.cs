using Keva.Api;
using Keva.Node.Backups.Files;

namespace Keva.Node.Recovery.Repairs;

/// <summary>What a repair would do with the nodes and the backups that are left.</summary>
/// <param name="Sources">Where each Raft group gets its keys, group 0 first.</param>
/// <param name="Losses">The copies that are given up, although they may have writes that the sources lack.</param>
/// <param name="Steps">In their order. Keva's own steps come first. Empty if nothing needs a repair.</param>
internal sealed record RepairPlan(IReadOnlyList<GroupSource> Sources, IReadOnlyList<RepairLoss> Losses, IReadOnlyList<RepairStep> Steps)
{
    /// <summary>A backup that is not known to be of the survivors' cluster; null if there is none.</summary>
    public BackupDescription? ForeignBackup { get; init; }

    /// <summary>The prefixes whose keys the backups among the sources lack.</summary>
    public IReadOnlyList<string> LeftOut =>
        [.. Sources.SelectMany(source => source.Backup?.LeftOut ?? []).Distinct(StringComparer.Ordinal)];
}

internal enum SourceKind
{
    /// <summary>A majority of the group's replicas is left, so the group loses nothing.</summary>
    Majority,

    Replica,
    Backup,
    None,
}

/// <param name="Group">The name of the space or part; empty for group 0.</param>
/// <param name="Node">The node with the best replica; null if the source is no replica.</param>
/// <param name="Keys">Null if the number is not known.</param>
/// <param name="NewestAt">The source has no write after this time; null if that is not known.</param>
internal sealed record GroupSource(string Group, SourceKind Kind, string? Node = null, long? Keys = null, DateTimeOffset? NewestAt = null)
{
    /// <summary>Null if the source is no backup.</summary>
    public BackupInventory? Backup { get; init; }
}

internal enum LossKind
{
    /// <summary>The node's replica may be newer than the source.</summary>
    NewerReplica,

    /// <summary>The cluster has replaced the replica's Raft group, or does not know that group.</summary>
    ForgottenGroup,

    /// <summary>Keys have moved into the group after the last entry of its source.</summary>
    MovedKeys,

    /// <summary>Only a replica of group 0 that is not used knows that keys have arrived. Their former group will copy them again.</summary>
    ForgottenMove,
}

/// <param name="Group">The name of the space or part; empty for group 0.</param>
/// <param name="Node">The node that has the replica.</param>
internal sealed record RepairLoss(LossKind Kind, string Group, string Node, ReplicaModel Replica);

/// <param name="Place">The path of the file, or the node that builds the backup from its files.</param>
internal sealed record BackupName(string Place, string ClusterId)
{
    public static BackupName Of(BackupInventory backup) => new(backup.Place, backup.Description.ClusterId);
}

/// <summary>Keva takes the steps in a directory and in a cluster. The operator takes the manual ones.</summary>
internal closed record RepairStep
{
    /// <summary>A change of a stopped node's directory.</summary>
    public closed record InDirectory(NodeDirectory Node) : RepairStep;

    /// <summary>Makes the node the only member of a new cluster, the successor.</summary>
    /// <param name="Lost">The id of the cluster that the successor replaces.</param>
    public closed record Found(NodeDirectory Node, string Lost) : InDirectory(Node);

    /// <summary>The successor continues with the node's data.</summary>
    public sealed record Recover(NodeDirectory Node, string Lost) : Found(Node, Lost);

    /// <summary>The successor's group 0 has the keys of the backup. The spaces and parts of the survivors continue.</summary>
    public sealed record RestoreMain(NodeDirectory Node, string Lost, BackupName Backup) : Found(Node, Lost)
    {
        /// <summary>The table of the best survivor; null to read it from the node's directory.</summary>
        public GroupTable? Table { get; init; }
    }

    /// <summary>Moves the node's data aside. The successor has all keys of the backup on this node.</summary>
    /// <param name="Backup">Null to begin without keys.</param>
    public sealed record RestoreAll(NodeDirectory Node, string Lost, BackupName? Backup) : Found(Node, Lost);

    /// <summary>Prepares the node to join a successor. The node keeps its replicas of spaces and parts.</summary>
    /// <param name="ClusterId">Null for the cluster that an earlier step of the plan founds.</param>
    public sealed record Adopt(NodeDirectory Node, string? ClusterId) : InDirectory(Node);

    /// <summary>Moves the node's data aside, so that the node starts without data.</summary>
    /// <param name="Cluster">The id of the cluster to which the data belongs.</param>
    public sealed record SetAside(NodeDirectory Node, string Cluster) : InDirectory(Node);

    /// <summary>A change of a cluster whose group 0 serves.</summary>
    public closed record InCluster : RepairStep;

    public sealed record RemoveLost(IReadOnlyList<string> Members) : InCluster;

    /// <summary>Gives a space or a part a new Raft group.</summary>
    public closed record ReplaceGroup(string Group) : InCluster;

    /// <param name="MayBeEmpty">Whether the operator gives up the keys that no replica has.</param>
    public sealed record Rebuild(string Group, bool MayBeEmpty = false) : ReplaceGroup(Group);

    /// <param name="Force">Whether the backup replaces a replica. The node sets that replica aside.</param>
    public sealed record Restore(string Group, BackupInventory Backup, bool Force) : ReplaceGroup(Group);

    /// <summary>A step that only the operator can take. Keva makes a new plan afterwards.</summary>
    public closed record Manual : RepairStep;

    /// <param name="Seed">The node to join; null if the node is a member.</param>
    public sealed record Start(SurvivingNode Node, SurvivingNode? Seed) : Manual;

    /// <summary>Stops a running node, and repeats the repair on that node's machine, with its directory.</summary>
    /// <param name="Seed">The node of the recovered cluster; null if this node becomes that cluster.</param>
    public sealed record RepairOnNode(SurvivingNode Node, SurvivingNode? Seed) : Manual;

    /// <summary>Stops a node in quarantine, and repeats the repair without it.</summary>
    public sealed record LeaveOut(SurvivingNode Node) : Manual;

    /// <summary>Makes a new cluster from the backup.</summary>
    public sealed record RestoreCluster(BackupInventory Backup) : Manual;

    /// <summary>Finds a backup for the group, or gives up its keys.</summary>
    /// <param name="HasLayout">Whether the group can begin again without keys. Otherwise it can only be deleted.</param>
    public sealed record GiveUp(string Group, bool HasLayout) : Manual;

    /// <summary>Waits for something that usually takes seconds.</summary>
    /// <param name="Until">What must become true.</param>
    public sealed record Wait(string Until) : Manual;
}
