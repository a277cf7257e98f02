using System.Collections.Immutable;
using Keva.Node.Group.FailureDetection;
using Keva.Node.Memory;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Raft.Messages;

namespace Keva.Node.Group.Capacity;

/// <summary>
/// Tracks the capacity of a group's members. Each member reports its usage and its limit to the leader, and the leader reports them to all
/// members.
/// </summary>
internal sealed class CapacityMonitor(NodeId self, NodeMemory.Account memory)
{
    private static readonly TimeSpan MaxTimeWithoutLeader = TimeSpan.FromSeconds(10);

    private readonly SortedDictionary<NodeId, (ConditionReport Report, TimeSpan At)> reports = [];

    private OtherVoter[] voters = [];
    private long ownFloor;
    private TimeSpan? leaderlessSince;
    private LogIndex? initialCommit;
    private bool hasCaughtUp;

    /// <summary>The usage and the limit of the members, as the leader has last found them.</summary>
    public ImmutableArray<MemberCapacity> Members { get; private set; } = [];

    /// <summary>In group 0: the size of each group of the cluster, as far as the leader knows.</summary>
    public ImmutableArray<GroupSize> Groups { get; private set; } = [];

    /// <summary>
    /// For the leader: the voter with the least free capacity. Each voter will hold what the leader holds in this group, even if it lags
    /// behind now.
    /// </summary>
    public MemberCapacity Fullest
    {
        get
        {
            var fullest = new MemberCapacity(self, memory.Node.Capacity);
            foreach (var (member, elsewhere, _) in voters)
            {
                var capacity = elsewhere with { UsedBytes = elsewhere.UsedBytes + memory.UsedBytes };
                fullest = capacity.FreeBytes < fullest.Capacity.FreeBytes ? new MemberCapacity(member, capacity) : fullest;
            }

            return fullest;
        }
    }

    public QuotaMonitor Quotas { get; } = new(self, memory);

    private uint OwnPrefixes => EvictPrefixCheck.FingerprintOf(memory.Node.Budgets.EvictPrefixes);

    /// <summary>For the leader of group 0: whether the member would evict other keys than this node.</summary>
    public bool EvictsOtherKeys(NodeId member) =>
        reports.TryGetValue(member, out var last) && last.Report.EvictPrefixes is not 0 and var theirs && theirs != OwnPrefixes;

    /// <summary>For the leader: whether the member has other quotas than this node.</summary>
    public bool HasOtherQuotas(NodeId member) => reports.TryGetValue(member, out var last) && Quotas.DiffersFrom(last.Report);

    /// <summary>For the leader: how many bytes this group must evict now, so that every voter has free capacity.</summary>
    /// <param name="shortfall">How many bytes a waiting write lacks.</param>
    public long BytesToEvict(long shortfall)
    {
        var maxShare = ShareOf(memory.Node.Capacity, ownFloor, shortfall);
        foreach (var (_, elsewhere, floor) in voters)
        {
            var share = ShareOf(elsewhere with { UsedBytes = elsewhere.UsedBytes + memory.UsedBytes }, floor, shortfall);
            maxShare = maxShare is null || share > maxShare ? share : maxShare;
        }

        // Other groups evict only for a voter that is nearly full. For a large write below that usage, this group must free memory itself.
        return maxShare ?? shortfall;
    }

    /// <summary>For the leader. False until the learner has reported its limit.</summary>
    public bool HasCapacityToVote(NodeId learner) =>
        reports.TryGetValue(learner, out var last)
        && last.Report.Capacity is { } capacity
        && !LearnerCapacity.IsTooSmall(
            capacity with { UsedBytes = last.Report.OtherBytes + memory.UsedBytes },
            voters.Select(voter => voter.OtherGroups).Append(memory.Node.Capacity));

    public void OnLeader(NodeId leader, TimeSpan now)
    {
        leaderlessSince = leader.IsNone ? leaderlessSince ?? now : null;
        memory.CannotEvict = now - leaderlessSince >= MaxTimeWithoutLeader;
    }

    /// <param name="committed">The highest index that a leader has called committed; zero if none has.</param>
    public void OnProgress(LogIndex committed, LogIndex applied)
    {
        initialCommit ??= committed > LogIndex.Zero ? committed : null;
        hasCaughtUp = initialCommit is { } target && applied >= target;
        memory.IsCatchingUp = !hasCaughtUp;
    }

    public void OnReport(NodeId from, RaftMessage message, NodeId leader, TimeSpan now)
    {
        if (message is ConditionReport condition && leader == self)
        {
            reports[from] = (condition with { EvictionFloor = FloorFor(condition) }, now);
            RefreshVoter(from);
        }
        else if (message is HealthReport health && from == leader)
        {
            Members = health.Capacities;
            Groups = health.Groups;
        }
    }

