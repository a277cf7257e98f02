using Keva.Api;
using Keva.Node.Backups.Files;
using Keva.Store.Layouts;

namespace Keva.Node.Recovery.Repairs;

/// <summary>What a backup has.</summary>
/// <param name="Keys">The number of keys that belong to each Raft group now, by the group's name.</param>
internal sealed record BackupInventory(BackupDescription Description, IReadOnlyDictionary<string, long> Keys)
{
    /// <summary>Where the backup is: the path of its file, or the name of the node that has it.</summary>
    public string Place { get; init; } = "";

    /// <summary>Whether <see cref="Place"/> is a node. Only that node can read the backup.</summary>
    public bool IsOnNode { get; init; }

    /// <summary>
    /// Whether the operator has named the backup's cluster or node. A foreign backup then replaces the replicas of lost groups, and any
    /// backup wins if the sources do not show which is newer.
    /// </summary>
    public bool IsPreferred { get; init; }

    /// <summary>For a new cluster: the groups that come from earlier backups. The description includes them.</summary>
    public IReadOnlyList<GroupSource> Fillers { get; init; } = [];

    public string Name => IsOnNode ? $"the backups of {Place}" : $"the backup {Place}";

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
        new(group, SourceKind.Backup, Node: null, Keys.GetValueOrDefault(group), TimeOf(group)) { Backup = this };

    /// <summary>When the group had the keys that are in the backup.</summary>
    public DateTimeOffset TimeOf(string group) => Description.Find(group)?.From is { } earlier
        ? new DateTimeOffset(earlier.Time.Ticks, TimeSpan.Zero)
        : Description.TakenAt;

    /// <summary>Whether the backup was taken with exactly these Raft groups and rules, so that each key has the same owner.</summary>
    /// <param name="layout">Null if the cluster has never moved keys.</param>
    public bool HasLayout(IEnumerable<StoredGroupModel> spaces, Layout? layout)
    {
        var groups = Description.Groups.Select(saved => (saved.Prefix, saved.Group)).ToHashSet();
        var rules = layout?.Rules.All.Select(BackupRule.Of) ?? [];
        return groups.SetEquals(spaces.Select(space => (space.Name, space.Group))) && rules.SequenceEqual(Description.Rules ?? []);
    }

    /// <summary>Whether the backup can fill the group. A group that was founded later has its keys elsewhere in the backup.</summary>
    public bool Has(string group) => Description.Find(group) is { } saved
        ? !saved.IsMissing
        : BackupSpace.IsPartName(group) || Keys.ContainsKey(group);

    /// <summary>Whether the backup's logs are unrelated to the node's, as they are even after a restore of this backup.</summary>
    public bool IsForeignTo(SurvivingNode node) => Description.ClusterId != node.ClusterId && !node.IsRecoveredFrom(Description.ClusterId);

    /// <summary>Whether the backup certainly has all writes of a replica in the node's cluster.</summary>
    public bool Covers(SurvivingNode node, StoredGroupModel group, ReplicaModel replica) =>
        !IsForeignTo(node)
        && Description.Find(group.Name) is { IsMissing: false }
        && Description.HasAllKeysOf(group.Name)
        && SourceState.Of(this, group.Name).Includes(SourceState.Of(node.Name, group.Group, replica));

    /// <summary>Whether the backup lacks all keys of the space, because of <c>backup.changes-without</c>.</summary>
    public bool LeavesOut(string group) =>
        !BackupSpace.IsPartName(group) && LeftOut.Any(prefix => group.StartsWith(prefix, StringComparison.Ordinal));
}
