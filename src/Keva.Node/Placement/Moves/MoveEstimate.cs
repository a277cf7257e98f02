using Keva.Api;
using Keva.Node.Gateway;
using Keva.Node.Routing;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Store;
using Keva.Store.Layouts;
using Keva.Store.Spaces;

namespace Keva.Node.Placement.Moves;

/// <summary>Estimates sizes for a plan. It takes an even sample of each group's keys, and checks where each sampled key goes.</summary>
internal sealed class MoveEstimate(GroupStores stores, SpaceTable table, ClusterView view)
{
    // Below this number of keys, an uneven spread does not matter.
    private const int MinKeysOfLargeStem = 100;

    private readonly Dictionary<NodeId, long> growth = [];
    private double movingKeys;
    private double movingBytes;

    public long Keys => (long)Math.Round(movingKeys);

    public long Bytes => (long)Math.Round(movingBytes);

    /// <summary>A stem that has most keys of a range that is spread; null if there is none. Such a stem stays in one part.</summary>
    public string? LargeStem { get; private set; }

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
        foreach (var pending in (table.Layout with { Rules = plan.Wanted }).Pending)
        {
            var sample = await SampleAsync(new HomeRange(pending.Keys, pending.From));
            foreach (var route in sample.GroupBy(key => (From: key.Group, To: pending.To.OwnerOf(key.Key.Span))))
            {
                if (route.Key.From != route.Key.To)
                {
                    var bytes = route.Sum(key => key.Bytes);
                    movingKeys += route.Sum(key => key.Keys);
                    movingBytes += bytes;
                    Grow(route.Key.From, plan, -(long)bytes);
                    Grow(route.Key.To, plan, (long)bytes);
                }
            }

            LargeStem ??= FindLargeStem(sample, pending.To);
        }

        await AddReplicasAsync(plan);
    }

    public async Task<(long Keys, long Bytes)> MeasureAsync(KeyInterval keys)
    {
        var sample = (await Task.WhenAll(table.Layout.Homes.In(keys).Select(SampleAsync))).SelectMany(some => some).ToArray();
        return ((long)Math.Round(sample.Sum(key => key.Keys)), (long)Math.Round(sample.Sum(key => key.Bytes)));
    }

    private static string? FindLargeStem(SampledKey[] sample, Home home)
    {
        var all = sample.Sum(key => key.Keys);
        var stems = sample.Where(key => home.StemLengthOf(key.Key.Span) is not null)
            .GroupBy(key => KeyGroups.Excerpt(key.Key[..home.StemLengthOf(key.Key.Span)!.Value]), StringComparer.Ordinal);
        var matters = home.Parts > 1 && all >= MinKeysOfLargeStem;
        return matters ? stems.FirstOrDefault(stem => stem.Sum(key => key.Keys) > all / 2)?.Key : null;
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

    // A group that does not answer counts as empty. A move that takes keys back must be possible even during an outage.
    private async Task<SampledKey[]> SampleAsync(HomeRange range)
    {
        var request = new KeyRange { Within = range, WithCount = true, SkipsUnavailable = true, IsEstimate = true };
        var lists = new MultiGroupList(stores, table, ReadConsistency.Stale);
        var pages = await Task.WhenAll(range.Home.Groups.Select(name => lists.ListGroupAsync(name, request)));
        return
        [
            .. from answer in range.Home.Groups.Zip(pages, (name, page) => (Group: name, Page: page))
               from key in answer.Page.Keys
               let weight = (double)(answer.Page.Count ?? 0) / answer.Page.Keys.Count
               let bytes = RecordCharge.Of(key.Key.Length, key.ValueLength, key.EndsAt is not null, key.IsOfSession)
               select new SampledKey(answer.Group, key.Key, weight, weight * bytes),
        ];
    }

    private void Grow(string group, LayoutChange.Plan plan, long bytes)
    {
        foreach (var node in HoldersOf(group, plan))
        {
            growth[node] = growth.GetValueOrDefault(node) + bytes;
        }
    }

    private IEnumerable<NodeId> HoldersOf(string name, LayoutChange.Plan plan)
    {
        if (table.Named(name) is { } space)
        {
            return SpaceMembers.Wanted(space).Voters;
        }

        if (plan.Groups.FirstOrDefault(group => group.Name == name) is { } founded
            && ClusterConfigurationCodec.TryDecode(founded.Configuration.Span, out var members))
        {
            return members.Voters;
        }

        return view.Members.Select(member => member.Id);
    }

    /// <summary>A key of a sample, with the number and the size of the keys for which it stands.</summary>
    private sealed record SampledKey(string Group, ReadOnlyMemory<byte> Key, double Keys, double Bytes);
}
