using Keva.Node.Base.Text;
using Keva.Node.Recovery.Replicas;
using Keva.Node.Recovery.Unattended;
using Keva.Store.Spaces;

namespace Keva.Node.Recovery.Repairs;

/// <summary>Says why the <see cref="SourceChoice"/> cannot take the newest state, and how the operator goes on.</summary>
internal static class SourceRefusals
{
    /// <param name="saved">Must be a backup.</param>
    public static ClusterRecoveryException Undecided(string group, SourceState saved, SourceState other)
    {
        var backup = saved.Backup!;
        var problem = $"{saved.Name} and {other.Name} cannot be combined, and either may have the later writes of {NameOf(group)}";
        if (backup.IsOnNode)
        {
            return new($"{problem}. {ToUse(backup)}");
        }

        var rebuild = backup.Description.LacksUpperBounds
            ? "An older release has built that backup, so first build it again: keva backup build. "
            : "";
        return new(
            $"{problem}. {rebuild}To use {saved.Name}, add --prefer-backup-of {backup.Description.ClusterId}. "
            + $"To use {other.Name}, leave the other backup out");
    }

    public static ClusterRecoveryException CannotCombine(string group, BackupInventory newest, BackupInventory other) => new(
        $"the newest main group is in {newest.Name}, but later writes of {NameOf(group)} may be in {other.Name}. "
        + $"The two cannot be combined. {ToUse(newest)}");

    public static ClusterRecoveryException LacksGroup(string group, BackupInventory newest, BackupInventory other) => new(
        $"the newest main group is in {newest.Name}, but {NameOf(group)} is only in {other.Name}. The two cannot be combined. "
        + $"{ToUse(other)}. Afterwards, keva restore FILE --prefix PREFIX --replace brings newer keys back");

    public static ClusterRecoveryException LosesPart(string part, BackupInventory newest) => new(
        $"{NameOf(part)} is missing in {newest.Name}, and in all other backups, so its keys would look deleted. {ToUse(newest)}");

    public static ClusterRecoveryException RolledBack(BackupInventory abandoned, BackupInventory later) => new(
        $"the cluster's data was rolled back: the higher revision is in {abandoned.Name}, but the later term and time are in "
        + $"{later.Name}. The two cannot be combined. {ToUse(later)}");

    private static string ToUse(BackupInventory backup) => backup.IsOnNode
        ? $"To go on with {backup.Name}, {RecoveryAdvice.Set("source", backup.Place)}"
        : $"To go on with {backup.Name}, leave the other backup out";

    private static string NameOf(string group) => group == RaftGroup.MainName ? "the main group" : NameList.JoinSpaces([group]);
}
