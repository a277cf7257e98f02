using Keva.Api;
using Keva.Node.Gateway;

namespace Keva.Node.Fronts.Http.Routes.Cluster;

/// <summary>
/// Lets requests that arrive close together share one description of the cluster. Every .NET client polls for the members, and a
/// description evaluates all Raft groups. Any thread may use this class.
/// </summary>
internal sealed class SharedClusterModel(Func<ClusterView, ClusterModel> describe, TimeProvider clock)
{
    /// <summary>A new view ends the sharing at once. This limit is for what changes without a new view, such as the spaces.</summary>
    private static readonly TimeSpan MaxAge = TimeSpan.FromMilliseconds(200);

    private readonly Lock gate = new();
    private Description? latest;

    public ClusterModel For(ClusterView view)
    {
        lock (gate)
        {
            if (latest is null || !ReferenceEquals(latest.View, view) || clock.GetElapsedTime(latest.Began) >= MaxAge)
            {
                var began = clock.GetTimestamp();
                latest = new Description(view, describe(view), began);
            }

            return latest.Model;
        }
    }

    private sealed record Description(ClusterView View, ClusterModel Model, long Began);
}
