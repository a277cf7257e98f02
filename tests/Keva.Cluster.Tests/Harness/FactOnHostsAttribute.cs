using Keva.Benchmarks.Hosts;

namespace Keva.Cluster.Tests.Harness;

/// <summary>A test that needs a <see cref="HostNetwork"/>. It is reported as skipped if this process cannot create one.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class FactOnHostsAttribute : FactAttribute
{
    private static readonly Lazy<bool> IsPossible = new(HostNetwork.IsPossible);

    public FactOnHostsAttribute()
    {
        if (!IsPossible.Value)
        {
            Skip = $"needs {HostNetwork.Needs}";
        }
    }
}
