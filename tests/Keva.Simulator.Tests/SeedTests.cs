using Keva.Simulator.Plans;
using Keva.Simulator.Runs;
using Keva.Simulator.Situations;
using Xunit.Abstractions;

namespace Keva.Simulator.Tests;

public sealed class SeedTests(ITestOutputHelper output)
{
    private const int Seeds = 40;
    private const int MoreMoves = 5;
    private const int MoreRepairs = 15;
    private const int WithStalls = 3;
    private const int WithRanges = 3;
    private const int WithOneOrder = 4;
    private const int WithTransactions = 3;

    // The quick tier has time for only a few seeds.
    [Fact]
    public void The_first_seeds_of_each_simulation_plan_break_no_invariant() => AssertNoRuleIsBroken(
    [
        MovePlan.SeedsFrom(1).First(),
        LossPlan.SeedsFrom(1).First(),
        .. RollbackPlan.SeedsFrom(1).Take(2),
        CachePlan.SeedsFrom(1).First(),
        StallPlan.SeedsFrom(1).First(),
        RangePlan.SeedsFrom(1).First(),
        OrderPlan.SeedsFrom(1).First(),
        TransactionPlan.SeedsFrom(1).First(),
        .. Enumerable.Range(1, 5),
    ]);

    [Fact]
    [Trait(Tier.Name, Tier.All)]
    public void Simulated_faults_break_no_invariant_and_every_cluster_recovers()
    {
        // Few of the first seeds move keys or repair a cluster, and none is for ranges, the order or transactions. So some follow.
        int[] seeds =
        [
            .. Enumerable.Range(1, Seeds),
            .. MovePlan.SeedsFrom(Seeds + 1).Take(MoreMoves),
            .. LossPlan.SeedsFrom(Seeds + 1).Take(MoreRepairs),
            .. StallPlan.SeedsFrom(Seeds + 1).Take(WithStalls),
            .. RangePlan.SeedsFrom(Seeds + 1).Take(WithRanges),
            .. OrderPlan.SeedsFrom(Seeds + 1).Take(WithOneOrder),
            .. TransactionPlan.SeedsFrom(Seeds + 1).Take(WithTransactions),
        ];
        var totals = ParallelRuns.Run(seeds, Environment.ProcessorCount, stopAfter: 5, _ => { });
        foreach (var line in Report.Summary(totals, TimeSpan.FromSeconds(1)).Skip(1).Concat(Report.Situations(totals)))
        {
            output.WriteLine(line);
        }

        Assert.True(totals.Failures.Count == 0, string.Join('\n', totals.Failures.Values.SelectMany(Report.Failure)));
        Assert.False(totals.SkipsTooMuch, "few seeds skip a check");
        Assert.True(totals.Served > 100 * Seeds, "the clients of the runs are served");
        Assert.True(totals.Counts.Elections > Seeds && totals.Counts.Crashes > Seeds, "things go wrong in the runs");
        Assert.True(totals.Situations[Situation.SliceSwitched] > MoreMoves, "live keys move in the runs");
        Assert.True(totals.Situations[Situation.FaultInMidRound] > WithTransactions, "faults hit rounds in the runs");
        Assert.True(totals.Situations[Situation.ClusterRecovered] > 1, "clusters are recovered in the runs");
    }

    // In this seed, a follower needs seconds to catch up after a snapshot, while clients write to it.
    [Fact]
    [Trait(Tier.Name, Tier.All)]
    public void A_follower_that_lags_by_seconds_refuses_writes_instead_of_letting_them_time_out() => AssertNoRuleIsBroken([700380]);

    // In this seed, the log has no configuration, so only the first configuration tells the command version.
    [Fact]
    [Trait(Tier.Name, Tier.All)]
    public void Deleting_a_space_in_a_new_cluster_preserves_the_revision_order() => AssertNoRuleIsBroken([8100060]);

    // In this seed, nodes whose clocks differ slightly repair several parts within a second.
    [Fact]
    [Trait(Tier.Name, Tier.All)]
    public void A_restore_issues_higher_revisions_than_an_earlier_quick_repair() => AssertNoRuleIsBroken([8100314]);

    // In this seed, a former leader with a stuck gateway is the first to answer a search for the leader.
    [Fact]
    [Trait(Tier.Name, Tier.All)]
    public void A_stuck_node_attracts_no_forwarded_writes() => AssertNoRuleIsBroken([810045]);

    // In this seed, the parts that the full node leads hold few keys, so their shares are smaller than a key.
    [Fact]
    [Trait(Tier.Name, Tier.All)]
    public void Small_parts_of_a_cache_do_not_evict_too_much() => AssertNoRuleIsBroken([900315]);

    // In this seed, a survivor restarts without a leader, and its checkpoint does not know the newest parts.
    [Fact]
    [Trait(Tier.Name, Tier.All)]
    public void A_repair_names_the_replicas_that_a_running_survivor_has_not_started() => AssertNoRuleIsBroken([900752]);

    // In these seeds, backups read local replicas and the replicas of other nodes.
    [Fact]
    [Trait(Tier.Name, Tier.All)]
    public void The_timeouts_of_a_backup_run_on_the_simulated_clock() => AssertNoRuleIsBroken([181, 295]);

    // In this seed, the only survivor stops. Then a space deletes a key, and gives its prefix back to group 0.
    [Fact]
    [Trait(Tier.Name, Tier.All)]
    public void A_survivor_is_not_expected_to_have_a_later_delete_of_another_group() => AssertNoRuleIsBroken([783807512]);

    private static void AssertNoRuleIsBroken(int[] seeds)
    {
        var totals = ParallelRuns.Run(seeds, Environment.ProcessorCount, stopAfter: 1, _ => { });

        Assert.True(totals.Failures.Count == 0, string.Join('\n', totals.Failures.Values.SelectMany(Report.Failure)));
    }
}
