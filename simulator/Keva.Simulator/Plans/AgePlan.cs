using Keva.Raft;
using Keva.Simulator.World;

namespace Keva.Simulator.Plans;

/// <summary>
/// The age of a cluster that has run for a long time. Each number is just below 2^31 or 2^32, and passes that limit during the run.
/// </summary>
internal sealed record AgePlan
{
    /// <summary>The wall clock at the beginning of the run. Its limit is in Unix seconds: the year 2038 or 2106.</summary>
    public required DateTimeOffset WallClock { get; init; }

    /// <summary>How long the machines and their first processes have run. Its limit is in milliseconds, or in Raft's ticks.</summary>
    public required TimeSpan Uptime { get; init; }

    /// <summary>The uptime at which the milliseconds or the ticks reach their limit.</summary>
    public required TimeSpan UptimeLimit { get; init; }

    /// <summary>The last entry of the main group's log.</summary>
    public required EntryId LastEntry { get; init; }

    public required long Revision { get; init; }

    /// <summary>The number of the journal's last row, and of the event in that row.</summary>
    public required long JournalRow { get; init; }

    /// <summary>The value of the counters in a process, such as the numbers of its requests.</summary>
    public required long Counter { get; init; }

    /// <summary>
    /// One seed in 11 is old. That number shares no factor with the periods of the themes, so each theme has old seeds. The lowest seeds
    /// are young, because they are known to catch many planted bugs.
    /// </summary>
    public static bool OwnsSeed(int seed) => seed % 11 == 10 && seed > 180;

    public static IEnumerable<int> SeedsFrom(int first) => Enumerable.Range(first, int.MaxValue - Math.Max(first, 0)).Where(OwnsSeed);

    /// <summary>Returns null for a young seed.</summary>
    public static AgePlan? Of(int seed) => OwnsSeed(seed) ? Draw(new SeededRandom(seed ^ 0xa6e)) : null;

    /// <summary>The first limit above a number of the plan.</summary>
    public static long LimitAbove(long number) => number < 1L << 31 ? 1L << 31 : 1L << 32;

    public static AgePlan Draw(SeededRandom random)
    {
        // The limits lie after 25 or 50 days in milliseconds, and after 1.7 or 3.4 years in ticks.
        var unit = random.Chance(0.3) ? TimeSpan.FromMilliseconds(1) : DefaultSettings.Value.Raft.TickInterval;
        var uptimeLimit = TimeSpan.FromTicks(unit.Ticks * Limit());
        return new AgePlan
        {
            WallClock = DateTimeOffset.FromUnixTimeSeconds(Limit()) - Moments(),
            Uptime = uptimeLimit - Moments(),
            UptimeLimit = uptimeLimit,

            // Many runs have only one election.
            LastEntry = new EntryId(new LogIndex(Limit() - random.Between(2, 60)), new Term(Limit() - random.Pick([1, 1, 2, 3]))),
            Revision = Limit() - random.Between(1, 40),
            JournalRow = Limit() - random.Between(2, 60),
            Counter = Limit() - random.Between(1, 20),
        };

        long Limit() => random.Chance(0.5) ? 1L << 31 : 1L << 32;

        TimeSpan Moments() => random.Between(TimeSpan.FromSeconds(3), TimeSpan.FromSeconds(20));
    }
}
