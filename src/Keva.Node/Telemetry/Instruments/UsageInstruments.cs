using System.Diagnostics.Metrics;
using Keva.Node.Memory;
using Keva.Node.Memory.Usage;

namespace Keva.Node.Telemetry.Instruments;

/// <summary>The metrics <c>keva_token_…</c>, <c>keva_quota_…</c> and <c>keva_shared_limit_…</c>.</summary>
internal static class UsageInstruments
{
    public static void Add(Meter meter, Callers callers, Func<IEnumerable<LimitUse>> limits)
    {
        AddTotal("keva_token_requests_total", totals => totals.Requests, null, "Requests to this node.");
        AddTotal("keva_token_refusals_total", totals => totals.Refusals, null, "Requests that got 401, 403, 413, 429 or 507.");
        AddTotal("keva_token_bytes_total", totals => totals.Bytes, "By", "Bytes in the bodies of requests and answers, without streams.");
        AddHeld("keva_token_connections", Resource.Connections, "Open connections to this node.");
        AddHeld("keva_token_watches", Resource.Watches, "Watches and waits on this node.");
        meter.CreateObservableGauge(
            "keva_shared_limit_used_ratio",
            () => limits().Select(use => Measure.Tagged(use.Share, "limit", use.Name)),
            description: "How much of a limit all clients use together. Above 1, they use the reserve.");

        void AddTotal(string name, Func<RequestTotals, long> number, string? unit, string description) => meter.CreateObservableCounter(
            name, () => callers.TotalsByLabel().Select(one => Measure.Tagged(number(one.Value), "token", one.Key)), unit, description);

        void AddHeld(string name, Resource resource, string description) => meter.CreateObservableGauge(
            name,
            () => callers.All.GroupBy(one => one.Label, StringComparer.Ordinal)
                .Select(same => Measure.Tagged(same.Sum(one => one.Held(resource)), "token", same.Key)),
            description: description);
    }

    public static void Add(Meter meter, NodeMemory memory)
    {
        AddQuotas("keva_quota_used_bytes", quota => memory.QuotaBytes[quota], "What the keys of a prefix count towards its quota.");
        AddQuotas("keva_quota_max_bytes", quota => memory.Budgets.Quotas[quota].MaxBytes, "The quota of a prefix on this node.");

        void AddQuotas(string name, Func<int, long> number, string description) => meter.CreateObservableGauge(
            name, () => memory.Budgets.Quotas.Select((quota, i) => Measure.Tagged(number(i), "prefix", quota.Prefix)), "By", description);
    }
}
