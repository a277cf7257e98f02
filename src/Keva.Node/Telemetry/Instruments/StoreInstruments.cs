using System.Diagnostics.Metrics;
using Keva.Node.Contracts.Statistics;
using Keva.Node.Memory;

namespace Keva.Node.Telemetry.Instruments;

/// <summary>The metrics <c>keva_store_…</c>: the size of the stored data.</summary>
internal static class StoreInstruments
{
    public static void Add(Meter meter, NodeMemory memory, WatchBacklog backlog)
    {
        meter.CreateObservableGauge(
            "keva_store_used_bytes", () => memory.Capacity.UsedBytes, "By", "What this node's data counts towards its limit.");
        meter.CreateObservableGauge("keva_store_max_bytes", () => memory.Capacity.MaxBytes, "By", "This node's limit on data.");
        meter.CreateObservableCounter(
            "keva_store_evicted_keys_total", () => memory.EvictedKeys, description: "Keys on this node that were evicted to make room.");
        meter.CreateObservableGauge(
            "keva_store_watchers", () => backlog.Clients, description: "Clients that watch keys on this node, or wait for a change.");
        meter.CreateObservableGauge(
            "keva_store_unread_change_bytes", () => backlog.Bytes, "By", "Memory for changes that watchers have not read yet.");
        meter.CreateObservableCounter(
            "keva_store_slow_watchers_total", () => backlog.EndedWatches, description: "Watches that ended because they were not read.");
    }

    /// <param name="main">Group 0, which alone has the store's revision and the sessions.</param>
    public static void Add(Meter meter, StoreStatistics main, GroupTotals groups)
    {
        meter.CreateObservableGauge(
            "keva_store_revision", () => main.Revision, description: "The revision of the main Raft group, which grows with each change.");
        meter.CreateObservableGauge("keva_store_sessions", () => main.Sessions, description: "Sessions of clients that have not ended.");
        meter.CreateObservableGauge("keva_store_main_keys", () => main.Keys, description: "Keys in the main Raft group.");
        Sum("keva_store_keys", store => store.Keys, null, "Keys that this node has.");
        Sum("keva_store_bytes", store => store.Bytes, "By", "Bytes of all keys and values.");
        Sum(
            "keva_store_kept_answers",
            store => store.Answers,
            null,
            "Answers that the store keeps for clients that may repeat a write (Idempotency-Key).");
        Sum(
            "keva_store_history_changes",
            store => store.History,
            null,
            "Past changes that this node keeps for clients that continue a watch.");
        Sum(
            "keva_store_history_bytes",
            store => store.HistoryBytes,
            "By",
            "Bytes of the past changes that this node keeps for clients that continue a watch.");
        Sum("keva_store_changed_keys", store => store.DirtyKeys, null, "Keys that changed since the last checkpoint began.");
        Sum("keva_store_changed_bytes", store => store.DirtyBytes, "By", "Bytes that changed since the last checkpoint began.");
        Sum(
            "keva_store_waiting_read_batches",
            store => store.WaitingReads,
            null,
            "Batches of reads that wait until this node has applied more of the log.");

        void Sum(string name, Func<StoreStatistics, long> number, string? unit, string description) =>
            meter.CreateObservableGauge(name, () => groups.SumStores(number), unit, description);
    }
}