    /// <summary>Brings the findings up to date. Call this regularly, and after each change of the leader.</summary>
    public void Refresh(ClusterConfiguration configuration, bool leads, TimeSpan now)
    {
        foreach (var (id, _) in reports.Where(one => !leads || now - one.Value.At >= HealthMonitor.ReportLifetime).ToArray())
        {
            reports.Remove(id);
        }

        // A replica that replays its log may be far smaller than the leader's. A floor below its size would empty the group.
        ownFloor = hasCaughtUp || memory.Node.GroupCount == 1 ? memory.FindEvictionFloor() : EvictionFloor.NoEviction;
        if (!leads)
        {
            return;
        }

        Members = [.. configuration.Members.Select(member => Find(member.Id)).OfType<MemberCapacity>()];
        voters = [.. Members.Where(one => one.Member != self && configuration.IsVoter(one.Member)).Select(WithoutThisGroup)];
        Quotas.Refresh(reports.Where(one => configuration.IsVoter(one.Key)).Select(one => (one.Key, one.Value.Report)));
        if (memory.Group == GroupId.Zero)
        {
            Groups =
            [
                .. reports.Values.SelectMany(one => one.Report.Groups).Concat(memory.Node.GroupSizes)
                    .GroupBy(size => size.Group.Value, (_, sizes) => sizes.MaxBy(size => size.UsedBytes))
                    .OrderBy(size => size.Group.Value),
            ];
        }
    }

    public RaftMessage AddTo(RaftMessage report) => report switch
    {
        ConditionReport condition => condition with
        {
            Capacity = memory.Node.Capacity,
            GroupBytes = memory.UsedBytes,
            EvictionFloor = ownFloor,
            EvictPrefixes = memory.Group == GroupId.Zero ? OwnPrefixes : 0,
            Groups = memory.Group == GroupId.Zero ? memory.Node.GroupSizes : [],
            Quotas = Quotas.OwnReports,
        },
        HealthReport health => health with { Capacities = Members, Groups = Groups },
        _ => report,
    };

    /// <summary>The usage and the limit of a member; null if they are unknown.</summary>
    public NodeCapacity? CapacityOf(NodeId member) => Find(member)?.Capacity;

    // A silent member keeps its last known limit, because it must hold the data when it returns.
    private MemberCapacity? Find(NodeId member)
    {
        if (member == self)
        {
            return new MemberCapacity(self, memory.Node.Capacity);
        }

        if (reports.TryGetValue(member, out var last))
        {
            return last.Report.Capacity is { } capacity ? new MemberCapacity(member, capacity) : null;
        }

        return Members.Where(known => known.Member == member).Cast<MemberCapacity?>().FirstOrDefault();
    }

    // The followers of an idle group report rarely, and report again at its first write. So a new report must count at once. Until the
    // next refresh, an old report from a full node would make the leader evict every new key.
    private void RefreshVoter(NodeId member)
    {
        var index = Array.FindIndex(voters, voter => voter.Member == member);
        if (index >= 0 && Find(member) is { } capacity)
        {
            voters[index] = WithoutThisGroup(capacity);
        }
    }

    // A follower that lags behind, as after a pause, reports old sizes. If this group has grown since, other groups may have shrunk as
    // much, so the growth is no reason to evict. If the follower is still too full after it has caught up, it reports again.
    private long FloorFor(ConditionReport report) =>
        report.EvictionFloor == 0 ? 0 : report.EvictionFloor + Math.Max(0, memory.UsedBytes - report.GroupBytes);

    /// <summary>Returns null if the voter is not nearly full.</summary>
    private long? ShareOf(NodeCapacity voter, long floor, long shortfall) => voter.BytesAbove(EvictionFloor.HighWatermark) > 0
        ? Math.Clamp(memory.UsedBytes - floor, 0, Math.Max(shortfall, voter.BytesAbove(EvictionFloor.LowWatermark)))
        : null;

    // The other groups of a silent member do not count. Otherwise deleting their keys would free no capacity until that member returns.
    private OtherVoter WithoutThisGroup(MemberCapacity member)
    {
        var report = reports.TryGetValue(member.Member, out var last) ? last.Report : null;
        return new OtherVoter(member.Member, member.Capacity with { UsedBytes = report?.OtherBytes ?? 0 }, report?.EvictionFloor ?? 0);
    }

    /// <param name="OtherGroups">The voter's limit, and the usage of its other groups.</param>
    /// <param name="Floor">See <see cref="EvictionFloor"/>.</param>
    private readonly record struct OtherVoter(NodeId Member, NodeCapacity OtherGroups, long Floor);
}
