namespace Keva.Node.Base.Contracts;

/// <summary>
/// Remembers the seeds that are in another cluster with this cluster's name. The gossip actor writes, and any thread may read.
/// </summary>
internal sealed class RivalSeeds
{
    // A node tries a seed that it has not reached at least twice a minute.
    private static readonly TimeSpan Memory = TimeSpan.FromMinutes(2);

    private volatile Sighting latest = new([], TimeSpan.Zero);

    public void Note(string[] seeds, TimeSpan now)
    {
        if (seeds.Length > 0)
        {
            latest = new Sighting(seeds, now);
        }
    }

    public IReadOnlyList<string> At(TimeSpan now) => latest is var seen && now - seen.Time < Memory ? seen.Seeds : [];

    private sealed record Sighting(string[] Seeds, TimeSpan Time);
}
