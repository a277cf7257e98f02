using System.Text;
using Keva.Api;
using Keva.Node.Backups.Files;
using Keva.Node.Base;
using Keva.Store;
using Keva.Store.Backups;
using Keva.Store.Spaces;

namespace Keva.Node.Backups.Moments;

/// <summary>Follows the groups, their positions and the rules from a backup to a later moment.</summary>
internal sealed class ReplayedDescription(RestorePoint point)
{
    private readonly BackupDescription start = point.Backup.Description;
    private readonly Dictionary<uint, ReplayedPosition> positions = [];
    private readonly SortedSet<string> versioned = new(point.Backup.Description.Versioned ?? [], StringComparer.Ordinal);
    private GroupList? groups;
    private bool hasExactPositions;

    // Whether the moment has a change that no position follows. Up to release 1.3.0, that happens while a node is behind a group.
    private bool hasUnplacedChange;

    public void Add(in Change change)
    {
        if (change.Kind == ChangeKind.Applied)
        {
            var position = PositionRecord.From(change);
            PositionOf(position.Group).Add(position);
            hasExactPositions |= position.IsExact;
            hasUnplacedChange = false;
            return;
        }

        if (change.Revision <= start.Revision || change.Revision > point.Moment.Revision)
        {
            return;
        }

        hasUnplacedChange |= change.Kind is ChangeKind.Set or ChangeKind.Deleted or ChangeKind.Expired or ChangeKind.RangeDeleted;
        if (change.Kind == ChangeKind.Groups)
        {
            groups = GroupList.Decode(change.Value.ToArray());
        }
        else if (change.IsOfKey && change.Key.StartsWith(SystemKeys.VersionRules.Span))
        {
            var prefix = Encoding.UTF8.GetString(change.Key[SystemKeys.VersionRules.Length..]);
            _ = change.Kind == ChangeKind.Set ? versioned.Add(prefix) : versioned.Remove(prefix);
        }
    }

    public BackupDescription Build()
    {
        var spaces = (groups?.Groups.Where(group => group.IsInUse).Select(Describe) ?? start.Groups).ToArray();
        var description = start.With([.. spaces.Select(WithPosition)], groups?.Wanted).WithVersioned([.. versioned]);
        return description with
        {
            Time = point.Moment.Time.UtcDateTime,
            Revision = point.Moment.Revision,
            Release = NodeVersion.Text,
            Main = start.Main is null ? null : PositionOf(RaftGroup.Main.Number).LastFrom(start.Main),
            UpperBounds = FindUpperBounds(spaces),
            Rules = groups is null ? start.Rules : description.Rules,
            Ordered = groups is { Groups.Count: > 0 } ? true : start.Ordered,
            Chain = null,
            Without = point.Backup.Without is [_, ..] without ? without : null,
        };
    }

    private BackupSpace Describe(ListedGroup group)
    {
        var known = start.Groups.FirstOrDefault(space => space.Group == group.Start.Group)
            ?? new BackupSpace(group.Name, group.Start.Group, group.Start.Term, group.Start.Index, IsMissing: false);
        return known with { Replicas = group.HasManyReplicas ? Space.ManyReplicas : 0 };
    }

    private BackupSpace WithPosition(BackupSpace space)
    {
        var last = PositionOf(space.Group).LastFrom(space.Last);
        return space with { LastTerm = last.Term, LastIndex = last.Index };
    }

    /// <param name="spaces">With their positions at the start.</param>
    private Dictionary<string, LogEntryModel> FindUpperBounds(BackupSpace[] spaces)
    {
        var bounds = new Dictionary<string, LogEntryModel>(StringComparer.Ordinal);
        Add(RaftGroup.MainName, RaftGroup.Main.Number, start.Main ?? new(0, 0));
        foreach (var space in spaces)
        {
            Add(space.Prefix, space.Group, space.Last);
        }

        return bounds;

        void Add(string name, uint group, LogEntryModel first)
        {
            // The backup at the start may end within a batch, too. A change does not say which group has made it.
            var last = PositionOf(group).LastFrom(first);
            var replayed = hasUnplacedChange && !hasExactPositions ? BackupDescription.NoBound : PositionOf(group).UpperBoundFrom(first);
            var earlier = group == RaftGroup.Main.Number || start.Find(name)?.Group == group ? start.UpperBoundOf(name) : null;
            var bound = LogEntryModel.Max(replayed ?? last, earlier ?? last);
            if (bound.IsAfter(last))
            {
                bounds[name] = bound;
            }
        }
    }

    private ReplayedPosition PositionOf(uint group)
    {
        if (!positions.TryGetValue(group, out var position))
        {
            position = new ReplayedPosition(point.Moment.Revision);
            positions[group] = position;
        }

        return position;
    }
}
