using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Recovery.Repairs;
using Keva.Node.Security;
using Keva.Simulator.Backups;
using Keva.Simulator.Tests.Scripting;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Simulator.Tests.Stories;

public sealed class UnattendedRecoveryStories
{
    private static readonly TimeSpan AWhile = TimeSpan.FromSeconds(30);
    private static readonly string[] SpreadKeys = [.. Enumerable.Range(0, 12).Select(number => $"k/{number}")];

    [Theory]
    [InlineData(4, 3)]
    [InlineData(6, 5)]
    public void A_voter_that_has_missed_its_demotion_blocks_no_recovery(int replicas, int voters) => StatefulSet.Run(
        replicas,
        set =>
        {
            set.First.SetWhenServed("a", "1");
            var cluster = set.Cluster;
            var leader = cluster.Leader;
            var learner = set.Wanted.Single(pod => !leader.Process.Core.Configuration.IsVoter(pod.Machine.Node));
            var stale = set.Wanted.First(pod => pod != learner && pod.Node != leader);
            stale.HeldUntil = TimeSpan.MaxValue;
            stale.Node.Crash();
            cluster.WaitUntil("the vote has moved", () => cluster.Running.All(
                node => node.Process.Core is { IsConfigurationCommitted: true } core && !core.Configuration.IsVoter(stale.Machine.Node)));

            var lost = set.Lose([learner, .. set.Wanted.Except([learner, stale]).Take(voters / 2)]);
            stale.HeldUntil = TimeSpan.Zero;
            set.WaitForWarning($"recover={lost}");
            set.Desire(replicas, $"recover = '{lost}'");

            set.WaitUntilWhole();
            Assert.Equal("1", set.First.GetWhenServed("a"));
        },
        voters: voters);

    [Fact]
    public void One_lost_volume_heals_without_a_recovery_even_if_one_is_desired() => StatefulSet.Run(3, set =>
    {
        Save(set.Pods[0], "1");

        set.Desire(3, $"abandon = '{set.Lose(set.Pods[0])}'");

        AssertServes(set, "1");
        set.WaitForWarning("has a majority");
        Assert.Empty(set.Foundations);
    });

    [Fact]
    public void The_survivor_of_two_lost_volumes_continues_once_it_is_told_to() => StatefulSet.Run(3, set =>
    {
        Save(set.Pods[0], "old");
        set.Pods[2].Node.Set("a", "new");
        var lost = set.Lose(set.Pods[..2]);
        set.WaitForWarning($"recover={lost}");
        AssertNobodyServes(set);

        set.Desire(3, $"recover = '{lost}'");

        AssertServes(set, "new");
        Assert.IsType<RepairStep.Recover>(Assert.Single(set.Foundations));
    });

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void A_repair_brings_back_each_part_that_has_a_replica(int replicas) => StatefulSet.Run(replicas, set =>
    {
        WriteSpreadKeys(set, "1");
        var holders = set.First.Spaces().Select(part => set.Cluster.ReplicasOf(part.Prefix)[^1]).ToArray();

        var lost = set.Lose([.. set.Wanted.OrderBy(pod => holders.Contains(pod.Node)).Take((replicas / 2) + 1)]);
        set.Desire(replicas, $"recover = '{lost}'");

        AssertServesSpreadKeys(set, "1");
        Assert.IsType<RepairStep.Recover>(Assert.Single(set.Foundations));
    });

    [Fact]
    public void The_newest_backup_is_restored_once_although_the_order_stays() => StatefulSet.Run(3, set =>
    {
        Save(set.Pods[0], "old");
        Save(set.Pods[1], "new");
        var lost = set.Lose(set.Wanted);
        set.WaitForWarning($"recover={lost}");
        AssertNobodyServes(set);

        set.Desire(3, $"recover = '{lost}'");
        AssertServes(set, "new");

        Save(set.Pods[2], "later");
        set.Cluster.Crash(set.Cluster.Running);
        AssertServes(set, "later");
        set.WaitForWarning($"recover={set.Lose(set.Wanted)}");
        AssertNobodyServes(set);
        Assert.IsType<RepairStep.RestoreAll>(Assert.Single(set.Foundations));
    });

