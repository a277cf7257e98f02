using System.Text;
using Keva.Node.Hosting.Settings;
using Keva.Node.Memory;
using Keva.Simulator.World;

namespace Keva.Simulator.Plans;

/// <summary>How little memory the nodes have until the cluster is healed.</summary>
/// <param name="Budgets">The budgets of the smallest node.</param>
/// <param name="LimitStep">By how much the limits on data differ between nodes. Different limits must not lead to different states.</param>
internal sealed record CapacityPlan(MemoryBudgets Budgets, int LimitStep)
{
    private const int ChargePerKey = 100;

    /// <summary>Groups with one order of revisions need some history, whatever the settings say.</summary>
    public static MemoryBudgets Healed { get; } =
        MemoryBudgets.Unlimited with { OrderedHistoryBytes = 100_000, KeptMomentBytes = 100_000 };

    public static CapacityPlan Draw(SeededRandom random, WorkloadPlan workload, NodeSettings settings)
    {
        var budgets = MemoryBudgets.Unlimited;
        budgets = random.Chance(0.3) ? budgets with { MaxRevisionBytes = random.Between(0, 300) } : budgets;
        budgets = random.Chance(0.15) ? budgets with { MaxLogBytes = 2 * settings.Journal.CheckpointMaxLogBytes } : budgets;
        if (!random.Chance(0.25))
        {
            return new CapacityPlan(budgets, 0);
        }

        var allKeys = workload.Keys * (ChargePerKey + (workload.MaximumValueBytes / 2));
        var limit = (int)(allKeys * random.Between(0.3, 1.5)) + random.Between(500, 3000);
        string[] evicted = random.Pick<string[]>([[], [], ["many/"], ["k", "many/"]]);
        return new CapacityPlan(
            budgets with
            {
                MaxDataBytes = limit,
                BookkeepingBytes = random.Between(1000, 20_000),
                EvictPrefixes = [.. evicted.Select(Encoding.UTF8.GetBytes)],
            },
            random.Chance(0.5) ? 0 : random.Between(1, limit / 2));
    }

    /// <param name="number">The node's position among the machines.</param>
    public MemoryBudgets BudgetsOf(int number) => Budgets with { MaxDataBytes = Budgets.MaxDataBytes + (number * LimitStep) };
}
