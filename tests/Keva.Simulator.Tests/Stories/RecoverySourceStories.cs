using Keva.Node.Backups.Schedule;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Health;
using Keva.Node.Membership.Stops;
using Keva.Node.Recovery.Repairs;
using Keva.Node.Security;
using Keva.Raft.Messages;
using Keva.Simulator.Backups;
using Keva.Simulator.Tests.Scripting;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Simulator.Tests.Stories;

/// <summary>Which sources an unattended recovery takes, beside damage, sessions, quarantine and other clusters.</summary>
public sealed class RecoverySourceStories
{
    private static readonly string[] SpreadKeys = [.. Enumerable.Range(0, 12).Select(number => $"k/{number}")];

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public void A_space_comes_from_the_newest_backups_of_any_node(bool isDamaged, bool namesSource) => StatefulSet.Run(5, set =>
    {
        set.First.CreateSpace("s/");
        set.First.WaitForWholeSpaces();
        set.First.SetWhenServed("s/a", "old");
        set.Cluster.Wait(TimeSpan.FromSeconds(2));
        var replicas = set.Cluster.ReplicasOf("s/");
        var holders = Array.FindAll(set.Wanted, pod => replicas.Contains(pod.Node));
        var (stale, saver, survivor) = (holders[2], holders[0], set.Wanted.Except(holders).First());
        stale.HeldUntil = TimeSpan.MaxValue;
        set.Cluster.CrashAndDetect(stale.Node);
        saver.Node.SetWhenServed("s/a", "new");
        saver.BackUp();
        survivor.Node.SetWhenServed("a", "1");
        set.Cluster.Wait(TimeSpan.FromSeconds(1));
        if (isDamaged)
        {
            survivor.Volumes.Backups.Create("damaged.backup").Dispose();
        }

        var order = $"recover = '{set.Lose([.. set.Wanted.Except([stale, survivor])])}'";
        stale.HeldUntil = TimeSpan.Zero;
        set.Desire(5, namesSource && !isDamaged ? $"{order}\nsource = '{survivor}'" : order);
        if (isDamaged)
        {
            set.Desire(5, $"{order}\nsource = '{AdvisedSource(set)}'");
        }

        set.WaitUntilWhole();
        set.First.WaitForWholeSpaces();
        Assert.Equal("new", set.First.GetWhenServed("s/a"));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_main_group_comes_from_the_source_although_another_node_has_a_newer_one(bool isDamaged) => StatefulSet.Run(3, set =>
    {
        set.First.SetWhenServed("a", "old");
        LeaveThirdPodBehind(set);
        set.First.SetWhenServed("a", "new");
        set.Pods[0].BackUp();
        if (isDamaged)
        {
            set.Pods[1].Volumes.Backups.Create("n2.backup").Dispose();
        }

        set.Desire(3, $"recover = '{set.Lose(set.Pods[..2])}'\nsource = 'n3'");
        set.Pods[2].IsWanted = true;

        AssertServesSpreadKeys(set, "new");
        Assert.Equal("old", set.First.GetWhenServed("a"));
        set.WaitForWarning("Remove source");
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_source_with_only_backups_keeps_the_keys_spread(bool isDamaged) => StatefulSet.Run(3, set =>
    {
        LeaveThirdPodBehind(set);
        set.First.SetWhenServed("a", "new");
        set.Pods[0].BackUp();
        var order = $"recover = '{set.Lose(set.Pods[..2])}'";
        set.Pods[2].IsWanted = true;
        if (isDamaged)
        {
            set.Pods[1].Volumes.Backups.Create("n2.backup").Dispose();
            set.Desire(3, order);
            Assert.Equal("n1", AdvisedSource(set));
        }

        set.Desire(3, $"{order}\nsource = 'n1'");

        AssertServesSpreadKeys(set, "new");
        Assert.IsType<RepairStep.RestoreMain>(Assert.Single(set.Foundations));
    });

    [Fact]
    public void An_order_that_is_cleared_before_the_parts_are_back_loses_no_write_of_the_backups() => StatefulSet.Run(3, set =>
    {
        LeaveThirdPodBehind(set);
        set.Pods[0].BackUp();
        set.Desire(3, $"recover = '{set.Lose(set.Pods[..2])}'");
        set.Pods[2].IsWanted = true;
        set.Cluster.WaitUntil("a successor is founded", () => set.Foundations.Length > 0);
        set.Desire(3);

        AssertServesSpreadKeys(set, "new");
    });

    [Fact]
    public void After_a_repair_by_hand_the_parts_come_from_the_former_clusters_backups() => StatefulSet.Run(3, set =>
    {
        LeaveThirdPodBehind(set);
        set.Pods[0].BackUp();
        Array.ForEach(set.Pods[..2], pod => pod.IsWanted = false);
        set.Lose(set.Pods[..2]);
        set.Pods[2].Node.Recover();
        set.Scale(3);
        set.WaitUntilWhole();

        set.Desire(3, $"recover = '{set.WaitForAdvice("recover")}'");

        AssertServesSpreadKeys(set, "new");
    });

    [Fact]
    public void A_revoked_admin_token_stays_revoked_if_only_the_other_first_tokens_have_changed() => StatefulSet.Run(3, set =>
    {
        Assert.NotNull(FindToken(set, "admin"));
        Change(set, SetToken("backup", "the former value of the setting", creator: null));
        Change(set, SetToken("second", "the replacement", creator: "admin"));
        Change(set, TransactionStep.Delete(SystemKeys.Token("admin"u8)));
        set.Cluster.Wait(TimeSpan.FromSeconds(1));

        set.Desire(3, $"recover = '{set.Lose(set.Pods[..2])}'");
        set.WaitUntilWhole();

        Assert.Null(FindToken(set, "admin"));
    });

    [Fact]
    public void A_key_of_a_session_in_a_kept_part_ends_after_the_main_group_is_restored() => StatefulSet.Run(3, set =>
    {
        set.First.Spread("k/", 2);
        set.First.WaitForWholeSpaces();
        var session = set.First.Call("a session", services => services.Sessions.CreateAsync(TimeSpan.FromHours(1))).Session;
        var bound = Transaction.Of(TransactionStep.Set(ScriptedNode.Bytes("k/held"), ScriptedNode.Bytes("1")) with { Session = session });
        Assert.Null(set.First.Call("a round", services => services.Keys.TransactAsync(bound)).Error);
        set.Cluster.Wait(TimeSpan.FromSeconds(2));
        set.Pods[0].BackUp();
        StopThirdPod(set);
        set.First.SetWhenServed("a", "new");
        set.Pods[0].BackUp();
        set.Desire(3, $"recover = '{set.Lose(set.Pods[..2])}'");
        set.Pods[2].IsWanted = true;
        set.WaitUntilWhole();
        set.First.WaitForWholeSpaces();

        set.Cluster.Wait(TimeSpan.FromMinutes(2));

        Assert.IsType<RepairStep.RestoreMain>(Assert.Single(set.Foundations));
        Assert.Null(set.First.GetWhenServed("k/held"));
    });

    [Theory]
    [InlineData("blobs/a")]
    [InlineData("k/blobs/a")]
    public void Backups_that_are_newer_only_by_left_out_keys_do_not_replace_a_survivor(string key) => StatefulSet.Run(3, set =>
    {
        set.First.Spread("k/", 2);
        set.First.WaitForWholeSpaces();
        set.First.SetWhenServed(key, "1");
        StartBackups(set, "blobs/", "k/blobs/");
        set.Cluster.Wait(TimeSpan.FromSeconds(30));
        StopThirdPod(set);
        set.First.SetWhenServed(key, "2");
        set.Cluster.Wait(TimeSpan.FromSeconds(10));

        set.Desire(3, $"recover = '{set.Lose(set.Pods[..2])}'");
        set.Pods[2].IsWanted = true;
        set.WaitUntilWhole();
        set.First.WaitForWholeSpaces();

        Assert.NotNull(set.First.GetWhenServed(key));
    });

    [Fact]
    public void The_change_files_of_an_idle_cluster_grow_slowly() => StatefulSet.Run(3, set =>
    {
        set.First.Spread("k/", 8);
        set.First.WaitForWholeSpaces();
        StartBackups(set);

        // A new cluster is idle only once its number of members no longer counts as recent, because that mark is a key that expires.
        set.Cluster.Wait(DesiredMembers.FileDelay);
        Write(set, "1");
        set.Cluster.Wait(TimeSpan.FromSeconds(10));
        var before = set.Pods[0].Volumes.Backups.UsedBytes;

        set.Cluster.Wait(TimeSpan.FromSeconds(100));

        Assert.InRange(before, 1, long.MaxValue);
        Assert.InRange(set.Pods[0].Volumes.Backups.UsedBytes - before, 0, 100);
    });

    [Fact]
    public void A_pod_with_the_data_of_an_abandoned_cluster_blocks_no_recovery() => StatefulSet.Run(3, set =>
    {
        LeaveThirdPodBehind(set);
        set.First.SetWhenServed("a", "wanted");
        set.Pods[0].BackUp();
        var copy = set.Pods[0].Volumes.Backups;
        set.Pods[0].Volumes.Backups = new SimulatedBackupDisk();
        var bringBackSurvivor = set.Pods[2].Machine.CopyDisk();
        var identity = set.Pods[2].Machine.Identity.Current;
        var lost = set.Lose(set.Pods[..2]);
        set.Pods[2].Machine.Wipe();
        set.Pods[2].IsWanted = true;
        set.WaitUntilWhole();
        set.First.Spread("k/", 2);
        set.First.WaitForWholeSpaces();
        for (var round = 0; round < 10; round++)
        {
            Write(set, "stray");
        }

        var later = set.Lose(set.Pods[1..3]);
        set.First.Crash();
        bringBackSurvivor();
        set.Pods[2].Machine.Identity.Current = identity;
        set.Pods[0].Volumes.Backups = copy;

        set.Desire(3, $"recover = '{lost}'\nabandon = '{later}'");

        AssertServesSpreadKeys(set, "new");
    });

    [Fact]
    public void A_pod_in_quarantine_founds_no_successor_on_its_own_directory() => StatefulSet.Run(3, set =>
    {
        LeaveThirdPodBehind(set);
        set.First.SetWhenServed("a", "new");
        set.Pods[0].BackUp();
        Write(set, "other history");
        var lost = set.Lose(set.Pods[1]);
        set.First.Crash();
        set.Pods[0].Machine.Files["quarantine"] = ScriptedNode.Bytes(Quarantine.For(QuarantineReason.HistoryDiffers).ToFile(lost));
        set.Pods[2].IsWanted = true;

        set.Desire(3, $"recover = '{lost}'");

        AssertServesSpreadKeys(set, "new");
    });

    [Theory]
    [InlineData("s/", false)]
    [InlineData("k/", false)]
    [InlineData("k/", true)]
    public void Each_group_gets_its_newest_state_if_the_newest_backup_lacks_a_group(string prefix, bool hasSurvivor) =>
        StatefulSet.Run(5, set =>
        {
            if (prefix == "s/")
            {
                set.First.CreateSpace(prefix);
            }
            else
            {
                set.First.Spread(prefix, 1);
            }

            set.First.WaitForWholeSpaces();
            Array.ForEach(["a", "deleted", $"{prefix}a"], key => set.First.SetWhenServed(key, "old"));
            set.Cluster.Wait(TimeSpan.FromSeconds(30));
            var holders = set.Cluster.ReplicasOf(prefix == "s/" ? prefix : "part:0");
            var others = Array.FindAll(set.Wanted, pod => !holders.Contains(pod.Node));
            var saver = others[0];
            saver.BackUp();
            var lost = set.Lose(Array.FindAll(set.Pods, pod => holders[..2].Contains(pod.Node)));
            set.WaitForWarning("a majority of the replicas");
            saver.Node.SetWhenServed("a", "new");
            Assert.Null(saver.Node.Call("a deletion", services => services.Keys.DeleteAsync(ScriptedNode.Bytes("deleted"))).Error);
            var settings = new BackupSettings("backups", TimeSpan.FromSeconds(20), Keep: 3);
            saver.StartBackups(settings);
            set.Cluster.Wait(TimeSpan.FromMinutes(3));
            Assert.True(saver.Volumes.Backups.List(prefix: "").Count > 1, "the scheduler has written no backup");

            set.Lose([saver, .. set.Wanted.Except(hasSurvivor ? others : [saver])]);
            set.Desire(5, $"recover = '{lost}'");

            set.WaitUntilWhole();
            set.First.WaitForWholeSpaces();
            Assert.Equal("new", set.First.GetWhenServed("a"));
            Assert.Null(set.First.GetWhenServed("deleted"));
            Assert.Equal("old", set.First.GetWhenServed($"{prefix}a"));
        });

    [Fact]
    public void A_space_that_was_deleted_after_the_survivor_stopped_blocks_no_recovery() => StatefulSet.Run(3, set =>
    {
        set.First.CreateSpace("s/");
        LeaveThirdPodBehind(set);
        set.First.Operate("a deletion", operations => operations.Spaces.DeleteAsync(ScriptedNode.Bytes("s/")));
        set.Cluster.Wait(TimeSpan.FromSeconds(10));
        set.Pods[0].BackUp();
        set.Desire(3, $"recover = '{set.Lose(set.Pods[..2])}'");
        set.Pods[2].IsWanted = true;

        set.WaitUntilWhole();
        Assert.Equal("new", set.First.GetWhenServed(SpreadKeys[0]));
    });

    [Fact]
    public void Empty_founders_wait_beside_one_survivor_while_the_other_one_is_silent() => StatefulSet.Run(5, set =>
    {
        set.First.SetWhenServed("a", "1");
        set.Pods[4].HeldUntil = TimeSpan.MaxValue;
        set.Pods[4].Node.Crash();
        set.Lose(set.Pods[..3]);

        Assert.False(set.Cluster.Simulated.World.RunUntil(() => set.Pods[..3].Any(pod => pod.Node.IsReady), TimeSpan.FromMinutes(2)));
        Assert.Contains(set.Pods, pod => pod.Warning.Contains("n5", StringComparison.Ordinal));
    });

    [Fact]
    public void A_pod_with_the_data_of_an_abandoned_cluster_blocks_no_restore() => StatefulSet.Run(3, set =>
    {
        Save("wanted");
        var copy = set.Pods[0].Volumes.Backups;
        set.Pods[0].Volumes.Backups = new SimulatedBackupDisk();
        var lost = set.Lose(set.Wanted);
        set.WaitUntilWhole();
        Save("stray");
        var later = set.Lose(set.Pods[..2]);
        set.Pods[0].Volumes.Backups = copy;

        set.Desire(3, $"recover = '{lost}'\nabandon = '{later}'");

        set.WaitUntilWhole();
        Assert.Equal("wanted", set.First.GetWhenServed("a"));

        void Save(string value)
        {
            set.First.SetWhenServed("a", value);
            set.Pods[0].BackUp();
        }
    });

    private static void StartBackups(StatefulSet set, params string[] without) => set.Pods[0].StartBackups(
        new BackupSettings("backups", TimeSpan.FromHours(1), Keep: 3)
        {
            Changes = true,
            ChangesMaxBytes = 100_000_000,
            ChangesWithout = [.. without],
        });

    private static string AdvisedSource(StatefulSet set) => set.WaitForAdvice("source");

    /// <summary>The third pod stops with the value "old" in all spread keys. The other pods then write "new".</summary>
    private static void LeaveThirdPodBehind(StatefulSet set)
    {
        set.First.Operate("a transfer", operations => operations.Members.TransferAsync("n1"));
        set.First.Spread("k/", 2);
        set.First.WaitForWholeSpaces();
        Write(set, "old");
        set.Cluster.Wait(TimeSpan.FromSeconds(30));
        StopThirdPod(set);
        Write(set, "new");
    }

    private static void StopThirdPod(StatefulSet set)
    {
        set.Pods[2].IsWanted = false;
        set.Cluster.CrashAndDetect(set.Pods[2].Node);
    }

    private static void Write(StatefulSet set, string value)
    {
        Array.ForEach(SpreadKeys, key => set.First.SetWhenServed(key, value));
        set.Cluster.Wait(TimeSpan.FromSeconds(2));
    }

    private static void AssertServesSpreadKeys(StatefulSet set, string value)
    {
        set.WaitUntilWhole();
        set.First.WaitForWholeSpaces();
        Assert.Equal(value, string.Join(',', SpreadKeys.Select(set.First.GetWhenServed).Distinct(StringComparer.Ordinal)));
    }

    private static void Change(StatefulSet set, TransactionStep step) =>
        set.First.Operate("a change of tokens", async operations => (await operations.Main.TransactAsync(Transaction.Of(step))).Error);

    private static TransactionStep SetToken(string name, string secret, string? creator) => TransactionStep.Set(
        SystemKeys.Token(ScriptedNode.Bytes(name)),
        new AccessToken(name, TokenSecret.HashOf(secret), new([name]), default, creator, ExpiresAt: null).Write());

    private static AccessToken? FindToken(StatefulSet set, string name)
    {
        set.Cluster.Wait(TimeSpan.FromSeconds(3));
        var key = SystemKeys.Token(ScriptedNode.Bytes(name));
        var read = set.First.Call("a token", services => services.Operations.Main.GetAsync(key));
        Assert.Null(read.Error);
        return AccessToken.Read(new ListedKey { Key = key, Value = read.Value });
    }
}