    [Fact]
    public void A_backup_wins_over_a_survivor_that_was_down() => StatefulSet.Run(3, set =>
    {
        set.Pods[2].IsWanted = false;
        set.Cluster.CrashAndDetect(set.Pods[2].Node);
        Save(set.Pods[0], "new");

        set.Desire(3, $"recover = '{set.Lose(set.Pods[..2])}'");
        set.WaitForWarning("no report from n3");
        AssertNobodyServes(set);
        set.Pods[2].IsWanted = true;

        AssertServes(set, "new");
        Assert.IsType<RepairStep.SetAside>(Assert.Single(set.Pods[2].Volumes.Steps));
        Assert.Empty(set.First.Process.ForeignSeeds);
    });

    [Theory]
    [InlineData("recover")]
    [InlineData("abandon")]
    public void Voters_that_were_scaled_away_with_their_data_prevent_a_recovery(string order) => StatefulSet.Run(5, set =>
    {
        Save(set.Pods[0], "1");
        set.Scale(3);
        set.Cluster.Crash([.. set.Pods[3..5].Select(pod => pod.Node)]);
        var lost = set.Lose(set.Pods[0]);
        set.Desire(3);
        set.WaitForWarning("is still a voter");

        set.Desire(3, $"{order} = '{lost}'");
        AssertNobodyServes(set);
        set.Scale(5);
        set.Desire(5, $"{order} = '{lost}'");

        AssertServes(set, "1");
        Assert.Empty(set.Foundations);
    });

    [Fact]
    public void Nobody_acts_until_all_pods_have_the_order_with_the_right_id() => StatefulSet.Run(3, set =>
    {
        Save(set.Pods[1], "1");
        var lost = set.Lose(set.Wanted);

        set.Desire(3, "abandon = '0123456789abcdef'");
        AssertNobodyServes(set);
        set.Desire(3, $"abandon = '{lost}'");
        set.Pods[2].DesiredState = "members = 3";
        AssertNobodyServes(set);
        set.Desire(3, $"abandon = '{lost}'");

        AssertServes(set, null);
        Assert.True(HasToken(set, "admin"));
    });

    [Fact]
    public void A_damaged_backup_stops_the_recovery_until_the_operator_names_a_source() => StatefulSet.Run(3, set =>
    {
        Save(set.Pods[0], "1");
        set.Pods[1].Volumes.Backups.Create("n2.backup").Dispose();
        var order = $"recover = '{set.Lose(set.Wanted)}'";

        set.Desire(3, order);
        set.WaitForWarning("backups on n2 cannot be used");
        AssertNobodyServes(set);
        set.Desire(3, $"{order}\nsource = 'n1'");

        AssertServes(set, "1");
    });

    [Fact]
    public void Crashes_and_partitions_during_a_recovery_lead_to_one_cluster() => StatefulSet.Run(3, set =>
    {
        var random = set.Cluster.Simulated.FeatureRandom;
        Array.ForEach(set.Wanted, pod => Save(pod, "1"));
        set.Desire(3, $"recover = '{set.Lose(set.Pods[..random.Between(2, 3)])}'");

        for (var fault = 0; fault < 10; fault++)
        {
            var victim = random.Pick(set.Wanted).Node;
            (random.Chance(0.5) ? (Action<ScriptedNode[]>)set.Cluster.Crash : set.Cluster.Isolate)([victim]);
            set.Cluster.Wait(random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(4)));
            set.Cluster.Heal();
            set.Cluster.Wait(random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(10)));
        }

