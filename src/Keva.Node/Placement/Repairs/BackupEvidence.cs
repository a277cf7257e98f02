using Keva.Api;
using Keva.Node.Copies;
using Keva.Node.Placement.Backups;

namespace Keva.Node.Placement.Repairs;

/// <summary>What a backup has.</summary>
/// <param name="Keys">The number of keys that belong to each Raft group now, by the group's name.</param>
internal sealed record BackupEvidence(BackupDescription Description, IReadOnlyDictionary<string, long> Keys)
{
    /// <summary>Reads and checks the whole backup.</summary>
    /// <exception cref="IOException">The backup is incomplete or damaged.</exception>
    public static async Task<BackupEvidence> ReadAsync(BackupReader backup, RepairPlanner planner, CancellationToken cancellation)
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

        return new BackupEvidence(description, keys);
    }

    public GroupSource SourceOf(string group) =>
        new(group, SourceKind.Backup, Node: null, Keys.GetValueOrDefault(group), Description.TakenAt);

    /// <summary>Whether the backup can fill the group. A group that was founded later has its keys elsewhere in the backup.</summary>
    public bool Has(string group) => Find(group) is { } saved
        ? !saved.IsMissing
        : BackupSpace.IsPartName(group) || Keys.ContainsKey(group);

    /// <summary>Whether the backup has writes of group 0 that the node lacks.</summary>
    public bool IsNewerThan(SurvivingNode node) => Description.Main is { } saved && Description.ClusterId == node.ClusterId
        ? saved.IsAfter(node.Main!.Last)
        : Description.TakenAt > node.Main!.NewestAt;

    /// <summary>Positive if the backup has a later state of the space or part, 0 if it has the same one, and otherwise negative.</summary>
    public int CompareWith(StoredGroupModel group, ReplicaModel replica) => Find(group.Name) switch
    {
        null or { IsMissing: true } => -1,

        // A rebuilt group has a higher number, and a log of its own.
        var saved when saved.Group != group.Group => saved.Group.CompareTo(group.Group),
        var saved => (saved.LastTerm, saved.LastIndex).CompareTo((replica.Last.Term, replica.Last.Index)),
    };

    private BackupSpace? Find(string group) => Description.Groups.FirstOrDefault(saved => saved.Prefix == group);
}
