using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Raft.Messages;
using Keva.Simulator.Tests.Scripting;
using Keva.Store.Commands;
using static Keva.Simulator.Tests.Scripting.ScriptedNode;

namespace Keva.Simulator.Tests.Stories;

/// <summary>Disks fill up together, and only the journals' reserves take writes.</summary>
public sealed class FullDiskStories
{
    private const long ReserveBytes = 1 << 20;

    private static readonly string[] Keys = ["key", "space/key"];

    [Fact]
    public void Every_group_replaces_a_crashed_leader_and_serves_reads_and_deletions() => Story.Run(cluster =>
    {
        Prepare(cluster);

        cluster.Crash(cluster.Leader);

        AssertReadsAndDeletes(cluster);
    });

    [Fact]
    public void A_space_replaces_its_crashed_leader() => Story.Run(cluster =>
    {
        Prepare(cluster);

        cluster.Crash(cluster.LeaderOfSpace("space/"));

        AssertReadsAndDeletes(cluster);
    });

    [Fact]
    public void A_leader_that_was_cut_off_for_two_seconds_causes_no_lasting_outage() => Story.Run(cluster =>
    {
        Prepare(cluster);

        cluster.Isolate(cluster.Leader);
        cluster.Wait(TimeSpan.FromSeconds(2));
        cluster.Heal();

        AssertReadsAndDeletes(cluster);
    });

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Nodes_that_restart_on_full_disks_serve_reads_and_deletions(int nodes) => Story.Run(new ClusterShape(nodes), cluster =>
    {
        Prepare(cluster);

        cluster.Crash(cluster.Nodes);
        cluster.Start(cluster.Nodes);

        AssertReadsAndDeletes(cluster);
    });

    [Fact]
    public void A_leader_that_stops_in_order_leaves_a_successor() => Story.Run(cluster =>
    {
        Prepare(cluster);

        cluster.Leader.Stop();

        Assert.Contains(cluster.Running, node => node.Process.Driver!.IsLeader);
        AssertReadsAndDeletes(cluster);
    });

    [Fact]
    public void The_node_with_disk_space_wins_the_election() => Story.Run(cluster =>
    {
        var (leader, others) = (cluster.Leader, cluster.AllBut(cluster.Leader));
        Fill(others[0]);
        leader.Set("key", "1");
        cluster.Wait(TimeSpan.FromSeconds(1));

        cluster.Crash(leader);

        Assert.Equal(others[1], cluster.Leader);
    });

    [Fact]
    public void Elections_end_and_leave_the_reserve_alone() => Story.Run(cluster =>
    {
        Prepare(cluster);
        for (var round = 0; round < 10; round++)
        {
            var leader = cluster.Leader;
            cluster.Isolate(leader);
            cluster.LeaderOf(cluster.AllBut(leader));
            cluster.Heal();
            cluster.Wait(TimeSpan.FromSeconds(3));
        }

        var term = cluster.Leader.View.Term;
        cluster.Wait(TimeSpan.FromSeconds(30));

        Assert.Equal(term, cluster.Leader.View.Term);
        Assert.All(cluster.Nodes, node => Assert.InRange(ReserveBytes - node.Machine.Journal.ReserveBytes, 1, 16 << 10));
    });

    [Fact]
    public void A_leader_whose_reserve_is_used_up_hands_over_to_a_node_with_a_reserve() => Story.Run(cluster =>
    {
        Prepare(cluster);
        var leader = cluster.Leader;

        leader.Machine.Journal.ReserveBytes = 0;
        Assert.Null(Delete(leader, "key"));

        var others = cluster.AllBut(leader);
        Assert.Null(Delete(cluster.LeaderOf(others), "space/key"));
    });

    [Fact]
    public void Sessions_are_renewed_and_expire_under_a_new_leader() => Story.Run(cluster =>
    {
        var (renewed, abandoned) = (Begin(cluster.Leader), Begin(cluster.Leader));
        Prepare(cluster);
        cluster.Crash(cluster.Leader);
        var node = cluster.Leader;

        for (var second = 0; second < 30; second++)
        {
            Assert.Null(Renew(node, renewed));
            cluster.Wait(TimeSpan.FromSeconds(1));
        }

        Assert.Equal(KevaError.NotFound, Renew(node, abandoned)?.Error);
    });

    [Fact]
    public void A_new_leader_serves_no_key_that_has_expired_while_nobody_led() => Story.Run(cluster =>
    {
        var step = TransactionStep.Set(Bytes("login"), Bytes("1")) with { TimeToLive = 20_000 };
        Assert.Null(cluster.Leader.Call("a write", services => services.Keys.TransactAsync(Transaction.Of(step))).Error);
        Prepare(cluster);

        Array.ForEach(cluster.Nodes, node => cluster.Isolate(node));
        cluster.Wait(TimeSpan.FromSeconds(20.3));
        cluster.Heal();

        Assert.False(ReadFirstAnswer(cluster.Nodes[0], "login").Found);
    });

    /// <summary>Writes <see cref="Keys"/>, and fills all disks.</summary>
    private static void Prepare(ScriptedCluster cluster)
    {
        var node = cluster.Leader;
        node.CreateSpace("space/");
        node.WaitForWholeSpaces();
        Array.ForEach(Keys, key => node.SetWhenServed(key, "1"));
        Array.ForEach(cluster.Nodes, Fill);

        // A simulated journal notices a full disk only when it writes.
        Array.ForEach(Keys, key => node.TrySet(key + "/last", "1"));
        cluster.WaitUntil("all know that all disks are full", () => cluster.Nodes.All(
            any => any.View.Members.All(member => member.Standing == MemberStanding.DiskFull)));
    }

    private static void Fill(ScriptedNode node)
    {
        node.Machine.Journal.IsFull = true;
        node.Machine.Journal.ReserveBytes = ReserveBytes;
        node.Machine.Checkpoint.IsFull = true;
    }

    private static void AssertReadsAndDeletes(ScriptedCluster cluster)
    {
        var began = cluster.Now;
        foreach (var key in Keys)
        {
            Assert.All(cluster.Running, node => Assert.Equal("1", node.GetWhenServed(key)));
        }

        cluster.WaitUntilReady();
        Assert.InRange((cluster.Now - began).TotalSeconds, 0, 10);
        foreach (var key in Keys)
        {
            Assert.Equal(KevaError.DiskFull, cluster.Running[0].TrySet(key, "2").Error?.Error);
            Assert.Null(Delete(cluster.Running[^1], key));
            Assert.All(cluster.Running, node => Assert.Null(node.Get(key)));
        }
    }

    private static ReadOutcome ReadFirstAnswer(ScriptedNode node, string key)
    {
        var deadline = node.Cluster.Now + TimeSpan.FromMinutes(1);
        var outcome = node.TryGet(key);
        while (outcome.Error is not null)
        {
            Assert.True(node.Cluster.Now < deadline, outcome.Error.Message);
            node.Cluster.Wait(TimeSpan.FromMilliseconds(10));
            outcome = node.TryGet(key);
        }

        return outcome;
    }

    private static KevaFailure? Delete(ScriptedNode node, string key) =>
        node.Call("a deletion", services => services.Keys.DeleteAsync(Bytes(key))).Error;

    private static UInt128 Begin(ScriptedNode node) =>
        node.Call("a session", services => services.Sessions.CreateAsync(TimeSpan.FromSeconds(20))).Session;

    private static KevaFailure? Renew(ScriptedNode node, UInt128 session) =>
        node.Call("a renewal", services => services.Sessions.RenewAsync(session)).Error;
}
