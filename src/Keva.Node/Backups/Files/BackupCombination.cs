using System.Globalization;
using System.Text;
using Keva.Api;
using Keva.Node.Base.Text;
using Keva.Store.Layouts;
using Keva.Store.Spaces;

namespace Keva.Node.Backups.Files;

/// <summary>
/// Fills the spaces and parts that the newest backup lacks from earlier backups. So the result has the newest state of each Raft group,
/// but shows no single moment.
/// </summary>
internal sealed class BackupCombination
{
    // The newest first.
    private readonly BackupDescription[] backups;

    // Null if the newest backup does not say which keys it lacks.
    private readonly Layout? layout;

    /// <param name="descriptions">Of equally new backups, the first one counts.</param>
    public BackupCombination(IEnumerable<BackupDescription> descriptions)
    {
        backups = [.. descriptions.OrderByDescending(backup => backup.Recency)];
        layout = Newest.FindLayout();
    }

    public BackupDescription Newest => backups[0];

    /// <summary>The backup that gives the group its keys; null if none can.</summary>
    public BackupDescription? SourceOf(string group) => Newest.Find(group) is { IsMissing: true }
        ? backups.Where(backup => CanFill(backup, group)).MaxBy(backup => backup.RevisionOf(group))
        : Newest;

    /// <summary>Names each backup that has a later state of a group than the result.</summary>
    public IEnumerable<string> DescribeSkipped() =>
        from saved in Newest.Groups
        let taken = SourceOf(saved.Prefix)?.RevisionOf(saved.Prefix) ?? -1
        from backup in backups
        where backup.Find(saved.Prefix) is { IsMissing: false } && backup.RevisionOf(saved.Prefix) > taken
        select string.Create(
            CultureInfo.InvariantCulture,
            $"the backup of revision {backup.Revision} has a later state of {NameList.JoinSpaces([saved.Prefix])}, "
            + $"but cannot be combined with the backup of revision {Newest.Revision}");

    /// <summary>The Raft group that had the key in the newest backup. Without a known layout, that backup gives all keys.</summary>
    public string OwnerOf(ReadOnlySpan<byte> key) => layout?.OwnerOf(key) ?? RaftGroup.MainName;

    public BackupDescription Describe()
    {
        var filled = Newest.Groups.Where(group => group.IsMissing && SourceOf(group.Prefix) is not null)
            .ToDictionary(group => group.Prefix, group => SourceOf(group.Prefix)!, StringComparer.Ordinal);
        if (filled.Count == 0)
        {
            return Newest;
        }

        var bounds = new Dictionary<string, LogEntryModel>(StringComparer.Ordinal);
        foreach (var group in Newest.Groups.Select(saved => saved.Prefix).Prepend(RaftGroup.MainName))
        {
            if (SourceOf(group)?.UpperBoundOf(group) is { } bound)
            {
                bounds[group] = bound;
            }
        }

        var groups = Newest.Groups.Select(group => filled.TryGetValue(group.Prefix, out var source) ? Fill(group, source) : group);
        string[] without =
        [
            .. filled.SelectMany(one => (one.Value.Without ?? []).Where(prefix => MayHaveKeysOf(prefix, one.Key)))
                .Union(Newest.Without ?? [], StringComparer.Ordinal),
        ];
        return Newest.With([.. groups], Newest.Rules is null ? null : layout) with
        {
            Revision = filled.Values.Append(Newest).Max(backup => backup.Revision),
            Chain = null,
            UpperBounds = bounds,
            Without = without is [] ? null : without,
        };
    }

    private BackupSpace Fill(BackupSpace missing, BackupDescription source)
    {
        // The source may be from before the group's first entry, or of an unrelated cluster. Then it has no position to give.
        var saved = source.Find(missing.Prefix);
        var hasPosition = saved is not null && (source.ClusterId == Newest.ClusterId || saved.Group <= missing.Group);
        return (hasPosition ? saved! : missing) with
        {
            IsMissing = false,
            Replicas = missing.Replicas,
            From = saved?.From ?? new EarlierState(source.Revision, source.Time),
        };
    }

    private bool CanFill(BackupDescription backup, string group)
    {
        if (layout is null)
        {
            return false;
        }

        // A backup from before a space was created would make that space look empty. The keys of a new part were in other groups.
        if (backup.Find(group) is null && !BackupSpace.IsPartName(group))
        {
            return false;
        }

        // A replaced replica may have missed keys that moved into its group.
        if (!backup.HasMain && Newest.Rules is not null)
        {
            return false;
        }

        if (backup.IsComplete)
        {
            return true;
        }

        // Keys that have moved into the group since then may have been in a group that the backup lacks.
        return backup.Find(group) is { IsMissing: false } && backup.FindLayout() is { } earlier && !layout.HasMoreKeys(group, earlier);
    }

    private bool MayHaveKeysOf(string prefix, string group) =>
        layout!.OwnerOfAll(Encoding.UTF8.GetBytes(prefix)) is not { } owner || owner == group;
}
