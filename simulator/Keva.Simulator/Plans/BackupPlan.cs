using Keva.Node.Backups.Schedule;
using Keva.Simulator.World;

namespace Keva.Simulator.Plans;

/// <summary>The plan of a run in which nodes write scheduled backups and changes.</summary>
/// <param name="Writers">How many of the nodes have a backup directory.</param>
/// <param name="Steps">How many times keys move, a group is repaired, or a fault happens.</param>
/// <param name="FeedBytes">How many bytes of changes a node keeps for the writers.</param>
internal sealed record BackupPlan(int Nodes, int Writers, int Steps, BackupSettings Settings, long FeedBytes, bool HasErraticCounters)
{
    public const string LeftOut = "cache/";

    /// <summary>One seed in 24 has such a plan. The lowest seeds do not, because they are known to catch many planted bugs.</summary>
    public static bool OwnsSeed(int seed) => seed % 24 == 12 && seed > 100;

    public static IEnumerable<int> SeedsFrom(int first) => Enumerable.Range(first, int.MaxValue - Math.Max(first, 0)).Where(OwnsSeed);

    /// <summary>In one of five such seeds, keys have versions.</summary>
    public static bool HasVersions(int seed) => OwnsSeed(seed) && seed % 120 == 60;

    /// <summary>In one of four such seeds, a writer's clock is a second slow for a while, which a restore cannot notice.</summary>
    public static bool HasSlowClock(int seed) => OwnsSeed(seed) && seed % 96 == 12;

    public static BackupPlan Draw(SeededRandom random)
    {
        var nodes = random.Pick([1, 3, 4, 5, 5, 5]);
        var interval = TimeSpan.FromSeconds(random.Pick([8, 20, 3600]));
        var settings = new BackupSettings("backups", interval, Keep: random.Pick([2, 100, 100, 100]))
        {
            Changes = true,
            ChangesMaxBytes = random.Pick([30_000, 100_000_000, 100_000_000, 100_000_000]),
            ChangesWithout = random.Chance(0.5) ? [LeftOut] : [],
        };
        var writers = random.Between(1, Math.Min(nodes, 3));
        return new BackupPlan(nodes, writers, random.Between(6, 10), settings, random.Pick([300_000, 10_000_000]), random.Chance(0.3));
    }
}
