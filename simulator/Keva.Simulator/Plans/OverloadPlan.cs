using Keva.Simulator.World;

namespace Keva.Simulator.Plans;

internal enum OverloadTheme
{
    /// <summary>The applications offer several times what the disks take, in writes that are too large for a batch.</summary>
    LargeWrites,

    /// <summary>The same with writes that the client batches.</summary>
    SmallWrites,

    /// <summary>Syncs take longer than the callers wait, and few idempotency records are left.</summary>
    SlowSyncs,

    FullDisks,

    /// <summary>One application is at its quota, and the leader's disk is slow.</summary>
    FullQuota,
}

/// <summary>The plan of a run in which applications ask for more than the cluster can give.</summary>
internal sealed record OverloadPlan(OverloadTheme Theme, SimulationPlan Cluster)
{
    private const int Period = 5;

    private static readonly OverloadTheme[] Turns =
    [
        OverloadTheme.FullDisks, OverloadTheme.LargeWrites, OverloadTheme.FullDisks, OverloadTheme.SlowSyncs,
        OverloadTheme.SmallWrites, OverloadTheme.FullQuota, OverloadTheme.LargeWrites, OverloadTheme.SmallWrites,
    ];

    /// <summary>One in five seeds with applications.</summary>
    public static bool OwnsSeed(int seed) => seed % Period == 2 && seed > Period;

    public static IEnumerable<int> SeedsFrom(int first) => Enumerable.Range(first, int.MaxValue - Math.Max(first, 0)).Where(OwnsSeed);

    /// <summary>Any eight such seeds in a row cover all themes.</summary>
    public static OverloadPlan Draw(int seed)
    {
        var random = new SeededRandom(seed ^ 0x10ad);
        var theme = Turns[seed / Period % Turns.Length];
        var nodes = theme switch
        {
            OverloadTheme.FullDisks => random.Pick([1, 3, 3, 3, 3, 5]),
            OverloadTheme.FullQuota => 3,
            _ => random.Pick([1, 3, 3]),
        };
        return new OverloadPlan(theme, SimulationPlan.OfScript(nodes, joiners: 0, DefaultSettings.Value) with { Age = AgePlan.Of(seed) });
    }
}
