using Keva.Api;
using Keva.Node.Backups.Files;
using Keva.Node.Backups.Moments;
using Keva.Store.Spaces;

namespace Keva.Node.Recovery.Repairs;

/// <summary>
/// Finds the source with the newest state of a Raft group that has lost its majority: its best replica, or one of the backups. If the
/// sources do not show which is newest, a method throws one of the <see cref="SourceRefusals"/>.
/// </summary>
internal sealed class SourceChoice(IReadOnlyList<BackupInventory> inventories)
{
    private readonly BackupInventory[] backups = [.. inventories.OrderBy(backup => backup.Place, StringComparer.Ordinal)];

    public bool HasBackups => backups.Length > 0;

    /// <summary>Returns null if all backups are of the node's cluster, or of a former one.</summary>
    public BackupInventory? FindForeignTo(SurvivingNode node) => Array.Find(backups, backup => backup.IsForeignTo(node));

    /// <summary>Returns null if the node's replica is the best source for group 0.</summary>
    public BackupInventory? ForMain(SurvivingNode node)
    {
        var usable = UsableForMain(node);

        // The logs of another cluster cannot be compared, and the oldest releases have stated no position.
        if (Array.Find(usable, backup => backup.IsForeignTo(node) || IsNewerByTime(backup, node.Main!)) is { } incomparable)
        {
            return incomparable;
        }

        return Newest(RaftGroup.MainName, usable, SourceState.Of(node.Name, RaftGroup.Main.Number, node.Main!));
    }

    /// <summary>Returns null if the replica is the best source for the space or part, or if there is no source.</summary>
    /// <param name="node">The node whose group 0 the cluster continues.</param>
    /// <param name="replica">The best replica; null if none has all keys of the group.</param>
    /// <param name="isDrained">Whether all keys have moved away from the group, so that backups no longer list it.</param>
    public BackupInventory? ForGroup(SurvivingNode node, string group, SourceState? replica, bool isDrained)
    {
        var usable = Array.FindAll(backups, backup => backup.Has(group) || isDrained);
        var withKeys = Array.FindAll(usable, backup => !backup.LeavesOut(group));
        if (replica is not null || withKeys.Length > 0)
        {
            usable = withKeys;
        }

        var foreign = Array.FindAll(usable, backup => backup.IsForeignTo(node));
        if (Array.FindAll(foreign, backup => backup.IsPreferred) is [_, ..] preferred)
        {
            return Newest(group, preferred, replica: null);
        }

        var own = Array.FindAll(usable, backup => !backup.IsForeignTo(node));
        return Newest(group, replica is null && own.Length == 0 ? foreign : own, replica);
    }

    /// <summary>Returns the newest backup. The groups that it lacks come from earlier backups.</summary>
    /// <param name="node">The node whose group 0 a backup replaces; null if no node has data.</param>
    public BackupInventory ForNewCluster(SurvivingNode? node)
    {
        var usable = node is null ? backups : UsableForMain(node);
        if (Array.FindAll(usable, backup => backup.IsPreferred) is [_, ..] preferred)
        {
            usable = preferred;
        }

        var newest = usable.MaxBy(backup => backup.Description.Recency)!;
        var combination = new BackupCombination([newest.Description, .. usable.Select(backup => backup.Description)]);
        List<GroupSource> fillers = [];
        foreach (var group in newest.Description.Groups.Select(saved => saved.Prefix).Prepend(RaftGroup.MainName))
        {
            var others = Array.FindAll(usable, backup => group == RaftGroup.MainName || backup.Has(group));
            var source = Array.Find(usable, backup => ReferenceEquals(backup.Description, combination.SourceOf(group)));
            if (source is null)
            {
                RequireThatGroupCanWait(group, newest, others);
                continue;
            }

            RequireNewest(group, newest, source, others);
            if (!ReferenceEquals(source, newest))
            {
                // A new cluster begins on one node, which has only its own files.
                fillers.Add(newest.IsOnNode ? throw SourceRefusals.LacksGroup(group, newest, source) : source.SourceOf(group));
            }
        }

        return newest with { Description = combination.Describe(), Fillers = [.. fillers.Select(filler => filler with { Keys = null })] };
    }

