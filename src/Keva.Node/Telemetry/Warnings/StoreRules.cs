using System.Globalization;
using Keva.Node.Base;
using Keva.Raft.Messages;

namespace Keva.Node.Telemetry.Warnings;

/// <summary>Warns before the node's data reaches its limit.</summary>
internal sealed class FillingStoreRule : IWarningRule
{
    private const double Share = 0.8;

    // Eviction keeps a healthy cache just below nine tenths of the limit.
    private const double ShareWithEviction = 0.96;

    public string Code => "store_almost_full";

    public Finding? Judge(VitalSigns signs) =>
        signs.Capacity is { } capacity && capacity.BytesAbove(signs.Evicts ? ShareWithEviction : Share) >= 0 && !FullStoreRule.IsFull(signs)
            ? new Finding($"{FullStoreRule.Describe(capacity)} At the limit, the cluster refuses writes that add data.", FullStoreRule.Hint)
            : null;
}

/// <summary>Warns if the node's data has reached its limit.</summary>
internal sealed class FullStoreRule : IWarningRule
{
    public const string Hint = "Delete keys, or give the nodes more memory: store.max-bytes follows the memory unless you set it. "
        + "Let a cache make room by itself with store.evict-prefixes.";

    public string Code => "store_full";

    /// <summary>The use never reaches the limit exactly. The store counts as full if a large value no longer fits.</summary>
    public static bool IsFull(VitalSigns signs) =>
        signs.Capacity is { } capacity && capacity.Room < Math.Min(signs.LargestWrite, capacity.MaxBytes / 100);

    public static string Describe(NodeCapacity capacity) => string.Create(
        CultureInfo.InvariantCulture,
        $"This node's data takes {RoundedSize.Of(capacity.UsedBytes)}, "
        + $"which is {100 * capacity.UsedBytes / capacity.MaxBytes} % of its limit of {RoundedSize.Of(capacity.MaxBytes)}.");

    public Finding? Judge(VitalSigns signs) => IsFull(signs)
        ? new Finding(
            $"{Describe(signs.Capacity!.Value)} If this node votes, writes that add data get 507 store_full. "
            + "Reads, deletes and locks still work.",
            Hint)
        : null;
}
