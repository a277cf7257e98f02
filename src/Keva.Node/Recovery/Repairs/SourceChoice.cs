using Keva.Api;

namespace Keva.Node.Recovery.Repairs;

/// <summary>Compares the backups with each other, and with the best replica of a Raft group that has lost its majority.</summary>
internal sealed class SourceChoice(IReadOnlyList<BackupInventory> inventories)
{
    private readonly BackupInventory[] backups =
        [.. inventories.Select(backup => backup.WithPositionsFrom(inventories)).OrderBy(backup => backup.Place, StringComparer.Ordinal)];

    public bool HasBackups => backups.Length > 0;

    /// <summary>Returns null if all backups are of the node's cluster, or of a former one.</summary>
    public BackupInventory? FindForeignTo(SurvivingNode node) => Array.Find(backups, backup => backup.IsForeignTo(node));

    /// <summary>Returns null if the node's replica is the best source for group 0.</summary>
    public BackupInventory? ForMain(SurvivingNode node) =>
        backups.Where(backup => backup.ReplacesMain(node)).MaxBy(backup => (backup.IsPreferred, backup.MainPosition));

    /// <summary>Returns null if the replica is the best source for the space or part, or if there is no source.</summary>
    /// <param name="node">The node whose group 0 the cluster continues.</param>
    /// <param name="replica">The best replica; null if none has all keys of the group.</param>
    /// <param name="isDrained">Whether all keys have moved away from the group, so that backups no longer list it.</param>
    public BackupInventory? ForGroup(SurvivingNode node, StoredGroupModel group, ReplicaModel? replica, bool isDrained) => backups
        .Where(backup => backup.Has(group.Name) || isDrained)
        .Where(backup => replica is null || backup.Replaces(node, group, replica))
        .MaxBy(backup => (backup.IsPreferred, !backup.IsForeignTo(node), backup.PositionOf(group.Name)));

    /// <summary>A missing space waits for a later run, but the keys of a missing part would look deleted.</summary>
    /// <param name="node">The node whose group 0 a backup replaces; null if no node has data.</param>
    public BackupInventory ForNewCluster(SurvivingNode? node) => backups.Where(backup => node is null || backup.ReplacesMain(node))
        .MaxBy(backup => (backup.IsPreferred, backup.HasAllParts, backup.MainPosition))!;
}