    private static bool IsNewerByTime(BackupInventory backup, ReplicaModel main) =>
        backup.Description is { Main: null } description && description.TakenAt > main.NewestAt;

    private static BackupInventory? Newest(string group, BackupInventory[] candidates, SourceState? replica)
    {
        // Of equal sources, the replica comes first: it also has the keys of sessions, and the keys that backups leave out.
        var states = candidates.Select(backup => SourceState.Of(backup, group))
            .OrderByDescending(state => (state.Group, state.Last.Term, state.Last.Index, state.Revision))
            .Prepend(replica)
            .OfType<SourceState>()
            .ToArray();
        if (states.MaxBy(state => IncludedIn(state, states).Count) is not { } best)
        {
            return null;
        }

        if (states.Except(IncludedIn(best, states)).FirstOrDefault() is not { } rival)
        {
            return best.Backup;
        }

        var (later, other) = rival.Backup is not null && (best.Backup is null || rival.Revision > best.Revision)
            ? (rival, best)
            : (best, rival);
        return Array.Exists(candidates, backup => backup.IsPreferred) ? later.Backup : throw SourceRefusals.Undecided(group, later, other);
    }

    /// <summary>The states that this state includes, also by way of other states.</summary>
    private static List<SourceState> IncludedIn(SourceState state, SourceState[] all)
    {
        List<SourceState> included = [state];
        for (var i = 0; i < included.Count; i++)
        {
            included.AddRange([.. all.Except(included).Where(included[i].Includes)]);
        }

        return included;
    }

    /// <summary>A missing space waits for its keys, but the keys of a missing part would look deleted.</summary>
    private static void RequireThatGroupCanWait(string group, BackupInventory newest, BackupInventory[] others)
    {
        var listing = others.Where(backup => backup.Description.Find(group) is not null).MaxBy(backup => backup.Description.Recency);
        var isPart = BackupSpace.IsPartName(group);
        if (listing is not null && (isPart || newest.IsOnNode))
        {
            throw SourceRefusals.LacksGroup(group, newest, listing);
        }

        // A restore by hand asks for that consent itself.
        if (isPart && newest is { IsOnNode: true, IsPreferred: false })
        {
            throw SourceRefusals.LosesPart(group, newest);
        }
    }

    private static void RequireNewest(string group, BackupInventory newest, BackupInventory source, BackupInventory[] others)
    {
        var chosen = SourceState.Of(source, group);
        foreach (var backup in others.Where(backup => backup.Description.ClusterId == source.Description.ClusterId))
        {
            // An idle group has a later position after each election. With a later time, too, that shows a rollback.
            var other = SourceState.Of(backup, group);
            var isLaterHistory = other.Last.Term > chosen.UpperBound.Term && other.Revision < chosen.Revision
                && backup.TimeOf(group) > source.TimeOf(group) + Rollbacks.MaxSkew;
            if (isLaterHistory)
            {
                throw SourceRefusals.RolledBack(source, backup);
            }

            if (!ReferenceEquals(backup, source) && !chosen.Includes(other) && !chosen.Follows(other))
            {
                throw SourceRefusals.CannotCombine(group, newest, backup);
            }
        }
    }

    private BackupInventory[] UsableForMain(SurvivingNode node) => Array.FindAll(backups, backup =>
    {
        if (backup.IsForeignTo(node))
        {
            return backup.IsPreferred;
        }

        // A recovery begins a new log of group 0, and raises its revision. If the recovery broke off, the node still has its old log.
        return backup.Description.ClusterId == node.ClusterId || backup.Description.Revision > node.Main!.Revision;
    });
}
