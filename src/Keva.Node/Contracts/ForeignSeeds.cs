namespace Keva.Node.Contracts;

/// <summary>
/// Remembers the seeds that are in another cluster with this cluster's name. The gossip actor writes, and any thread may read.
/// </summary>
internal sealed class ForeignSeeds
{
    // A node tries a seed that it has not reached at least twice a minute.
    private static readonly TimeSpan Retention = TimeSpan.FromMinutes(2);

    private volatile Observation latest = new([], TimeSpan.Zero);

    public void Record((string Address, ClusterId Cluster)[] seeds, TimeSpan now)
    {
        if (seeds.Length > 0)
        {
            latest = new Observation(seeds, now);
        }
    }

    /// <summary>The node at this address has joined this cluster.</summary>
    public void Forget(string address) => latest = latest with { Seeds = Array.FindAll(latest.Seeds, seed => seed.Address != address) };

    public IReadOnlyList<string> SeedsAt(TimeSpan now) => [.. At(now).Select(seed => seed.Address)];

    public IReadOnlyList<ClusterId> ClustersAt(TimeSpan now) => [.. At(now).Select(seed => seed.Cluster).Distinct()];

    private (string Address, ClusterId Cluster)[] At(TimeSpan now) => latest is var seen && now - seen.Time < Retention ? seen.Seeds : [];

    private sealed record Observation((string Address, ClusterId Cluster)[] Seeds, TimeSpan Time);
}
