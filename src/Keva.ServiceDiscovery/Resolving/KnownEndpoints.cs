using Keva.Client;

namespace Keva.ServiceDiscovery.Resolving;

/// <summary>
/// What a caller believes about one service. An outage or a restore may end the sessions of healthy instances, which need time to register
/// again. So the instances from before an outage count beside the listed ones for a while.
/// </summary>
/// <param name="graceTime">How long the old instances count after the outage.</param>
/// <param name="machine">The name of the caller's machine.</param>
internal sealed class KnownEndpoints(TimeSpan graceTime, TimeProvider clock, string machine)
{
    private readonly Dictionary<string, KevaEntry> old = new(StringComparer.Ordinal);
    private KevaSnapshot listed = new(0, []);
    private long? backSince;

    /// <summary>Sorted, so that equal sets are equal lists.</summary>
    public InstanceEndpoint[] Current =>
    [
        .. listed.Entries.Concat(GraceLeft == TimeSpan.Zero ? [] : old.Values)
            .SelectMany(ReachableEndpointsOf)
            .Distinct()
            .OrderBy(static endpoint => endpoint.ToString(), StringComparer.Ordinal),
    ];

    /// <summary>How long the old instances still count; null during an outage.</summary>
    public TimeSpan? GraceLeft =>
        backSince is { } since ? TimeSpan.FromTicks(Math.Max(0, (graceTime - clock.GetElapsedTime(since)).Ticks)) : null;

    public void OnOutage()
    {
        if (GraceLeft == TimeSpan.Zero)
        {
            old.Clear();
        }

        backSince = null;
        foreach (var instance in listed.Entries)
        {
            old[instance.Key] = instance;
        }
    }

    /// <summary>Call this when a majority has answered.</summary>
    public void OnServed() => backSince ??= clock.GetTimestamp();

    /// <param name="changes">Null after a new list, which does not tell why an instance is gone.</param>
    public void OnSnapshot(KevaSnapshot snapshot, IReadOnlyList<KevaChange>? changes)
    {
        if (changes is null)
        {
            OnOutage();
            OnServed();
        }

        // Only an expiry can be the outage's fault. An instance that has left, or has registered again, needs no grace.
        listed = snapshot;
        var left = (changes ?? []).Where(static change => change.Kind == KevaChangeKind.Deleted).Select(static change => change.Key);
        var renewed = old.Values.Where(instance => snapshot.Get(instance.Key)?.Revision > instance.Revision).Select(static one => one.Key);
        left.Concat(renewed).ToList().ForEach(key => old.Remove(key));
    }

    private IEnumerable<InstanceEndpoint> ReachableEndpointsOf(KevaEntry instance)
    {
        var endpoints = ServiceKeys.EndpointsIn(instance.Text);
        return ServiceKeys.IsOfOtherMachine(instance.Key, machine) ? endpoints.Where(static endpoint => !endpoint.IsLoopback) : endpoints;
    }
}
