using Keva.Node.Gateway;
using Keva.Store.Spaces;

namespace Keva.Node.Routing;

/// <summary>A revision that several Raft groups have reached.</summary>
/// <param name="Groups">The names of the groups that have reached the revision.</param>
/// <param name="Failures">The names of the other groups, each with the reason.</param>
internal sealed record ReadPoint(long Revision, IReadOnlySet<string> Groups, IReadOnlyDictionary<string, KevaFailure> Failures);

/// <summary>Brings Raft groups to one revision, so that a read can see all of them at that revision.</summary>
internal sealed class CommonRevision(IGroupRevisions stores, SpaceDirectory directory)
{
    /// <summary>
    /// Finds a revision that includes every write that the groups have acknowledged, and advances the groups to it. No group can change a
    /// key at or below that revision any more.
    /// </summary>
    /// <param name="wanted">The revision that a client has asked for; 0 for now. If the cluster has not reached it, no group moves.</param>
    /// <param name="floor">The lowest revision that may stand for now.</param>
    public async Task<ReadPoint> ReachAsync(IReadOnlyList<RaftGroup> groups, ReadConsistency consistency, long wanted = 0, long floor = 0)
    {
        var reads = await ReadAsync(groups, consistency);
        var revision = wanted > 0 ? wanted : Math.Max(floor, reads.Max(read => read.StoreRevision));
        var failures = await Task.WhenAll(groups.Zip(reads, async (group, read) =>
            read.Error ?? (read.StoreRevision < revision && revision <= directory.Revisions.Now
                ? await stores.AdvanceAsync(group, revision)
                : null)));
        var results = groups.Select(group => group.Name).Zip(failures).ToArray();
        return new ReadPoint(
            revision,
            results.Where(one => one.Second is null).Select(one => one.First).ToHashSet(StringComparer.Ordinal),
            results.Where(one => one.Second is not null).ToDictionary(one => one.First, one => one.Second!, StringComparer.Ordinal));
    }

    /// <summary>
    /// Like <see cref="ReachAsync"/>, for a list from whose revision a watch may begin. A watch of spread keys also follows group 0, which
    /// may have compacted the revision of quiet parts long ago. This node's own replica of group 0 gives a recent revision.
    /// </summary>
    public async Task<ReadPoint> ReachForListAsync(IReadOnlyList<RaftGroup> groups, ReadConsistency consistency, long wanted)
    {
        if (wanted > 0 || groups.Contains(RaftGroup.Main))
        {
            return await ReachAsync(groups, consistency, wanted);
        }

        var main = await ReadAsync([RaftGroup.Main], ReadConsistency.Stale);
        var point = await ReachAsync(groups, consistency, floor: main[0].StoreRevision);

        // On full disks, a list at an old revision is better than none.
        return point.Failures.Values.Any(failure => failure.Error == KevaError.DiskFull) ? await ReachAsync(groups, consistency) : point;
    }

    /// <summary>
    /// A watch from a revision that the cluster has not reached would stay silent until then. Such a revision comes from another cluster.
    /// Usually this node has met the revision, and no leader need be asked.
    /// </summary>
    public async Task<KevaFailure?> ValidateReachedAsync(IEnumerable<RaftGroup> groups, long revision)
    {
        var clock = directory.Revisions;
        var reached = clock.Features.HasGroups
            ? clock.Now
            : (await stores.ReadRevisionAsync(RaftGroup.Main, ReadConsistency.Stale)).StoreRevision;
        if (revision <= reached)
        {
            return null;
        }

        var reads = await ReadAsync([.. groups], ReadConsistency.Linearizable);
        if (clock.Features.HasGroups && revision > clock.Now)
        {
            // Until a round is resolved, only group 0 has its revision.
            await ReadAsync([RaftGroup.Main], ReadConsistency.Linearizable);
        }

        var latest = reads.Max(read => read.StoreRevision);
        return revision <= (clock.Features.HasGroups ? clock.Now : latest)
            ? null
            : reads.Select(read => read.Error).FirstOrDefault(error => error is not null) ?? NotReached(revision, latest);
    }

    private static KevaFailure NotReached(long revision, long latest) => new(
        KevaError.Compacted,
        $"These keys are at revision {latest}, so revision {revision} is of another space or cluster; "
        + "list the keys again, and watch from the revision of that list.")
    {
        Revision = latest,
    };

    private async Task<ReadOutcome[]> ReadAsync(IReadOnlyList<RaftGroup> groups, ReadConsistency consistency)
    {
        var reads = await Task.WhenAll(groups.Select(group => stores.ReadRevisionAsync(group, consistency)));
        directory.Revisions.AdvanceTo(reads.Max(read => read.StoreRevision));
        return reads;
    }
}
