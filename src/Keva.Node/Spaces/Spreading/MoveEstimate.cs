using Keva.Api;
using Keva.Node.Gateway;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Store;
using Keva.Store.Layouts;

namespace Keva.Node.Spaces.Spreading;

/// <summary>Estimates sizes for a plan. The number of keys is exact, and their size comes from the first page of each range.</summary>
internal sealed class MoveEstimate(GroupStores stores, SpaceTable table, ClusterView view)
{
    private readonly Dictionary<NodeId, long> growth = [];

    public long Keys { get; private set; }

    public long Bytes { get; private set; }

    public IReadOnlyList<PlannedNodeModel> Nodes =>
    [
        .. view.Members.Where(member => view.IsMember(member.Id)).Select(member => new PlannedNodeModel(
            member.Name,
            member.Capacity?.UsedBytes ?? 0,
            Math.Max(0, (member.Capacity?.UsedBytes ?? 0) + growth.GetValueOrDefault(member.Id)),
            member.Capacity?.MaxBytes)),
    ];

    /// <summary>Adds up the keys that the plan moves, and the replicas that it adds or removes.</summary>
    public async Task AddAsync(LayoutChange.Plan plan)
    {
        foreach (var pending in (table.LayoutOrDefault with { Rules = plan.Wanted }).Pending)
        {
            var (keys, bytes) = await MeasureAsync(new HomeRange(pending.Keys, pending.From));

            // If only the number of parts changes, consistent hashing moves only the keys of the added or removed parts.
            var moving = pending.From.IsSpread && pending.From with { Parts = pending.To.Parts } == pending.To
                ? 1 - ((double)Math.Min(pending.From.Parts, pending.To.Parts) / Math.Max(pending.From.Parts, pending.To.Parts))
                : 1;
            (Keys, Bytes) = (Keys + (long)(keys * moving), Bytes + (long)(bytes * moving));
            Grow(pending.From, plan, -bytes);
            Grow(pending.To, plan, bytes);
        }

        await AddReplicasAsync(plan);
    }

    public async Task<(long Keys, long Bytes)> MeasureAsync(KeyInterval keys)
    {
        var sizes = await Task.WhenAll(table.LayoutOrDefault.Homes.In(keys).Select(MeasureAsync));
        return (sizes.Sum(size => size.Keys), sizes.Sum(size => size.Bytes));
    }

    // The placement will even out the replicas that existing parts gain or lose, so each node gets an equal share of them.
    private async Task AddReplicasAsync(LayoutChange.Plan plan)
    {
        var nodes = view.Members.Select(member => member.Id).Where(view.IsMember).ToArray();
        var added = plan.Wanted.Map.Groups.Select(table.Named)
            .Sum(space => plan.ChangesParts && space is { IsPart: true } && space.Replicas != plan.Replicas
                ? Math.Min(plan.Replicas, nodes.Length) - SpaceMembers.Wanted(space).Voters.Length
                : 0);
        if (added == 0)
        {
            return;
        }

        foreach (var range in plan.Wanted.Map.Ranges.Where(range => range.Home.IsSpread))
        {
            var (_, bytes) = await MeasureAsync(range.Keys);
            foreach (var node in nodes)
            {
                growth[node] = growth.GetValueOrDefault(node) + (bytes * added / range.Home.Parts / nodes.Length);
            }
        }
    }

    // A group that does not answer counts as empty. A move that takes keys back must be possible on a bad day, too.
    private async Task<(long Keys, long Bytes)> MeasureAsync(HomeRange range)
    {
        var request = new KeyRange { Within = range, WithCount = true, SkipsUnavailable = true, IsEstimate = true };
        var page = await new LayoutLists(stores, table, ReadConsistency.Stale).ListRangeAsync(request);
        var mean = page.Keys.Select(key => RecordCharge.Of(key.Key.Length, key.ValueLength, key.EndsAt is not null, key.IsOfSession))
            .DefaultIfEmpty()
            .Average();
        return (page.Count ?? 0, (long)((page.Count ?? 0) * mean));
    }

    private void Grow(Home home, LayoutChange.Plan plan, long bytes)
    {
        foreach (var node in home.Groups.SelectMany(name => HoldersOf(name, plan)))
        {
            growth[node] = growth.GetValueOrDefault(node) + (bytes / home.Groups.Count);
        }
    }

    private IEnumerable<NodeId> HoldersOf(string name, LayoutChange.Plan plan) =>
        table.Named(name) is { } space ? SpaceMembers.Wanted(space).Voters
        : plan.Groups.FirstOrDefault(group => group.Name == name) is { } founded
            && ClusterConfigurationCodec.TryDecode(founded.Configuration.Span, out var members) ? members.Voters
        : view.Members.Select(member => member.Id);
}
