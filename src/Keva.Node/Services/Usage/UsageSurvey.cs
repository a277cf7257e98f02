using Keva.Api;
using Keva.Node.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Memory.Usage;
using Keva.Node.Routing.Forwarding;

namespace Keva.Node.Services.Usage;

/// <summary>Asks all members what their clients use, and adds up the answers.</summary>
internal sealed class UsageSurvey(ServiceSetup setup, NodeUsage usage)
{
    private const int MaxCallers = 100;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <summary>Adds up the reports of several nodes.</summary>
    public static UsageModel Combine(IReadOnlyCollection<UsageModel> nodes, IReadOnlyList<string> missing)
    {
        var callers = nodes.SelectMany(node => node.Callers)
            .GroupBy(caller => (caller.Token, caller.Address), (_, same) => same.Aggregate(Add))
            .Where(caller => !IsIdle(caller))
            .OrderByDescending(WeightOf)
            .Take(MaxCallers);
        var hotKeys = nodes.SelectMany(node => node.HotKeys)
            .GroupBy(hot => (hot.Key, hot.Folder))
            .Select(same => new HotKeyModel(same.Key.Key, same.Key.Folder, same.Sum(hot => hot.RequestsPerSecond)))
            .OrderByDescending(hot => hot.RequestsPerSecond)
            .Take(HotKeys.MaxShown);
        var slowRequests = nodes.SelectMany(node => node.SlowRequests).OrderByDescending(slow => slow.At).Take(NodeUsage.MaxSlowRequests);

        // For each limit and each quota, the fullest node counts.
        var limits = nodes.SelectMany(node => node.Limits)
            .GroupBy(limit => limit.Limit, (_, same) => same.MaxBy(limit => limit.Percent)!, StringComparer.Ordinal);
        var quotas = nodes.SelectMany(node => node.Quotas)
            .GroupBy(quota => quota.Prefix, StringComparer.Ordinal)
            .Select(same => same.MinBy(quota => quota.MaxBytes - quota.UsedBytes)!);
        return new UsageModel([.. callers], [.. hotKeys], [.. slowRequests], [.. limits], [.. quotas], missing);

        static bool IsIdle(CallerModel caller) => caller == new CallerModel(caller.Token, caller.Address);
    }

    public async Task<UsageModel> RunAsync()
    {
        var view = setup.Views.Current;
        var others = view.Members.Where(member => member.Id != view.Self).ToArray();
        var own = MeasureAsync();
        var reports = await Task.WhenAll(others.Select(AskAsync));
        var ownReport = await own;
        var missing = others.Where((_, i) => reports[i] is null).Select(member => member.Name);
        return Combine([ownReport, .. reports.OfType<UsageModel>()], [.. missing]);
    }

    /// <summary>Reports this node alone.</summary>
    public async Task<UsageModel> MeasureAsync()
    {
        var (callers, hotKeys) = await usage.MeasureAsync();
        var view = setup.Views.Current;
        var memory = setup.Memory;
        var node = view.SelfName;
        var replicas = setup.Spaces.Replicas.Select(replica => (replica.View.Leader, replica.Statistics))
            .Append((view.Leader, Statistics: setup.Statistics.Store))
            .ToArray();

        // All replicas of a group have the same idempotency records, so only the leader reports them.
        var owners = replicas.Where(replica => replica.Leader == view.Self)
            .SelectMany(replica => replica.Statistics.AnswerOwners)
            .Select(one => new CallerModel(one.Key.Token is "" ? null : one.Key.Token, null, IdempotencyRecords: one.Value.Count));
        var limits = LimitUse.Measure(usage.Callers, replicas.Select(replica => replica.Statistics))
            .Select(use => new LimitModel(use.Name, node, (int)(100 * use.Share), use.Largest, (int)(100 * use.LargestShare)));
        var quotas = memory.Budgets.Quotas.Select((quota, i) => new QuotaModel(quota.Prefix, node, memory.QuotaBytes[i], quota.MaxBytes));
        var slow = usage.SlowRequests.Select(request => request with { Node = node });
        return Combine([new UsageModel([.. callers, .. owners], hotKeys, [.. slow], [.. limits], [.. quotas], [])], []);
    }

    // Puts a culprit first, whichever resource it uses up. 16 KiB a second, or 64 records, weigh as much as a request a second.
    private static long WeightOf(CallerModel caller) => caller.RequestsPerSecond + caller.Connections + caller.Watches
        + (caller.BytesPerSecond >> 14) + (caller.IdempotencyRecords >> 6);

    private static CallerModel Add(CallerModel one, CallerModel other) => one with
    {
        RequestsPerSecond = one.RequestsPerSecond + other.RequestsPerSecond,
        BytesPerSecond = one.BytesPerSecond + other.BytesPerSecond,
        RefusalsPerSecond = one.RefusalsPerSecond + other.RefusalsPerSecond,
        Refusals = one.Refusals + other.Refusals,
        Connections = one.Connections + other.Connections,
        Watches = one.Watches + other.Watches,
        IdempotencyRecords = one.IdempotencyRecords + other.IdempotencyRecords,
    };

    private async Task<UsageModel?> AskAsync(MemberView member)
    {
        if (member.Capabilities is null || !setup.Actors.TryGet<ForwarderActor>(out var others))
        {
            return null;
        }

        var report = await others.AskWithinAsync<UsageReport>(new AskMember(member.Id, AskUsage.Instance), Timeout, setup.Clock);
        return report?.Usage;
    }
}
