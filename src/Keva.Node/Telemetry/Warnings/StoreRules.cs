using System.Globalization;
using Keva.Api;
using Keva.Node.Base.Text;
using Keva.Node.Gateway;
using Keva.Node.Memory;

namespace Keva.Node.Telemetry.Warnings;

/// <summary>Warns before the node's data reaches its limit.</summary>
internal sealed class FillingStoreRule : IWarningRule
{
    public const double Threshold = 0.8;

    // Eviction keeps a healthy cache just below nine tenths of the limit.
    public const double ThresholdWithEviction = 0.96;

    public string Code => "store_almost_full";

    public Finding? Evaluate(NodeMeasurements measurements)
    {
        var share = measurements.EvictPrefixes.All(EvictPrefixCheck.IsSuspect) ? Threshold : ThresholdWithEviction;
        return measurements.Capacity is { } capacity && capacity.BytesAbove(share) >= 0 && !FullStoreRule.IsFull(measurements)
            ? new Finding(
                $"{FullStoreRule.Describe(measurements)} At the limit, the cluster refuses writes that add data.", FullStoreRule.Hint)
            : null;
    }
}

/// <summary>Warns if the node's data has reached its limit.</summary>
internal sealed class FullStoreRule : IWarningRule
{
    public const string Hint = "Delete keys, or give the nodes more memory: store.max-bytes follows the memory unless you set it. "
        + "Let a cache make room by itself with store.evict-prefixes.";

    public string Code => "store_full";

    public static bool IsFull(NodeMeasurements measurements) =>
        measurements.Capacity is { } capacity && StoreLimit.IsReached(capacity.UsedBytes, capacity.MaxBytes, measurements.LargestWrite);

    public static string Describe(NodeMeasurements measurements)
    {
        var (used, max) = measurements.Capacity!.Value;
        var culprit = measurements.PollLargestFolder() is { } folder
            ? $" The largest folder is '{PrintableText.Sanitize(folder.Prefix)}', with {SizeText.Format(folder.Bytes)}."
            : "";
        return string.Create(
            CultureInfo.InvariantCulture,
            $"This node's data takes {SizeText.Format(used)}, "
            + $"which is {100 * used / max} % of its limit of {SizeText.Format(max)}.{culprit}");
    }

    public Finding? Evaluate(NodeMeasurements measurements) => IsFull(measurements)
        ? new Finding(
            $"{Describe(measurements)} If this node votes, writes that add data get 507 store_full. "
            + "Reads, deletes and locks still work.",
            Hint)
        : null;
}

/// <summary>Warns of learners that do not become voters, because the data does not fit into them.</summary>
internal sealed class SmallLearnerRule : IWarningRule
{
    public string Code => "learner_too_small";

    public Finding? Evaluate(NodeMeasurements measurements)
    {
        var limited = measurements.View.Members.Where(member => member.Capacity is not null)
            .ToLookup(member => member.Role == MemberRole.Learner, member => (member.Name, Capacity: member.Capacity!.Value));
        var voters = limited[false].Select(voter => voter.Capacity).ToArray();
        var small = limited[true].Where(learner => voters.Length > 0 && LearnerCapacity.IsTooSmall(learner.Capacity, voters)).ToArray();
        return small is [var first, ..]
            ? new Finding(
                $"The data does not fit into {NameList.Join(small.Select(learner => learner.Name))}: {first.Name} holds "
                + $"{SizeText.Format(first.Capacity.UsedBytes)}, and its limit is {SizeText.Format(first.Capacity.MaxBytes)}.",
                "Such a node stays a learner, and may run out of memory. Give it as much memory as the voters have, or remove it.")
            : null;
    }
}
