using Keva.Node.Base;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Routing;

namespace Keva.Node.Backups.Files;

/// <summary>
/// Chooses the revision at which a backup shows all groups. The current revision is quick, but a busy group may have compacted it by the
/// time it is asked. A revision that lies ahead needs no history, because each group hears of it in advance.
/// </summary>
internal sealed class BackupRevision(GroupStores stores, SpaceDirectory directory, TimeProvider clock)
{
    private static readonly TimeSpan AdvanceTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The revision includes all acknowledged writes. Returns null if the cluster has only group 0.</summary>
    /// <param name="lead">How far the revision lies ahead. Unless this is zero, <see cref="AdvanceAsync"/> must follow.</param>
    public async Task<ReadPoint?> ChooseAsync(IEnumerable<BackupGroup> groups, TimeSpan lead)
    {
        if (!directory.Features.HasGroups)
        {
            return null;
        }

        var present = await ReachAsync(groups, revision: 0);
        return lead == TimeSpan.Zero
            ? present
            : present with { Revision = directory.Revisions.Now + ((long)lead.TotalMilliseconds * RevisionClock.PerMillisecond) };
    }

    /// <summary>Brings the idle groups to the revision when its time has come. A group that stays behind fails its own snapshot.</summary>
    public async Task AdvanceAsync(IEnumerable<BackupGroup> groups, long revision, TimeSpan lead)
    {
        await Task.Delay(lead, clock, CancellationToken.None);
        directory.Revisions.AdvanceTo(revision);
        await Polling.UntilAsync(() => ReachAsync(groups, revision), point => point.Failures.Count == 0, AdvanceTimeout, clock);
    }

    private Task<ReadPoint> ReachAsync(IEnumerable<BackupGroup> groups, long revision) => new CommonRevision(stores, directory)
        .ReachAsync(
            [.. groups.Select(group => directory.Table.GroupNamed(group.Name)).Distinct()], ReadConsistency.Linearizable, revision);
}
