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

internal closed record RepairStep
{
    /// <summary>Makes a new cluster of the stopped node.</summary>
    public sealed record Recover(SurvivingNode Node) : RepairStep;

    /// <summary>Makes a new cluster, whose group 0 has the keys of the backup. The spaces and parts of the stopped node continue.</summary>
    public sealed record RestoreMain(SurvivingNode Node, BackupInventory Backup) : RepairStep;

    /// <summary>Prepares the stopped node to join a recovered cluster.</summary>
    /// <param name="ClusterId">Null for the cluster that an earlier step of the plan makes.</param>
    public sealed record Adopt(SurvivingNode Node, string? ClusterId) : RepairStep;

    public sealed record RemoveLost(IReadOnlyList<string> Members) : RepairStep;

    public sealed record Rebuild(string Group) : RepairStep;

    /// <param name="Force">Whether the backup replaces a replica. The node sets that replica aside.</param>
    public sealed record Restore(string Group, BackupInventory Backup, bool Force) : RepairStep;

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
