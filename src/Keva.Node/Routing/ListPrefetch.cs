using Keva.Node.Gateway;
using Keva.Store;
using Keva.Store.Spaces;

namespace Keva.Node.Routing;

/// <summary>
/// Saves the round trips of one list. While <see cref="CommonRevision"/> reads and advances a group without a replica on this node, the
/// same requests bring that group's pages. A group with a replica here needs no round trip for its pages.
/// </summary>
/// <param name="wanted">The revision that the client has asked for; 0 for now.</param>
internal sealed class ListPrefetch(GroupStores stores, SpaceDirectory directory, ReadOnlyMemory<byte> prefix, long wanted) : IGroupRevisions
{
    // The list may end before it needs its later ranges. So their pages must be short, and together no larger than one page.
    private const int MaxLaterPages = 64;
    private const int MaxLaterKeys = 100;
    private const int MaxLaterBytes = 64 << 10;

    // A group's revision includes an acknowledged round only once its hold has ended. Waiting for that spares asking group 0.
    private readonly byte[] probe = SystemKeys.HoldProbe(prefix.Span);
    private readonly List<Fetch> fetches = [];
    private readonly Dictionary<(uint Group, long Revision), Task<KevaFailure?>> advances = [];

    /// <param name="shares">For each range in turn, the request that each of its groups gets.</param>
    public void Plan(SpaceTable table, IEnumerable<KeyRange> shares)
    {
        var laterPages = 0;
        foreach (var share in shares)
        {
            RaftGroup[] remote = [.. share.Within!.Value.Home.Groups.Select(table.GroupNamed).Where(group => !directory.HasReplica(group))];
            var isFirst = fetches.Count == 0;
            laterPages += isFirst ? 0 : remote.Length;
            if (laterPages > MaxLaterPages)
            {
                return;
            }

            var request = isFirst ? share : share with { Limit = Math.Min(share.Limit, MaxLaterKeys), MaxAnswerBytes = MaxLaterBytes };
            fetches.AddRange(remote.Select(group => new Fetch(group, request)));
        }
    }

    /// <summary>
    /// The list's revision is at least that of this node's replicas. So those that lag advance while their leaders confirm the read.
    /// </summary>
    public async Task BeginAdvancesAsync(IReadOnlyList<RaftGroup> groups)
    {
        RaftGroup[] local = wanted > 0 ? [] : [.. groups.Prepend(RaftGroup.Main).Distinct().Where(directory.HasReplica)];
        var reads = await Task.WhenAll(local.Select(group => stores.ReadRevisionAsync(group, ReadConsistency.Stale)));
        var least = reads.Select(read => read.StoreRevision).DefaultIfEmpty().Max();
        foreach (var (group, read) in local.Zip(reads))
        {
            if (read.Error is null && read.StoreRevision < least && groups.Contains(group))
            {
                advances[(group.Number, least)] = stores.AdvanceAsync(group, least);
            }
        }
    }

    public async Task<ReadOutcome> ReadRevisionAsync(RaftGroup group, ReadConsistency consistency)
    {
        // Any replica that has reached a revision has the same keys at that revision, so no leader need confirm them.
        var least = wanted > 0 ? ReadConsistency.Stale : consistency;
        var read = await FetchAsync(group, least, wanted, mayAdvance: false) ?? await stores.GetKeyAsync(group, probe, least);
        return read.Error is null && read.StoreRevision < wanted ? await stores.GetKeyAsync(group, probe, consistency) : read;
    }

    public async Task<KevaFailure?> AdvanceAsync(RaftGroup group, long revision)
    {
        if (advances.TryGetValue((group.Number, revision), out var begun))
        {
            return await begun;
        }

        // A busy group has usually passed the revision by now.
        var read = directory.HasReplica(group)
            ? await stores.ReadRevisionAsync(group, ReadConsistency.Stale)
            : await FetchAsync(group, ReadConsistency.Stale, revision, mayAdvance: true);
        return read?.Error ?? (read?.StoreRevision >= revision ? null : await stores.AdvanceAsync(group, revision));
    }

    /// <summary>Returns the answer to this request if it is here already; otherwise null.</summary>
    public ListOutcome? Take(RaftGroup group, KeyRange request)
    {
        var start = request.Within!.Value.Keys.Start;
        var fetch = fetches.Find(one => one.Group.Number == group.Number && one.Start.Span.SequenceEqual(start.Span));
        if (fetch?.Page is not { } page)
        {
            return null;
        }

        fetch.Page = null;
        var isWhole = page.Next is null || fetch.Request.Limit == request.Limit;
        return page.Error is null && page.StoreRevision == request.Revision && isWhole ? page : null;
    }

    private static bool IsOnlyAboutPage(KevaFailure? failure) =>
        failure is { IsWrongGroup: true } or { Error: KevaError.Compacted or KevaError.AnswerTooLarge };

    /// <summary>Fetches the group's pages. Returns the group's revision or its failure; null if the pages show neither.</summary>
    private async Task<ReadOutcome?> FetchAsync(RaftGroup group, ReadConsistency consistency, long revision, bool mayAdvance)
    {
        var pages = await Task.WhenAll(fetches.Where(fetch => fetch.Group.Number == group.Number).Select(async (fetch, index) =>
        {
            // Free the outdated page before the next one arrives.
            fetch.Page = null;
            var request = fetch.Request with { Revision = revision, Advances = mayAdvance };

            // A leader confirms only two reads at a time. One is enough, because a page counts only if it has the list's revision.
            return fetch.Page = await stores.ListAsync(group, request, index == 0 ? consistency : ReadConsistency.Stale);
        }));
        return pages is [var first, ..] && !IsOnlyAboutPage(first.Error)
            ? new ReadOutcome(first.Error, false, default, 0, first.StoreRevision, consistency, null)
            : null;
    }

    private sealed record Fetch(RaftGroup Group, KeyRange Request)
    {
        public ReadOnlyMemory<byte> Start => Request.Within!.Value.Keys.Start;

        public ListOutcome? Page { get; set; }
    }
}
