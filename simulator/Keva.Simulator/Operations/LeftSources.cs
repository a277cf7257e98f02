using Keva.Api;
using Keva.Node.Backups.Files;
using Keva.Node.Recovery.Repairs;
using Keva.Store.Layouts;
using Keva.Store.Spaces;

namespace Keva.Simulator.Operations;

/// <summary>
/// Says whether the sources after a loss can be combined, so that each Raft group gets its newest state. It uses none of the product's
/// comparisons, and assumes files of this release.
/// </summary>
/// <param name="survivors">The nodes with a replica of group 0.</param>
/// <param name="backups">The newest state in the backups of each node.</param>
internal sealed class LeftSources(IReadOnlyList<ReplicasModel> survivors, IReadOnlyList<BackupDescription> backups)
{
    private IEnumerable<StoredGroupModel> Replicas => survivors.SelectMany(node => node.Groups).Where(group => group.Replica is not null);

    public bool CanBeCombined()
    {
        if (backups.Any(backup => Replicas.Any(replica => EndsWithin(replica, backup))))
        {
            return false;
        }

        var newest = backups.MaxBy(backup => (backup.Revision, backup.Main!.Term, backup.Main.Index, backup.IsComplete));
        var basis = survivors.MaxBy(node => (MainOf(node).Last.Term, MainOf(node).Last.Index));
        if (newest is null || (basis is not null && CanTakeEachGroupByItself(basis, newest)))
        {
            return true;
        }

        // A new cluster begins on one node, which has only its own files.
        return newest.Groups.All(saved => HasNewestState(newest, saved));
    }

    private static ReplicaModel MainOf(ReplicasModel node) => node.Groups[0].Replica!;

    private static Layout? LayoutOf(ReplicaModel replica) => LayoutCodec.DecodeRecord(replica.Layout)?.Layout;

    /// <summary>Then each of the two may have a change that the other one lacks.</summary>
    private static bool EndsWithin(StoredGroupModel replica, BackupDescription backup)
    {
        var saved = backup.Groups.FirstOrDefault(one => one.Group == replica.Group);
        var first = replica.Name == RaftGroup.MainName ? backup.Main : saved?.Last;
        var last = replica.Replica!.Last;
        return first is not null && last.IsAfter(first) && backup.UpperBoundOf(replica.Name)?.IsAfter(last) == true;
    }

    /// <summary>That needs a survivor with the newest group 0, or one that gives each key to the same group as the backup does.</summary>
    private bool CanTakeEachGroupByItself(ReplicasModel basis, BackupDescription newest)
    {
        var main = MainOf(basis);
        if (backups.All(backup => !(backup.UpperBoundOf(RaftGroup.MainName) ?? backup.Main!).IsAfter(main.Last)))
        {
            return true;
        }

        var layout = LayoutOf(main);
        var hasMove = layout is not null && (!layout.IsSettled || Replicas.Any(one => LayoutOf(one.Replica!)?.Number > layout.Number));
        var groups = basis.Groups.Skip(1).ToArray();
        var hasSameGroups = groups.Select(group => group.Group).Order().SequenceEqual(newest.Groups.Select(saved => saved.Group).Order());
        var hasSameRules = (layout?.Rules.All.Select(BackupRule.Of) ?? []).SequenceEqual(newest.Rules ?? []);
        return !hasMove && hasSameGroups && hasSameRules && groups.All(group => group.Refill is null);
    }

    private bool HasNewestState(BackupDescription newest, BackupSpace saved)
    {
        var others = backups.Where(backup => backup.Find(saved.Prefix) is { IsMissing: false });
        if (saved.IsMissing ? saved.IsPart || others.Any() : others.Any(backup => HasLaterState(backup, newest, saved)))
        {
            return false;
        }

        // A group that has kept its majority elects a leader after the loss, and so gets a later entry.
        var replicas = Replicas.Where(one => one.Name == saved.Prefix).Select(one => one.Replica!).ToArray();
        return !replicas.Any(replica => replica.Last.IsAfter(saved.Last) || replica.Voters.All(set => replicas.Length > set.Count / 2));
    }

    private static bool HasLaterState(BackupDescription backup, BackupDescription newest, BackupSpace saved) =>
        backup.RevisionOf(saved.Prefix) > newest.RevisionOf(saved.Prefix) && HasLaterEntry(backup, saved);

    private static bool HasLaterEntry(BackupDescription backup, BackupSpace saved)
    {
        var other = backup.Find(saved.Prefix)!;
        return other.Group != saved.Group || (backup.UpperBoundOf(saved.Prefix) ?? other.Last).IsAfter(saved.Last);
    }
}
