using Keva.Api;
using Keva.Node.Copies;
using Keva.Node.Placement.Backups;

namespace Keva.Node.Recovery.Repairs;

/// <summary>What a backup has.</summary>
/// <param name="Keys">The number of keys that belong to each Raft group now, by the group's name.</param>
internal sealed record BackupInventory(BackupDescription Description, IReadOnlyDictionary<string, long> Keys)
{
    /// <summary>Whether the operator has named the id of a foreign backup, so that it replaces the replicas of lost groups.</summary>
    public bool IsPreferred { get; init; }

    /// <summary>If the backup was built from changes: the prefixes whose keys it lacks.</summary>
    public IReadOnlyList<string> LeftOut => Description.Without ?? [];

    /// <summary>Reads and checks the whole backup.</summary>
    /// <exception cref="IOException">The backup is incomplete or damaged.</exception>
    public static async Task<BackupInventory> ReadAsync(BackupReader backup, RepairPlanner planner, CancellationToken cancellation)
    {
        var description = await backup.BeginAsync(cancellation);
        var keys = new Dictionary<string, long>(StringComparer.Ordinal);
        while (await backup.ReadAsync(cancellation) is { } records)
        {
            foreach (var record in records)
            {
                if (record.IsOfUser)
                {
                    var group = planner.OwnerOf(record.Key);
                    keys[group] = keys.GetValueOrDefault(group) + 1;
                }
            }
        }

        return new BackupInventory(description, keys);
    }

    public GroupSource SourceOf(string group) =>
        new(group, SourceKind.Backup, Node: null, Keys.GetValueOrDefault(group), Description.TakenAt);

    /// <summary>Whether the backup can fill the group. A group that was founded later has its keys elsewhere in the backup.</summary>
    public bool Has(string group) => Find(group) is { } saved
        ? !saved.IsMissing
        : BackupSpace.IsPartName(group) || Keys.ContainsKey(group);

    /// <summary>Whether the backup's logs are unrelated to the node's, as they are even after a restore of this backup.</summary>
    public bool IsForeignTo(SurvivingNode node) => Description.ClusterId != node.ClusterId && !node.IsRecoveredFrom(Description.ClusterId);

    /// <summary>Whether the backup is a better source for group 0 than the node's replica.</summary>
    public bool ReplacesMain(SurvivingNode node)
    {
        // A recovery begins a new log of group 0, so only the current id makes the positions comparable.
        if (Description.ClusterId != node.ClusterId)
        {
            return IsPreferred && IsForeignTo(node);
        }

        return Description.Main is { } saved ? saved.IsAfter(node.Main!.Last) : Description.TakenAt > node.Main!.NewestAt;
    }

    /// <summary>Whether the backup is a better source for the space or part than a usable replica in the node's cluster.</summary>
    public bool Replaces(SurvivingNode node, StoredGroupModel group, ReplicaModel replica) =>
        !LeftOut.Any(prefix => !BackupSpace.IsPartName(group.Name) && group.Name.StartsWith(prefix, StringComparison.Ordinal))
        && (IsForeignTo(node) ? IsPreferred : CompareWith(group, replica) > 0);

    /// <summary>Whether the backup certainly has all writes of a replica in the node's cluster.</summary>
    public bool Covers(SurvivingNode node, StoredGroupModel group, ReplicaModel replica) =>
        !IsForeignTo(node) && Description.HasAllKeysOf(group.Name) && CompareWith(group, replica) >= 0;

    /// <summary>Positive if the backup has a later state of the space or part, 0 if it has the same one, and otherwise negative.</summary>
    private int CompareWith(StoredGroupModel group, ReplicaModel replica) => Find(group.Name) switch
    {
        null or { IsMissing: true } => -1,

        // A rebuilt group has a higher number, and a log of its own.
        var saved when saved.Group != group.Group => saved.Group.CompareTo(group.Group),
        var saved => (saved.LastTerm, saved.LastIndex).CompareTo((replica.Last.Term, replica.Last.Index)),
    };

    private BackupSpace? Find(string group) => Description.Groups.FirstOrDefault(saved => saved.Prefix == group);
}
