using System.Collections.Immutable;
using Keva.Node.Memory;
using Keva.Raft;
using Keva.Raft.Messages;

namespace Keva.Node.Group.Capacity;

/// <summary>
/// Tracks how much of each quota the voters of a group use. The leader enforces the quotas of its own settings. A voter counts for a quota
/// if it has one for the same prefix, and as long as it reports.
/// </summary>
internal sealed class QuotaMonitor(NodeId self, NodeMemory.Account memory)
{
    private (NodeId Member, QuotaReport Report)[][] others =
        [.. memory.Node.QuotaPrefixes.Select(_ => Array.Empty<(NodeId, QuotaReport)>())];

    public ImmutableArray<QuotaReport> OwnReports => [.. Quotas.Select((_, quota) => OwnReportOf(quota))];

    private ImmutableArray<Quota> Quotas => memory.Node.Budgets.Quotas;

    public bool DiffersFrom(ConditionReport report) =>
        !report.Quotas.Select(theirs => new Quota(theirs.Prefix, theirs.Capacity.MaxBytes)).SequenceEqual(Quotas);

    public void Refresh(IEnumerable<(NodeId Member, ConditionReport Report)> voters) =>
        others = [.. Quotas.Select(own => ReportsAbout(own.Prefix, voters))];

    /// <summary>For the leader: the voter that has the least of this quota left.</summary>
    public MemberCapacity Fullest(int quota)
    {
        var fullest = new MemberCapacity(self, memory.Node.CapacityOfQuota(quota));
        foreach (var (member, report) in others[quota])
        {
            var capacity = PresentCapacityOf(report, quota);
            if (capacity.FreeBytes < fullest.Capacity.FreeBytes)
            {
                fullest = new MemberCapacity(member, capacity);
            }
        }

        return fullest;
    }

    /// <summary>For the leader: how many bytes of the quota's prefix this group must evict now.</summary>
    /// <param name="shortfall">How many bytes a refused write has lacked.</param>
    public long BytesToEvict(int quota, long shortfall)
    {
        var most = Math.Max(shortfall, ShareOf(OwnReportOf(quota), quota));
        foreach (var (_, report) in others[quota])
        {
            most = Math.Max(most, ShareOf(report, quota));
        }

        return most;
    }

    private static (NodeId Member, QuotaReport Report)[] ReportsAbout(
        string prefix, IEnumerable<(NodeId Member, ConditionReport Report)> voters)
    {
        var reports = new List<(NodeId Member, QuotaReport Report)>();
        foreach (var (member, condition) in voters)
        {
            foreach (var report in condition.Quotas)
            {
                if (report.Prefix == prefix)
                {
                    reports.Add((member, report));
                }
            }
        }

        return [.. reports];
    }

    /// <summary>All groups shrink by the same factor.</summary>
    private static long KeptBytesOf(long groupBytes, NodeCapacity capacity) =>
        (long)(groupBytes * Math.Min(1, EvictionFloor.LowWatermark * capacity.MaxBytes / Math.Max(1, capacity.UsedBytes)));

    private QuotaReport OwnReportOf(int quota) => new(Quotas[quota].Prefix, memory.Node.CapacityOfQuota(quota), memory.QuotaBytes[quota]);

    // The voter will hold what the leader holds in this group, even if it lags behind now.
    private NodeCapacity PresentCapacityOf(QuotaReport report, int quota) =>
        report.Capacity with { UsedBytes = Math.Max(0, report.Capacity.UsedBytes - report.GroupBytes) + memory.QuotaBytes[quota] };

    private long ShareOf(QuotaReport report, int quota)
    {
        var own = memory.QuotaBytes[quota];
        var present = PresentCapacityOf(report, quota);

        // Until the next report, the voter's other groups seem to have evicted nothing. So shrink at most once for each report.
        var kept = Math.Max(KeptBytesOf(own, present), KeptBytesOf(report.GroupBytes, report.Capacity));
        return present.BytesAbove(EvictionFloor.HighWatermark) > 0 ? own - kept : 0;
    }
}
