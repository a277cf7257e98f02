using System.Diagnostics.Metrics;
using Keva.Node.Contracts.Memory;
using Keva.Node.State;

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
            "keva_store_unread_change_bytes", () => backlog.Bytes, "By", "Memory for changes that watchers have not read yet.");
        meter.CreateObservableCounter(
            "keva_store_slow_watchers_total", () => backlog.EndedWatches, description: "Watches that ended because they were not read.");
    }

    public static void Add(Meter meter, StoreStatistics store)
    {
        meter.CreateObservableGauge("keva_store_keys", () => store.Keys, description: "Keys that this node has.");
        meter.CreateObservableGauge("keva_store_bytes", () => store.Bytes, "By", "Bytes of all keys and values.");
        meter.CreateObservableGauge(
            "keva_store_revision", () => store.Revision, description: "The revision of the store, which grows with each change.");
        meter.CreateObservableGauge("keva_store_sessions", () => store.Sessions, description: "Sessions of clients that have not ended.");
        meter.CreateObservableGauge(
            "keva_store_kept_answers",
            () => store.Answers,
            description: "Answers that the store keeps for clients that may repeat a write (Idempotency-Key).");
        meter.CreateObservableGauge(
            "keva_store_watchers", () => store.Watchers, description: "Clients that watch keys on this node, or wait for a key to change.");
        meter.CreateObservableGauge(
            "keva_store_history_changes",
            () => store.History,
            description: "Past changes that this node keeps for clients that continue a watch.");
        meter.CreateObservableGauge(
            "keva_store_history_bytes",
            () => store.HistoryBytes,
            "By",
            "Bytes of the past changes that this node keeps for clients that continue a watch.");
        meter.CreateObservableGauge(
            "keva_store_changed_keys", () => store.DirtyKeys, description: "Keys that changed since the last checkpoint began.");
        meter.CreateObservableGauge(
            "keva_store_changed_bytes", () => store.DirtyBytes, "By", "Bytes that changed since the last checkpoint began.");
        meter.CreateObservableGauge(
            "keva_store_waiting_read_batches",
            () => store.WaitingReads,
            description: "Batches of reads that wait until this node has applied more of the log.");
    }
}
