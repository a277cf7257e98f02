using Keva.Simulator.World;

namespace Keva.Simulator.Plans;

/// <summary>The plan of a run in which the founders of a cluster restart without their directories.</summary>
/// <param name="Founders">How many machines found the cluster.</param>
/// <param name="Joiners">How many further machines join it.</param>
/// <param name="HasSeedList">Whether the founders have <c>--join</c> and <c>--expect</c>, instead of a list in their file.</param>
internal sealed record FounderPlan(int Founders, int Joiners, bool HasSeedList)
{
    // All members vote.
    private const int MaxNodes = 5;

    /// <summary>Whether the cluster keeps its majority if all founders lose their data.</summary>
    public bool SurvivesLoss => Joiners > Founders;

    /// <summary>One seed in 24 has such a plan. The lowest seeds do not, because they are known to catch many planted bugs.</summary>
    public static bool OwnsSeed(int seed) => seed % 24 == 10 && seed > 100;

    public static IEnumerable<int> SeedsFrom(int first) => Enumerable.Range(first, int.MaxValue - Math.Max(first, 0)).Where(OwnsSeed);

    public static FounderPlan Draw(SeededRandom random)
    {
        var founders = random.Pick([1, 1, 1, 2, 2, 3]);
        return new FounderPlan(founders, Joiners: random.Between(1, MaxNodes - founders), HasSeedList: random.Chance(0.4));
    }
}
