using Keva.Node.Backups.Schedule;

namespace Keva.Cli.Commands.Backups.Fetching;

/// <summary>Decides what the members' lists of files are good for.</summary>
/// <param name="Began">When the command began to ask.</param>
internal sealed record ClusterListing(IReadOnlyList<MemberListing> Members, DateTimeOffset Began)
{
    /// <summary>Why the members' files may not reach back far enough, as after a rollout under new names.</summary>
    public const string OnlyOwnFiles = "each member gives only the files that it has saved itself, under its present name. "
        + "To use the files of former nodes, name their backup directory, or a copy of it, in this command";

    /// <summary>Whether some member's files have every write that was answered before <see cref="Began"/>.</summary>
    public bool IsCurrent => Members.Any(member => member.IsCurrent);

    /// <summary>A state with a lower revision is not the latest one.</summary>
    public long SavedRevision => Members.Select(member => member.List?.Changes?.Revision ?? 0).DefaultIfEmpty().Max();

    public bool SavesChanges => Members.Any(member => member.List is { SavesChanges: true });

    /// <summary>Whether some member has given a list that needs no further request.</summary>
    public bool HasFinalList => Members.Any(member => member is { IsFinal: true, List: not null });

    /// <summary>Whether no member is worth waiting for. After a restart, a member saves no changes until its next backup.</summary>
    public bool IsComplete => Members.All(member => member.IsFinal || (IsCurrent && member.List is { Changes: null }));

    /// <summary>Why the files may lack the latest writes; null if they have them.</summary>
    public string? Lag
    {
        get
        {
            if (IsCurrent)
            {
                return null;
            }

            return SavesChanges
                ? "the nodes have not saved the latest changes. 'keva cluster status' says why"
                : "the nodes save only backups, and no changes between them. To save every change, set backup.changes = true";
        }
    }

    public IEnumerable<string> Warnings => Members.Where(member => member.Problem is not null)
        .Select(member => $"the files of {member.Name} are left out: {member.Problem}");

    /// <summary>Returns why nothing can be read; null if there is a backup.</summary>
    public string? FindObstacle()
    {
        var files = Members.SelectMany(member => member.List?.Files ?? []);
        if (files.Any(file => file.Name.EndsWith(BackupName.Complete, StringComparison.Ordinal)))
        {
            return null;
        }

        if (Members.Any(member => member.Problem is not null))
        {
            return "no node has given a backup. If you have a backup directory, or a copy of one, name it";
        }

        if (Members.Any(member => member.List is not null))
        {
            return "the nodes have no complete backup yet. 'keva cluster status' shows the state of their backups";
        }

        return "the nodes save no backups. For the future, name a directory in their setting backup.directory, and restart them";
    }

    /// <summary>
    /// An idle cluster adds nothing to its files, so the files alone cannot prove a time after the last write. A current list can.
    /// </summary>
    /// <param name="lastRevision">The last revision in the files before the time.</param>
    public bool ProvesIdle(long lastRevision, DateTimeOffset time) =>
        time <= Began && Members.Any(member => member.IsCurrent && member.List!.Changes!.Revision == lastRevision);
}
