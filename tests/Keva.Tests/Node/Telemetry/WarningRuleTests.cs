using System.Text;
using Keva.Journal;
using Keva.Node.Contracts.Statistics;
using Keva.Node.Gateway;
using Keva.Node.Telemetry.Measuring;
using Keva.Node.Telemetry.Warnings;
using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Store.Layouts;
using Keva.Store.Rounds;
using Keva.Tests.Node.Http;
using Keva.Tests.Store;

namespace Keva.Tests.Node.Telemetry;

public sealed class WarningRuleTests
{
    private static readonly TimeSpan Slow = TimeSpan.FromMilliseconds(200);
    internal static readonly NodeMeasurements Healthy = new(
        TimeSpan.FromHours(5),
        new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero),
        Views.Leading("host1").WithHealth(),
        new ConsensusStatistics(17, 17, 17, 1_000, 0, 1, CanPersist: true),
        default(JournalStatistics),
        TimeSpan.Zero,
        TimeSpan.FromMilliseconds(1),
        CheckpointFailures: 0,
        CheckpointDamage: null,
        new DiskUsage(100L << 30, 200L << 30, 1 << 20, 1 << 20),
        TimeSpan.Zero,
        [("raft", 3), ("store", 0)])
    {
        PollLargestFolder = () => null,
    };

    private static IWarningRule[] AllRules() =>
    [
        new SlowDiskRule(Slow), new FullDiskRule(), new LowDiskRule(1 << 30), new CheckpointRule(),
        new DamagedCheckpointRule(), new MailboxRule(1_000), new LaggingPeerRule(1_000),
        new MissingMemberRule(), new QuorumRule(), new LeaderRule(), new IsolationRule(), new OpenNodeRule(), new AnonymousRightsRule(),
        new CertificateExpiryRule(), new CertificateFileRule(), new ClockJumpRule(), new ClockSkewRule(), new PauseRule(),
        new RefusedAddressesRule(),
        new OtherClusterRule(), new BlockedRoundsRule(), new DesiredStateRule(), new FormerBackupsRule(),
    ];

    [Fact]
    public void A_healthy_node_has_no_warning()
    {
        foreach (var rule in AllRules())
        {
            Assert.Null(Last(rule, Enumerable.Repeat(Healthy, 100)));
        }
    }

    [Fact]
    public void Every_rule_has_a_unique_code() => Assert.Distinct(AllRules().Select(rule => rule.Code));

    [Theory]
    [InlineData(true, "wait for the part 'part:1'")]
    [InlineData(false, "keys of the part 'part:1', and waits for the main Raft group")]
    public void A_group_that_blocks_transactions_is_named_after_five_seconds(bool isSilent, string expected)
    {
        var part = new StoreReplica();
        part.Apply(new RoundCommand.Prepare(0, 1_000, []).ToTransaction().Encode(default));
        var statistics = new StoreStatistics { Rounds = part.Machine.Rounds };
        var replica = new SpaceMeasurements("part:1", Healthy.View, null, statistics, new(), WasReady: true);
        var blocked = isSilent ? Healthy with { SilentGroups = ["part:1"] } : Healthy with { Replicas = [replica] };
        var rule = new BlockedRoundsRule();

        Assert.Null(rule.Evaluate(At(0, blocked)));
        Assert.Contains(expected, rule.Evaluate(At(5, blocked))!.Text, StringComparison.Ordinal);
        Assert.Null(rule.Evaluate(At(6, Healthy)));
    }

    [Fact]
    public void A_slow_fsync_raises_a_warning_with_its_duration()
    {
        var rule = new SlowDiskRule(Slow);
        Assert.Contains(
            "took 640 ms", rule.Evaluate(Healthy with { WorstSync = TimeSpan.FromMilliseconds(640) })!.Text, StringComparison.Ordinal);
        Assert.Null(new SlowDiskRule(Slow).Evaluate(Healthy with { WorstSync = TimeSpan.FromMilliseconds(199) }));
    }

    [Fact]
    public void A_slow_fsync_warning_lasts_thirty_seconds()
    {
        var rule = new SlowDiskRule(Slow);
        rule.Evaluate(At(0, Healthy with { WorstSync = TimeSpan.FromMilliseconds(640) }));
        Assert.Contains("took 640 ms", rule.Evaluate(At(29, Healthy))!.Text, StringComparison.Ordinal);
        Assert.Null(rule.Evaluate(At(30, Healthy)));
    }

    [Fact]
    public void A_hung_fsync_raises_a_warning_before_it_returns()
    {
        var rule = new SlowDiskRule(Slow);
        Assert.Null(rule.Evaluate(At(0, Healthy with { Journal = new JournalStatistics { BusyFor = Slow / 2 } })));
        Assert.Contains(
            "has not answered for 1.0 s",
            rule.Evaluate(At(1, Healthy with { Journal = new JournalStatistics { BusyFor = TimeSpan.FromSeconds(1) } }))!.Text,
            StringComparison.Ordinal);
        Assert.Null(rule.Evaluate(At(2, Healthy)));
    }

    [Fact]
    public void A_slow_disk_probe_at_startup_raises_a_warning_for_a_minute()
    {
        var slow = Healthy with { ProbeMedian = TimeSpan.FromMilliseconds(80) };
        var rule = new SlowDiskRule(Slow);
        Assert.Contains("80 ms", rule.Evaluate(At(0, slow))!.Text, StringComparison.Ordinal);
        Assert.NotNull(rule.Evaluate(At(59, slow)));
        Assert.Null(rule.Evaluate(At(61, slow)));
    }

    [Fact]
    public void A_full_disk_raises_a_warning()
    {
        var stalled = new JournalStatistics(3, 7, 0, 0, 0, 0, TimeSpan.Zero, IsStalled: true);
        Assert.NotNull(new FullDiskRule().Evaluate(Healthy with { Journal = stalled }));
        Assert.Null(Last(new SlowDiskRule(Slow), [At(0, Healthy with { Journal = stalled }), At(30, Healthy with { Journal = stalled })]));
    }

    [Fact]
    public void The_low_disk_warning_shows_free_and_used_space()
    {
        var finding =
            new LowDiskRule(1 << 30).Evaluate(Healthy with { Disk = new DiskUsage(500L << 20, 10L << 30, 2048L << 20, 100L << 20) });
        Assert.Contains("500 MiB are free", finding!.Text, StringComparison.Ordinal);
        Assert.Contains("take 2,148 MiB", finding.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_hung_file_system_raises_a_warning() =>
        Assert.NotNull(new LowDiskRule(1 << 30).Evaluate(Healthy with { DiskPendingFor = TimeSpan.FromSeconds(10) }));

    [Fact]
    public void Failed_checkpoint_writes_raise_a_warning() =>
        Assert.Contains("3 times", new CheckpointRule().Evaluate(Healthy with { CheckpointFailures = 3 })!.Text, StringComparison.Ordinal);

    [Fact]
    public void A_damaged_checkpoint_raises_a_warning_with_the_reason() =>
        Assert.Contains(
            "page 7 is damaged",
            new DamagedCheckpointRule().Evaluate(Healthy with { CheckpointDamage = "page 7 is damaged" })!.Text,
            StringComparison.Ordinal);

    [Fact]
    public void A_mailbox_raises_a_warning_only_if_it_stays_full()
    {
        var full = Healthy with { Mailboxes = [("raft", 5_000), ("store", 2)] };
        var rule = new MailboxRule(1_000);
        Assert.Null(rule.Evaluate(At(0, full)));
        Assert.Null(rule.Evaluate(At(1, Healthy)));
        Assert.Null(rule.Evaluate(At(2, full)));
        Assert.Null(rule.Evaluate(At(3, full)));
        Assert.Contains("raft (5000).", rule.Evaluate(At(4, full))!.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Only_the_leader_warns_of_a_lagging_peer()
    {
        var late = Healthy with { Consensus = Healthy.Consensus! with { LastIndex = 5_017 } };
        var rule = new LaggingPeerRule(1_000);
        Assert.Null(rule.Evaluate(At(0, late)));
        Assert.Null(rule.Evaluate(At(9, late)));
        Assert.Contains("host2 (5000 entries).", rule.Evaluate(At(10, late))!.Text, StringComparison.Ordinal);
        Assert.Null(Last(
            new LaggingPeerRule(1_000), Enumerable.Range(0, 60).Select(second => At(second, late with { View = Views.Leading("host2") }))));
    }

    [Fact]
    public void A_missing_member_raises_a_delayed_warning_with_the_remaining_voter_count()
    {
        var rule = new MissingMemberRule();
        var down = Healthy with { View = Down("host2") };
        Assert.Null(rule.Evaluate(At(0, down)));
        var finding = rule.Evaluate(At(5, down));
        Assert.Contains(
            "host2 at 127.0.0.1:3701 does not answer; 2 of 3 voters serve, 2 are needed", finding!.Text, StringComparison.Ordinal);
        Assert.Null(rule.Evaluate(At(6, Healthy)));
    }

    [Fact]
    public void The_warning_distinguishes_a_quorum_at_risk_from_a_lost_quorum()
    {
        var rule = new QuorumRule();
        Assert.Contains(
            "next failure",
            Last(rule, [At(0, Healthy with { View = Down("host2") }), At(5, Healthy with { View = Down("host2") })])!.Text,
            StringComparison.Ordinal);
        Assert.Contains(
            "no majority", rule.Evaluate(At(6, Healthy with { View = Down("host2", "host3") }))!.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_cluster_of_one_or_two_nodes_raises_no_quorum_warning()
    {
        foreach (var size in (int[])[1, 2])
        {
            var view = (Healthy.View with { Members = [.. Healthy.View.Members.Take(size)] }).WithHealth();
            Assert.Null(Last(new QuorumRule(), Enumerable.Range(0, 60).Select(second => At(second, Healthy with { View = view }))));
        }
    }

    [Fact]
    public void A_missing_leader_raises_a_warning_only_after_three_seconds()
    {
        var rule = new LeaderRule();
        var leaderless = Healthy with { View = Views.Leaderless with { NotReadyReason = "no leader is known" } };
        Assert.Null(rule.Evaluate(At(0, leaderless)));
        Assert.Null(rule.Evaluate(At(2, leaderless)));
        Assert.Contains("no leader is known", rule.Evaluate(At(3, leaderless))!.Text, StringComparison.Ordinal);
        Assert.Null(rule.Evaluate(At(4, leaderless with { View = leaderless.View with { IsStopping = true } })));
    }

    [Theory]
    [InlineData(90, "ahead by 90.0 s")]
    [InlineData(-2.5, "back by 2.5 s")]
    public void A_clock_jump_raises_a_warning_for_five_minutes(double seconds, string words)
    {
        var rule = new ClockJumpRule();
        Assert.Null(rule.Evaluate(At(0)));
        Assert.Null(rule.Evaluate(At(1)));
        Assert.Contains(words, rule.Evaluate(Jumped(2))!.Text, StringComparison.Ordinal);
        Assert.NotNull(rule.Evaluate(Jumped(300)));
        Assert.Null(rule.Evaluate(Jumped(303)));
        Assert.Equal(1, rule.Jumps);

        NodeMeasurements Jumped(double second) => At(second) with { WallClock = At(second).WallClock.AddSeconds(seconds) };
    }

    [Fact]
    public void A_slewed_clock_raises_no_warning()
    {
        var rule = new ClockJumpRule();
        Assert.Null(Last(
            rule,
            Enumerable.Range(0, 1_000).Select(second => At(second) with { WallClock = At(second).WallClock.AddMilliseconds(second * 5) })));
    }

    [Theory]
    [InlineData(3600, "3600 s ahead of the leader's time")]
    [InlineData(-90, "90 s behind the leader's time")]
    public void Clock_skew_against_the_leader_raises_a_warning_while_it_lasts(double seconds, string words)
    {
        var rule = new ClockSkewRule();
        Assert.Null(rule.Evaluate(Off(0, seconds)));
        Assert.Contains(words, rule.Evaluate(Off(5, seconds))!.Text, StringComparison.Ordinal);
        Assert.NotNull(rule.Evaluate(Off(5_000, seconds)));
        Assert.Null(rule.Evaluate(Off(5_001, 1)));

        NodeMeasurements Off(double second, double by) => At(second) with { LogTime = At(second).WallClock.AddSeconds(-by) };
    }

    [Fact]
    public void A_process_pause_raises_a_warning_with_its_duration()
    {
        var rule = new PauseRule();
        Assert.Null(Last(rule, [At(0), At(1), At(2.9)]));
        Assert.Contains("for 6.1 s", rule.Evaluate(At(10))!.Text, StringComparison.Ordinal);
        Assert.NotNull(Last(rule, Enumerable.Range(11, 299).Select(second => At(second))));
        Assert.Null(rule.Evaluate(At(310)));
        Assert.Equal(1, rule.Pauses);
    }

    [Theory]
    [InlineData(3, 9, false)]
    [InlineData(3, 10, true)]
    [InlineData(3, 6, true)]
    [InlineData(9, 10, false)]
    [InlineData(1, 4, true)]
    [InlineData(Home.MaxParts, 99, false)]
    public void More_parts_are_advised_only_if_the_plan_would_add_some(int parts, int nodes, bool warns)
    {
        var rules = new LayoutRules([new LayoutRule("", Home.Spread(parts))]);
        var members = Enumerable.Range(1, nodes).Select(id => Healthy.View.Members[0] with { Id = new NodeId((ulong)id) });
        var measurements =
            Healthy with { View = (Healthy.View with { Members = [.. members] }).WithHealth(), Layout = new Layout(1, rules.Map, rules) };

        Assert.Equal(warns, Last(new PartsRule(), [At(0, measurements), At(60, measurements)]) is not null);
    }

    [Theory]
    [InlineData("cache/", false)]
    [InlineData("cache/*", true)]
    [InlineData("*", true)]
    [InlineData("cache/ tmp/", true)]
    [InlineData("\"cache/\"", true)]
    public void A_suspicious_eviction_prefix_raises_a_warning_and_does_not_suppress_the_capacity_warning(string prefix, bool warns)
    {
        var measurements = Healthy with { EvictPrefixes = [Encoding.UTF8.GetBytes(prefix)], Capacity = new NodeCapacity(8500, 10_000) };

        Assert.Equal(warns, new EvictPrefixRule().Evaluate(measurements) is not null);
        Assert.Equal(warns, new FillingStoreRule().Evaluate(measurements) is not null);
    }

    [Fact]
    public void A_cache_is_too_small_while_most_of_its_evicted_keys_are_new()
    {
        var rule = new SmallCacheRule();

        Assert.Null(rule.Evaluate(At(0)));
        Assert.Null(rule.Evaluate(At(10) with { Victims = (New: 10, Old: 1000) }));
        Assert.NotNull(rule.Evaluate(At(20) with { Victims = (New: 500, Old: 1010) }));
        Assert.Null(rule.Evaluate(At(30) with { Victims = (New: 500, Old: 1010) }));
    }

    private static Finding? Last(IWarningRule rule, IEnumerable<NodeMeasurements> checks) =>
        checks.Aggregate(default(Finding), (_, measurements) => rule.Evaluate(measurements));

    [Fact]
    public void A_node_that_listens_for_its_former_cluster_does_not_warn_of_a_missing_leader()
    {
        var listening = Healthy with { View = Views.Leaderless, IsListeningForMembers = true };

        Assert.Null(Last(new LeaderRule(), [At(0, listening), At(6, listening)]));
    }

    [Fact]
    public void An_unreachable_node_raises_a_warning_with_the_cause()
    {
        Assert.Contains(
            "'kv1' is 127.0.1.1 here",
            new IsolationRule().Evaluate(Healthy with { IsolationReason = "'kv1' is 127.0.1.1 here" })!.Text,
            StringComparison.Ordinal);
    }

    private static NodeMeasurements At(double second, NodeMeasurements? measurements = null)
    {
        var passed = TimeSpan.FromSeconds(second);
        return (measurements ?? Healthy) with { Now = Healthy.Now + passed, WallClock = Healthy.WallClock + passed };
    }

    private static ClusterView Down(params string[] names) => (Healthy.View with
    {
        Members =
        [
            .. Healthy.View.Members.Select(member => names.Contains(member.Name) ? member with { Status = MemberStatus.Failed } : member),
        ],
    }).WithHealth();
}