        AssertServes(set, "1");
        Assert.Single(set.Foundations);
    });

    [Fact]
    public void A_revoked_first_token_stays_revoked_through_restarts_and_restores() => StatefulSet.Run(3, set =>
    {
        Assert.True(HasToken(set, "backup"));
        Change(set, TransactionStep.Delete(SystemKeys.Token("backup"u8)));
        set.Cluster.Crash(set.Cluster.Running);
        set.WaitUntilWhole();
        Assert.False(HasToken(set, "backup"));

        Save(set.Pods[0], "1");
        set.Desire(3, $"recover = '{set.Lose(set.Wanted)}'");
        set.WaitUntilWhole();

        Assert.False(HasToken(set, "backup"));
    });

    [Theory]
    [InlineData(null, "a")]
    [InlineData("somebody", "former admin")]
    public void New_first_tokens_replace_those_of_lost_settings_but_no_token_of_an_admin(string? creator, string admin) => StatefulSet.Run(
        3,
        set =>
        {
            Assert.True(HasToken(set, "admin"));
            Change(set, SetToken("admin", "former admin", creator));
            Change(set, SetToken("backup", "former backup", creator: null));
            Save(set.Pods[0], "1");

            set.Desire(3, $"recover = '{set.Lose(set.Wanted)}'");
            set.WaitUntilWhole();

            Assert.Equal(TokenSecret.HashOf(admin), FindToken(set, "admin")?.Hash);
            Assert.Equal(TokenSecret.HashOf("b"), FindToken(set, "backup")?.Hash);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Parts_come_from_backups_that_are_newer_than_a_stale_survivor_and_stay_spread(bool changesMain) => StatefulSet.Run(3, set =>
    {
        WriteSpreadKeys(set, "old");
        set.Pods[2].IsWanted = false;
        set.Cluster.CrashAndDetect(set.Pods[2].Node);
        Array.ForEach(SpreadKeys, key => set.First.SetWhenServed(key, "new"));
        if (changesMain)
        {
            set.First.SetWhenServed("a", "new");
        }

        set.Pods[1].BackUp();
        set.Desire(3, $"recover = '{set.Lose(set.Pods[..2])}'");
        set.Pods[2].IsWanted = true;

        AssertServesSpreadKeys(set, "new");
        AssertServes(set, changesMain ? "new" : null);
        Assert.Equal(2, set.First.Spaces().Count);
    });

    [Fact]
    public void An_inventory_of_many_parts_travels_in_several_pages() => StatefulSet.Run(3, set =>
    {
        WriteSpreadKeys(set, "1", parts: 24);
        set.Pods[0].BackUp();

        set.Desire(3, $"recover = '{set.Lose(set.Pods[..2])}'");

        AssertServesSpreadKeys(set, "1");
    });

    [Fact]
    public void Parts_that_have_lost_their_majority_return_although_group_0_has_kept_its_own() => StatefulSet.Run(5, set =>
    {
        WriteSpreadKeys(set, "1");
        var id = LoseMajorityOf(set, set.First.Spaces()[0].Prefix);

        set.Desire(5, $"recover = '{set.WaitForAdvice("recover")}'");

        AssertServesSpreadKeys(set, "1");
        Assert.Equal(id, set.First.View.ClusterId);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_order_for_a_lost_part_does_not_act_on_a_later_loss(bool losesCluster) => StatefulSet.Run(5, set =>
    {
        WriteSpreadKeys(set, "1");
        var part = set.First.Spaces()[0].Prefix;
        LoseMajorityOf(set, part);
        var order = set.WaitForAdvice("recover");
        set.Desire(5, $"recover = '{order}'");
        AssertServesSpreadKeys(set, "1");
        set.Pods[4].BackUp();

        var id = losesCluster ? set.Lose(set.Pods[..3]) : LoseMajorityOf(set, part);
        set.Cluster.Wait(AWhile);

        Assert.Empty(set.Foundations);
        var next = set.WaitForAdvice("recover", order);
        Assert.Equal(losesCluster, next == id);
        set.Desire(5, $"recover = '{next}'");
        AssertServesSpreadKeys(set, "1");
    });

    [Fact]
    public void A_pod_whose_file_is_late_advises_the_order_that_the_others_have() => StatefulSet.Run(5, set =>
    {
        WriteSpreadKeys(set, "1");
        LoseMajorityOf(set, set.First.Spaces()[0].Prefix);
        var order = set.WaitForAdvice("recover");
        set.Cluster.Wait(AWhile);
        var late = set.Wanted.First(pod => pod.Node.IsReady && pod.Node.View.Leader != pod.Node.View.Self);

        set.Desire(5, $"recover = '{order}'");
        late.DesiredState = "members = 5";
        set.Cluster.Wait(AWhile);

        Assert.Contains($"recover={order}", late.Warning, StringComparison.Ordinal);
    });

    [Fact]
    public void The_id_of_the_running_cluster_orders_no_recovery_of_a_part() => StatefulSet.Run(5, set =>
    {
        WriteSpreadKeys(set, "1");
        var id = LoseMajorityOf(set, set.First.Spaces()[0].Prefix);

        set.Desire(5, $"recover = '{id}'");
        set.Cluster.Wait(AWhile);

        Assert.NotEqual(id, set.WaitForAdvice("recover"));
    });

    [Fact]
    public void An_order_that_cannot_finish_does_not_act_on_a_group_that_has_served_since() => StatefulSet.Run(5, set =>
    {
        set.First.CreateSpace("gone/");
        set.First.WaitForWholeSpaces();
        var holders = set.Cluster.ReplicasOf("gone/");
        var lost = set.Lose(Array.FindAll(set.Pods, pod => holders.Contains(pod.Node)));
        set.Desire(5, $"recover = '{lost}'");
        set.WaitForWarning("neither a whole replica nor a backup");
        set.WaitUntilWhole();
        set.First.CreateSpace("s/");
        set.First.SetWhenServed("s/a", "1");
        set.Cluster.Wait(TimeSpan.FromSeconds(10));

        LoseMajorityOf(set, "s/");
        set.Cluster.Wait(AWhile);

        set.Desire(5, $"recover = '{set.WaitForAdvice("recover", lost)}'");
        set.WaitUntilWhole();
        Assert.Equal("1", set.First.GetWhenServed("s/a"));
    });

    [Fact]
    public void Empty_founders_wait_for_the_other_wanted_pods() => StatefulSet.Run(5, set =>
    {
        set.First.SetWhenServed("a", "1");
        set.Cluster.Wait(TimeSpan.FromSeconds(1));
        Array.ForEach(set.Pods[3..5], pod => pod.HeldUntil = TimeSpan.MaxValue);
        set.Cluster.Crash([.. set.Pods[3..5].Select(pod => pod.Node)]);
        var lost = set.Lose(set.Pods[..3]);

        AssertNobodyServes(set);
        set.WaitForWarning("missing: n4, n5");
        Array.ForEach(set.Pods[3..5], pod => pod.HeldUntil = TimeSpan.Zero);
        set.WaitForWarning($"recover={lost}");
        set.Desire(5, $"recover = '{lost}'");

        AssertServes(set, "1");
    });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Pods_with_volumes_from_before_recoveries_join_again(int recoveries) => StatefulSet.Run(5, set =>
    {
        var first = set.First.View.ClusterId;
        set.Desire(3);
        set.Scale(3);
        set.WaitUntilWhole();
        for (var count = 0; count < recoveries; count++)
        {
            Save(set.Pods[2], "1");
            set.Desire(3, $"recover = '{set.Lose(set.Pods[..2])}'");
            set.WaitUntilWhole();
        }

        set.Desire(5);
        set.Scale(5);
        if (recoveries > 1)
        {
            set.WaitForWarning($"abandon={first}");
            set.Desire(5, $"abandon = '{first}'");
        }

        AssertServes(set, "1");
    });

    [Fact]
    public void The_files_of_a_later_cluster_block_a_restore_until_that_cluster_is_abandoned() => StatefulSet.Run(3, set =>
    {
        Save(set.Pods[0], "wanted");
        var copy = set.Pods[0].Volumes.Backups;
        set.Pods[0].Volumes.Backups = new SimulatedBackupDisk();
        var lost = set.Lose(set.Wanted);
        set.WaitUntilWhole();
        set.Pods[0].Volumes.Backups = copy;
        Save(set.Pods[0], "stray");
        var later = set.Lose(set.Wanted);

        set.Desire(3, $"recover = '{lost}'");
        set.WaitForWarning($"abandon to {later}");
        set.Desire(3, $"recover = '{lost}'\nabandon = '{later}'");

        AssertServes(set, "wanted");
    });

    [Fact]
    public void A_damaged_backup_on_the_source_does_not_block_its_intact_data() => StatefulSet.Run(3, set =>
    {
        set.Pods[2].Node.SetWhenServed("a", "1");
        set.Pods[2].Volumes.Backups.Create("n3.backup").Dispose();
        var order = $"recover = '{set.Lose(set.Pods[..2])}'";

        set.Desire(3, order);
        set.WaitForWarning("source=n3");
        set.Desire(3, $"{order}\nsource = 'n3'");

        AssertServes(set, "1");
    });

    [Fact]
    public void Empty_replacements_follow_a_repair_by_hand() => StatefulSet.Run(
        3,
        set =>
        {
            set.First.SetWhenServed("a", "1");
            set.Lose(set.Pods[1..3]);
            set.Cluster.WaitUntil(
                "the replacements have met the survivor", () => set.Pods[1..3].All(pod => pod.Node.Machine.Process?.Views.IsBlank == true));

            set.Pods[0].IsWanted = false;
            set.First.Crash();
            set.First.Recover();
            set.Pods[0].IsWanted = true;

            AssertServes(set, "1");
        },
        hasDesiredState: false);

    [Fact]
    public void A_mistaken_repair_by_hand_takes_no_node_from_a_cluster_that_still_has_its_majority() => StatefulSet.Run(3, set =>
    {
        set.First.SetWhenServed("a", "old");
        var (restarted, mistaken) = (set.Pods[1], set.Pods[2]);
        set.Cluster.Simulated.ChecksRules = false;
        mistaken.IsWanted = false;
        mistaken.Node.Crash();
        mistaken.Node.Recover();
        mistaken.IsWanted = true;
        set.First.SetWhenServed("a", "new");

        restarted.IsWanted = false;
        restarted.Node.Crash();
        set.Cluster.Wait(TimeSpan.FromSeconds(60));
        restarted.IsWanted = true;

        Assert.Equal("new", set.First.GetWhenServed("a"));
    });

    private static void Save(Pod pod, string value)
    {
        pod.Node.SetWhenServed("a", value);
        pod.BackUp();
    }

    /// <summary>Destroys two of the three replicas. Returns the id of the cluster.</summary>
    private static string LoseMajorityOf(StatefulSet set, string group)
    {
        var holders = set.Cluster.ReplicasOf(group)[..2];
        return set.Lose(Array.FindAll(set.Pods, pod => holders.Contains(pod.Node)));
    }

    private static void WriteSpreadKeys(StatefulSet set, string value, int parts = 2)
    {
        set.First.Spread("k/", parts);
        set.First.WaitForWholeSpaces();
        Array.ForEach(SpreadKeys, key => set.First.SetWhenServed(key, value));
        set.Cluster.Wait(TimeSpan.FromSeconds(2));
    }

    private static void AssertServesSpreadKeys(StatefulSet set, string value)
    {
        set.WaitUntilWhole();
        set.First.WaitForWholeSpaces();
        Assert.All(SpreadKeys, key => Assert.Equal(value, set.First.GetWhenServed(key)));
    }

    private static void Change(StatefulSet set, TransactionStep step) =>
        set.First.Operate("a change of tokens", async operations => (await operations.Main.TransactAsync(Transaction.Of(step))).Error);

    private static TransactionStep SetToken(string name, string secret, string? creator) => TransactionStep.Set(
        SystemKeys.Token(ScriptedNode.Bytes(name)),
        new AccessToken(name, TokenSecret.HashOf(secret), new([name]), DateTimeOffset.UnixEpoch, creator, ExpiresAt: null).Write());

    private static bool HasToken(StatefulSet set, string name) => FindToken(set, name) is not null;

    private static AccessToken? FindToken(StatefulSet set, string name)
    {
        set.Cluster.Wait(TimeSpan.FromSeconds(3));
        var key = SystemKeys.Token(ScriptedNode.Bytes(name));
        var read = set.First.Call("a token", services => services.Operations.Main.GetAsync(key));
        Assert.Null(read.Error);
        return AccessToken.Read(new ListedKey { Key = key, Value = read.Value });
    }

    private static void AssertServes(StatefulSet set, string? value)
    {
        set.WaitUntilWhole();
        Assert.All(set.Wanted, pod => Assert.Equal(value, pod.Node.GetWhenServed("a")));
    }

    private static void AssertNobodyServes(StatefulSet set) =>
        Assert.False(set.Cluster.Simulated.World.RunUntil(() => set.Pods.Any(pod => pod.Node.IsReady), AWhile));
}
