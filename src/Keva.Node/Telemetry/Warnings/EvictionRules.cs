using System.Text;
using Keva.Node.Base.Text;
using Keva.Node.Memory;

namespace Keva.Node.Telemetry.Warnings;

/// <summary>Warns if <c>store.evict-prefixes</c> probably does not say what the operator means.</summary>
internal sealed class EvictPrefixRule : IWarningRule
{
    public string Code => "evict_prefixes";

    public static Finding? FindSuspect(IEnumerable<byte[]> prefixes) => prefixes.FirstOrDefault(EvictPrefixCheck.IsSuspect) is { } suspect
        ? new Finding(
            $"store.evict-prefixes has the prefix <{Encoding.UTF8.GetString(suspect)}>, which only matches keys that begin with "
            + "exactly these characters.",
            "Write the prefixes without stars, quotes and spaces, and with commas between them, as in cache/,tmp/")
        : null;

    public Finding? Evaluate(NodeMeasurements measurements)
    {
        if (FindSuspect(measurements.EvictPrefixes) is { } finding)
        {
            return finding;
        }

        return measurements.View.Members.Where(member => member.EvictsOtherKeys).Select(member => member.Name).ToArray() is [_, ..] others
            ? new Finding(
                $"store.evict-prefixes differs between this node and {NameList.Join(others)}.",
                "Give all nodes the same prefixes. Each Raft group evicts by the setting of the node that happens to lead it.")
            : null;
    }
}

/// <summary>Warns if a cache has so little capacity that it is of no use.</summary>
internal sealed class SmallCacheRule : IWarningRule
{
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(10);

    private (TimeSpan At, long New, long Old)? began;
    private bool isTooSmall;

    public string Code => "cache_too_small";

    public Finding? Evaluate(NodeMeasurements measurements)
    {
        began ??= (measurements.Now, measurements.Victims.New, measurements.Victims.Old);
        if (measurements.Now - began.Value.At >= Window)
        {
            isTooSmall = measurements.Victims.New - began.Value.New > measurements.Victims.Old - began.Value.Old;
            began = (measurements.Now, measurements.Victims.New, measurements.Victims.Old);
        }

        return isTooSmall
            ? new Finding(
                "Most of the keys that this node evicts were written less than five seconds before.",
                "The cache has too little room. Delete keys that cannot be evicted, raise its quota, or give the nodes more memory.")
            : null;
    }
}
