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

    /// <summary>Whether the operator has named the id of a foreign backup, so that it replaces the replicas of lost groups.</summary>
    public bool IsPreferred { get; init; }

    public bool HasAllParts => !Description.MissingParts.Any();

    /// <summary>Greater for a later group 0. Without one order of revisions, two backups may have the same revision.</summary>
    public (long Revision, long? Term, long? Index) MainPosition => (Description.Revision, Description.Main?.Term, Description.Main?.Index);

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
        new(group, SourceKind.Backup, Node: null, Keys.GetValueOrDefault(group), Description.TakenAt) { Backup = this };

    /// <summary>Of two backups of one cluster, the one with the greater result has the later state of the space or part.</summary>
    public (uint Group, long Term, long Index, long Revision) PositionOf(string group)
    {
        var saved = Find(group);
        return (saved?.Group ?? 0, saved?.LastTerm ?? 0, saved?.LastIndex ?? 0, Description.Revision);
    }

    /// <summary>
    /// A backup that was built from changes may understate its log positions. With one order of revisions, it is still newer than the
    /// cluster's backups with a lower revision. So the result has their positions wherever these are later than its own.
    /// </summary>
    public BackupInventory WithPositionsFrom(IEnumerable<BackupInventory> backups)
    {
        var raised = Description;
        foreach (var earlier in backups.Where(Follows))
        {
            var main = earlier.Description.Main;
            raised = raised with
            {
                Main = raised.Main is { } own && main is not null && Inherits(own, main, earlier) ? main : raised.Main,
                Spaces = raised.Spaces?.Select(space => Raise(space, earlier)).ToArray(),
                Parts = raised.Parts?.Select(part => Raise(part, earlier)).ToArray(),
            };
        }

        return this with { Description = raised };
    }

    /// <summary>Whether the backup was taken with exactly these Raft groups and rules, so that each key has the same owner.</summary>
    /// <param name="layout">Null if the cluster has never moved keys.</param>
    public bool HasLayout(IEnumerable<StoredGroupModel> spaces, Layout? layout)
    {
        var groups = Description.Groups.Select(saved => (saved.Prefix, saved.Group)).ToHashSet();
        var rules = layout?.Rules.All.Select(BackupRule.Of) ?? [];
        return groups.SetEquals(spaces.Select(space => (space.Name, space.Group))) && rules.SequenceEqual(Description.Rules ?? []);
    }

    /// <summary>Whether the backup can fill the group. A group that was founded later has its keys elsewhere in the backup.</summary>
    public bool Has(string group) => Find(group) is { } saved
        ? !saved.IsMissing
        : BackupSpace.IsPartName(group) || Keys.ContainsKey(group);

    /// <summary>Whether the backup's logs are unrelated to the node's, as they are even after a restore of this backup.</summary>
    public bool IsForeignTo(SurvivingNode node) => Description.ClusterId != node.ClusterId && !node.IsRecoveredFrom(Description.ClusterId);

    /// <summary>Whether the backup is a better source for group 0 than the node's replica.</summary>
    public bool ReplacesMain(SurvivingNode node)
    {
        if (IsForeignTo(node))
        {
            return IsPreferred;
        }

        // A recovery begins a new log of group 0, and raises its revision. If the recovery broke off, the node still has its old log.
        if (Description.ClusterId != node.ClusterId && !(Description.Revision > node.Main!.Revision))
        {
            return false;
        }

        return Description.Main is { } saved ? saved.IsAfter(node.Main!.Last) : Description.TakenAt > node.Main!.NewestAt;
    }

    /// <summary>Whether the backup is a better source for the space or part than a usable replica in the node's cluster.</summary>
    public bool Replaces(SurvivingNode node, StoredGroupModel group, ReplicaModel replica) =>
        !LeavesOut(group.Name) && (IsForeignTo(node) ? IsPreferred : CompareWith(group, replica) > 0);

    /// <summary>Whether the backup certainly has all writes of a replica in the node's cluster.</summary>
    public bool Covers(SurvivingNode node, StoredGroupModel group, ReplicaModel replica) =>
        !IsForeignTo(node) && Description.HasAllKeysOf(group.Name) && CompareWith(group, replica) >= 0;

    private bool LeavesOut(string group) =>
        !BackupSpace.IsPartName(group) && LeftOut.Any(prefix => group.StartsWith(prefix, StringComparison.Ordinal));

    private bool Follows(BackupInventory other) =>
        Description.Ordered == true
        && other.Description.Ordered == true
        && other.Description.ClusterId == Description.ClusterId
        && other.Description.Revision < Description.Revision;

    // A lower revision with a later term and a later time shows a rollback. Then this backup is of the abandoned history.
    private bool Inherits(LogEntryModel own, LogEntryModel other, BackupInventory earlier) =>
        other.IsAfter(own) && (other.Term == own.Term || earlier.Description.Time <= Description.Time);

    private BackupSpace Raise(BackupSpace own, BackupInventory earlier)
    {
        if (own.IsMissing || LeavesOut(own.Prefix) || earlier.Find(own.Prefix) is not { } other || other.Group != own.Group)
        {
            return own;
        }

        var inherits = Inherits(new(own.LastTerm, own.LastIndex), new(other.LastTerm, other.LastIndex), earlier);
        return inherits ? own with { LastTerm = other.LastTerm, LastIndex = other.LastIndex } : own;
    }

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
