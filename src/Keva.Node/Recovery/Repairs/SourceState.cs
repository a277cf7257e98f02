using Keva.Api;
using Keva.Node.Backups.Files;
using Keva.Store.Spaces;

namespace Keva.Node.Recovery.Repairs;

/// <summary>How much of one Raft group's log a replica or a backup has.</summary>
/// <param name="Group">The group's number. A rebuilt group has a higher number, and a log of its own.</param>
/// <param name="Last">The source has all changes up to this entry.</param>
/// <param name="UpperBound">The source has no change after this entry.</param>
internal sealed record SourceState(uint Group, LogEntryModel Last, LogEntryModel UpperBound)
{
    private static readonly LogEntryModel NoEntry = new(0, 0);

    /// <summary>Null for a replica.</summary>
    public BackupInventory? Backup { get; private init; }

    /// <summary>For a backup: the revision of the group's keys.</summary>
    public long Revision { get; private init; }

    /// <summary>Names the source for an operator.</summary>
    public string Name { get; private init; } = "";

    public static SourceState Of(string node, uint group, ReplicaModel replica) =>
        new(group, replica.Last, replica.Last) { Name = $"the replica on {node}" };

    /// <summary>
    /// A backup that does not list the group is from before the group's first entry, or from after its keys have left. That backup has no
    /// position in the group's log, and neither has a combination that has taken the group from it.
    /// </summary>
    public static SourceState Of(BackupInventory backup, string group)
    {
        var description = backup.Description;
        var saved = description.Find(group);
        var last = (group == RaftGroup.MainName ? description.Main : saved?.Last) ?? NoEntry;
        var number = saved is null or { From: not null, LastIndex: 0 } ? 0 : saved.Group;
        return new SourceState(number, last, description.UpperBoundOf(group) ?? last)
        {
            Backup = backup,
            Revision = description.RevisionOf(group),
            Name = backup.Name,
        };
    }

    /// <summary>Whether this source certainly has all changes that the other one has.</summary>
    public bool Includes(SourceState other)
    {
        if (Group != other.Group)
        {
            return Group > other.Group;
        }

        if (Backup is not null && other.Backup is not null && Last == NoEntry && other.Last == NoEntry)
        {
            return Revision >= other.Revision;
        }

        // Where the ranges of two backups overlap, their revisions decide.
        var overlaps = !other.Last.IsAfter(UpperBound);
        return !other.UpperBound.IsAfter(Last) || (overlaps && Follows(other));
    }

    /// <summary>Whether both sources are backups in one order of revisions, and this backup is not the earlier one.</summary>
    public bool Follows(SourceState other) =>
        Backup?.Description is { } own
        && other.Backup?.Description is { } others
        && own.ClusterId == others.ClusterId
        && HasOneRevision(own)
        && HasOneRevision(others)
        && Revision >= other.Revision;

    private static bool HasOneRevision(BackupDescription backup) => backup.Ordered == true || !backup.Groups.Any();
}
