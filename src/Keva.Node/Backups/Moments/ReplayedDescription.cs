using System.Text;
using Keva.Api;
using Keva.Node.Backups.Files;
using Keva.Node.Base;
using Keva.Store;
using Keva.Store.Backups;
using Keva.Store.Spaces;

namespace Keva.Node.Backups.Moments;

/// <summary>
/// Follows the groups and the rules from a backup to a later moment. The groups' log entries may be a little too early, but never too late.
/// So a repair never takes the built backup for newer than it is.
/// </summary>
internal sealed class ReplayedDescription(RestorePoint point)
{
    private readonly BackupDescription start = point.Backup.Description;
    private readonly Dictionary<uint, GroupPosition> positions = [];
    private readonly SortedSet<string> versioned = new(point.Backup.Description.Versioned ?? [], StringComparer.Ordinal);
    private GroupList? groups;

    public void Add(in Change change)
    {
        if (change.Revision <= start.Revision || change.Revision > point.Moment.Revision)
        {
            return;
        }

        if (change.Kind == ChangeKind.Groups)
        {
            groups = GroupList.Decode(change.Value.ToArray());
        }
        else if (change.Kind == ChangeKind.Applied && GroupPosition.Decode(change.Value.ToArray()) is { } position)
        {
            positions[position.Group] = position;
        }
        else if (change.IsOfKey && change.Key.StartsWith(SystemKeys.VersionRules.Span))
        {
            var prefix = Encoding.UTF8.GetString(change.Key[SystemKeys.VersionRules.Length..]);
            _ = change.Kind == ChangeKind.Set ? versioned.Add(prefix) : versioned.Remove(prefix);
        }
    }

    public BackupDescription Build()
    {
        var spaces = groups?.Groups.Where(group => group.IsInUse).Select(Describe) ?? start.Groups;
        var description = start.With([.. spaces.Select(WithPosition)], groups?.Wanted).WithVersioned([.. versioned]);
        return description with
        {
            Time = point.Moment.Time.UtcDateTime,
            Revision = point.Moment.Revision,
            Release = NodeVersion.Text,
            Main = positions.GetValueOrDefault(RaftGroup.Main.Number) is { } main ? new LogEntryModel(main.Term, main.Index) : start.Main,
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

    private BackupSpace WithPosition(BackupSpace space) =>
        positions.GetValueOrDefault(space.Group) is { } last ? space with { LastTerm = last.Term, LastIndex = last.Index } : space;
}
