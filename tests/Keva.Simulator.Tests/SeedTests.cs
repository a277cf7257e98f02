using Keva.Simulator.Plans;
using Keva.Simulator.Runs;
using Keva.Simulator.Situations;
using Xunit.Abstractions;

namespace Keva.Simulator.Tests;

/// <summary>A few seeds of each plan. <c>scripts/test --release</c> runs more, and <c>scripts/search</c> runs new ones.</summary>
public sealed class SeedTests(ITestOutputHelper output)
{
    private const int PlainSeeds = 15;
    private const int WithMoves = 3;
    private const int WithRepairs = 8;
    private const int WithTransactions = 2;

    [Fact]
    public void The_first_seeds_of_each_simulation_plan_break_no_invariant() => Run(
    [
        MovePlan.SeedsFrom(1).First(),
        LossPlan.SeedsFrom(1).First(),
        .. RollbackPlan.SeedsFrom(1).Take(4),
        CachePlan.SeedsFrom(1).First(),
        StallPlan.SeedsFrom(1).First(),
        RangePlan.SeedsFrom(1).First(),
        OrderPlan.SeedsFrom(1).First(),
        TransactionPlan.SeedsFrom(1).First(),
        BackupPlan.SeedsFrom(1).First(),
        BackupPlan.SeedsFrom(1).First(BackupPlan.HasVersions),
        .. Enumerable.Range(1, 5),
    ]);

    [Fact]
    [Trait(Tier.Name, Tier.All)]
    public void Simulated_faults_break_no_invariant_and_every_cluster_recovers()
    {
        var totals = Run(
        [
            .. Enumerable.Range(6, PlainSeeds),
            .. MovePlan.SeedsFrom(1).Skip(1).Take(WithMoves),
            .. LossPlan.SeedsFrom(1).Skip(1).Take(WithRepairs),
            .. TransactionPlan.SeedsFrom(1).Skip(1).Take(WithTransactions),
        ]);
        foreach (var line in Report.Summary(totals, TimeSpan.FromSeconds(1)).Skip(1).Concat(Report.Situations(totals)))
        {
            output.WriteLine(line);
        }

        Assert.False(totals.SkipsTooMuch, "few seeds skip a check");
        Assert.True(totals.Served > 100 * PlainSeeds, "the clients of the runs are served");
        Assert.True(totals.Counts.Elections > PlainSeeds && totals.Counts.Crashes > PlainSeeds, "things go wrong in the runs");
        Assert.True(totals.Situations[Situation.SliceSwitched] > WithMoves, "live keys move in the runs");
        Assert.True(totals.Situations[Situation.FaultInMidRound] > WithTransactions, "faults hit rounds in the runs");
        Assert.True(totals.Situations[Situation.ClusterRecovered] > 1, "clusters are recovered in the runs");
    }

    [Fact]
    [Trait(Tier.Name, Tier.All)]
    public void Small_parts_of_a_cache_do_not_evict_too_much() => RunPinned(900315, Situation.CacheWithMinorGroup);

    [Fact]
    [Trait(Tier.Name, Tier.All)]
    public void Applications_break_no_rule_and_each_seed_gives_the_same_trace_in_another_process()
    {
        const int Seeds = 6;
        var totals = Run([.. Enumerable.Range(1, Seeds)], new SeedKind(HasApplications: true, Replays: true));

        Assert.True(totals.Counts.Requests > 1000 * Seeds, "the applications send requests");
        Assert.True(totals.Counts.Crashes > Seeds, "things go wrong in the runs");
    }

    [Fact]
    public void A_supervisor_restarts_replaces_and_scales_nodes_and_breaks_no_rule()
    {
        const int Seeds = 8;
        var totals = Run([.. Enumerable.Range(1, Seeds)], new SeedKind(HasApplications: false, HasOperations: true));

        Assert.True(totals.Counts.Replacements > Seeds, "nodes are replaced in the runs");
        Assert.True(totals.Counts.Crashes > 0, "things go wrong in the runs");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait(Tier.Name, Tier.All)]
    public void Old_seeds_pass_every_limit_and_break_no_rule(bool hasOperations)
    {
        Situation[] limits =
        [
            Situation.TermPassedLimit, Situation.IndexPassedLimit, Situation.RevisionPassedLimit, Situation.JournalRowPassedLimit,
            Situation.WriteNumberPassedLimit, Situation.WallClockPassedLimit, Situation.UptimePassedLimit,
        ];

        var totals = Run([.. AgePlan.SeedsFrom(1).Take(2)], new SeedKind(HasApplications: false, HasOperations: hasOperations));

        Assert.Empty(limits.Intersect(totals.Situations.NeverReached));
    }

    /// <summary>Any change of the product can change a seed's run. So a pinned seed must prove that it still tests its case.</summary>
    private static void RunPinned(int seed, Situation situation) => Assert.True(
        Run([seed]).Situations[situation] > 0, $"Seed {seed} no longer reaches {situation}. Pin another seed, or write a story.");

    private static RunTotals Run(int[] seeds, SeedKind kind = default)
    {
        var totals = ParallelRuns.Run(seeds, Environment.ProcessorCount, stopAfter: 1, _ => { }, kind);

        Assert.True(totals.Failures.Count == 0, string.Join('\n', totals.Failures.Values.SelectMany(Report.Failure)));
        return totals;
    }
}
