using Keva.Node.Backups.Files;
using Keva.Node.Contracts;
using Keva.Node.Membership.Removals;
using Keva.Node.Recovery.Replicas;
using Keva.Simulator.Losses;
using Keva.Simulator.Tests.Scripting;
using Keva.Store.Commands;
using static Keva.Simulator.Tests.Scripting.ScriptedNode;

namespace Keva.Simulator.Tests.Stories;

/// <summary>A majority is lost, and an operator brings the cluster back from survivors and backups.</summary>
public sealed class RepairStories
{
    // Long enough for every running replica to store all commits.
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(2);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_survivor_with_a_later_layout_undoes_no_write_of_the_recovered_cluster(bool rebuildsFirst) => Story.Run(cluster =>
    {
        var (early, late) = (cluster.Nodes[0], cluster.Nodes[1]);
        early.Set("a/1", "old");
        early.Set("b/1", "old");
        early.Spread("a/");
        cluster.Wait(Settling);
        early.Stop();
        late.SetWhenServed("a/1", "old");
        late.Spread("b/");
        cluster.LoseAll();

        early.Recover();
        if (rebuildsFirst)
        {
            Assert.All(early.Process.Spaces.Table.All, part => early.Rebuild(part.Name));
            early.GetWhenServed("b/1");
        }

        var written = early.TrySet("b/1", "new");
        late.JoinRecovered(early);
        late.WaitUntilReady();
        early.WaitForEndOfMove();

        Assert.Equal(rebuildsFirst, written.Error is null);
        Assert.Equal(rebuildsFirst ? "new" : "old", early.GetWhenServed("b/1"));
        Assert.Equal("old", late.GetWhenServed("a/1"));
    });

    [Fact]
    public void A_repair_reports_a_replica_whose_space_is_unknown_to_the_recovered_cluster() => Story.Run(new(Nodes: 4), cluster =>
    {
        cluster.Nodes[0].CreateSpace("a/");
        var early = cluster.ReplicasOf("a/")[0];
        var late = cluster.AllBut(early)[0];
        early.Set("a/1", "x");
        cluster.Wait(Settling);
        cluster.CrashAndDetect(early);
        late.CreateSpace("b/");
        late.Set("b/1", "x");
        cluster.Wait(Settling);
        cluster.LoseAll();
        cluster.Repair([early]);

        var plans = cluster.Repair([early, late]);

        Assert.Contains($"the replica of b/ on {late} with 1 key.", plans, StringComparison.Ordinal);
        early.WaitForWholeSpaces();
        early.SetWhenServed("a/2", "y");
        Assert.Equal(("x", "y"), (late.GetWhenServed("a/1"), late.GetWhenServed("a/2")));
    });

    [Fact]
    public void A_repair_prefers_the_replica_to_a_foreign_backup_and_a_later_restore_issues_higher_fences() => Story.Run(cluster =>
    {
        var survivor = cluster.Nodes[0];
        var (backup, ancestor) = BackUpLongHistoryAndBeginAgain(cluster);
        survivor.Operate("keva restore --spread", async services =>
        {
            using var file = new BackupReader(new MemoryStream(backup), "the backup");
            return await services.Restore.RestoreAsync(file, await file.BeginAsync(default), force: false, CancellationToken.None);
        });
        survivor.Set("a/1", "new");
        cluster.Wait(Settling);
        cluster.LoseAll();

        var plans = cluster.Repair([survivor], backup);

        Assert.Equal("new", survivor.GetWhenServed("a/1"));
        Assert.Contains($"--prefer-backup-of {ancestor}", plans, StringComparison.Ordinal);
        var fence = FenceOfNewLock(survivor);
        survivor.RestoreAlone(backup);
        Assert.InRange(FenceOfNewLock(survivor), fence + 1, long.MaxValue);
    });

    // Each step of the repair finds the revisions a little further ahead of its clock than the step before has put them.
    [Fact]
    public void A_restore_issues_higher_revisions_than_an_earlier_quick_repair_on_clocks_that_differ() => Story.Run(cluster =>
    {
        var survivor = cluster.Nodes[0];
        survivor.Spread("a/", parts: 3);
        survivor.Set("a/1", "x");
        var backup = survivor.BackUp();
        cluster.LoseAll();

        survivor.Recover();
        foreach (var part in survivor.Process.Spaces.Table.All)
        {
            survivor.Process.Host.ClockOffset -= TimeSpan.FromSeconds(1);
            survivor.Rebuild(part.Name);
        }

        survivor.GetWhenServed("a/1");
        var repaired = survivor.Set("a/1", "y");
        cluster.Wait(TimeSpan.FromMinutes(2));
        survivor.RestoreAlone(backup);

        Assert.InRange(survivor.Set("a/1", "z"), repaired + 1, long.MaxValue);
    });

    [Fact]
    public void A_replica_that_is_set_aside_has_the_writes_of_its_last_decided_round() => Story.Run(new(Nodes: 5), cluster =>
    {
        cluster.Leader.CreateSpace("a/");
        cluster.Leader.Set("a/1", "x");
        var (backup, replicas) = (cluster.Leader.BackUp(), cluster.ReplicasOf("a/"));
        var (survivor, witness) = (cluster.LeaderOfSpace("a/"), cluster.AllBut(replicas)[0]);
        var file = ReplacedReplica.FileNameOf(witness.Process.Spaces.Table.All.Single().Group);
        var spanning = new Transaction([], [TransactionStep.Set(Bytes("a/2"), default), TransactionStep.Set(Bytes("main"), default)], []);
        cluster.Do(() => witness.Process.TryCall(store => store.TransactAsync(spanning), _ => { }));
        cluster.WaitUntil("the round is decided", () => cluster.Running.Any(node => !node.Process.State!.Rounds.Decisions.IsEmpty));
        cluster.Simulated.ChecksRules = false;
        cluster.Crash(replicas);
        survivor.Start();
        witness.GetWhenServed("main");
        cluster.Wait(TimeSpan.FromSeconds(30));
        foreach (var lost in replicas.Except([survivor]))
        {
            var removal = new RemoveMember(lost.Name, OnlyIfFailed: true, Force: true) { AbandonsSpaces = true };
            Assert.Null(cluster.Terminal.Remove(witness.Process, removal));
        }

        witness.Operate("keva restore --space", async services =>
        {
            using var reader = new BackupReader(new MemoryStream(backup), "the backup");
            var description = await reader.BeginAsync(CancellationToken.None);
            return await services.Recovery.RestoreAsync(Bytes("a/"), reader, description, force: true, CancellationToken.None);
        });

        cluster.WaitUntil("the replica is set aside", () => survivor.Machine.Files.ContainsKey(file));
        Assert.True(survivor.Machine.Files[file].AsSpan().IndexOf("a/2"u8) >= 0, "the file has the key of the round");
    });

    // This story tests the simulator's own check of repairs.
    [Fact]
    public void A_survivor_is_not_expected_to_have_a_later_delete_of_another_group() => Story.Run(cluster =>
    {
        var node = cluster.Nodes[0];
        node.Operate("moving a/ into a space", services => services.Layouts.MoveIntoSpaceAsync("a/", replicas: 3));
        node.WaitForEndOfMove();
        var ledger = new KeyLedger("a/1", number: 1);
        ledger.End(ledger.Begin(isDelete: false), node.TrySet("a/1", "x"));
        ledger.End(ledger.Begin(isDelete: true), node.Call("a delete", services => services.Keys.DeleteAsync(ledger.Bytes)));
        var later = node.Set("outside", "x");

        var main = node.Process.State!;
        Assert.True(main.Revision >= later && ledger.Acknowledged == 2);
        Assert.Equal(0, ledger.AcknowledgedIn(main, group: ""));
    });

    /// <summary>Returns a backup whose terms and indexes are above those of the new cluster, and the id of the backup's cluster.</summary>
    private static (byte[] Backup, string? ClusterId) BackUpLongHistoryAndBeginAgain(ScriptedCluster cluster)
    {
        // A part begins in the main group's term.
        for (var restart = 0; restart < 3; restart++)
        {
            cluster.Crash(cluster.Nodes);
            cluster.Start(cluster.Nodes);
            cluster.WaitUntilReady();
        }

        var node = cluster.Nodes[0];
        node.Spread("", parts: 1);
        for (var write = 0; write < 200; write++)
        {
            node.Set("a/1", "old");
        }

        var ancestor = (node.BackUp(), node.View.ClusterId);
        cluster.LoseAll();
        Array.ForEach(cluster.Nodes, lost => lost.Machine.Wipe());
        cluster.Start(cluster.Nodes);
        cluster.WaitUntilReady();
        return ancestor;
    }

    private static long FenceOfNewLock(ScriptedNode node)
    {
        var session = node.Call("a session", services => services.Sessions.CreateAsync(TimeSpan.FromHours(1)));
        var held = node.Call("a lock", services => services.Locks.AcquireAsync(Bytes("deploy"), session.Session, TimeSpan.Zero));
        Assert.Null(held.Error);
        return held.Fence;
    }
}
