using Keva.Node.Gateway;
using Keva.Node.Health;
using Keva.Raft.Messages;
using Keva.Simulator.Rules;
using Keva.Simulator.Tests.Scripting;

namespace Keva.Simulator.Tests.Stories;

/// <summary>A machine returns with an old copy of its disk, and writes a second history with a node that lags.</summary>
public sealed class RollbackStories
{
    // Long enough for every running replica to note its commits, or to get its verdict.
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(10);

    [Theory]
    [InlineData("key", "raft.retained-log-entries=10000")]
    [InlineData("key", "raft.retained-log-entries=10")]
    [InlineData("space/key", "raft.retained-log-entries=10000")]
    [InlineData("space/key", "raft.retained-log-entries=10")]
    public void A_node_does_not_join_a_history_that_has_used_its_term_again(string key, string setting) => Story.Run(
        new() { Settings = ["journal.checkpoint-interval=200ms", setting] },
        cluster =>
        {
            if (key != "key")
            {
                cluster.Leader.CreateSpace("space/");
            }

            cluster.Wait(Settling);
            var lagging = key == "key" ? cluster.Leader : cluster.LeaderOfSpace("space/");

            var (intact, old) = SplitHistory(cluster, key, lagging, firstWrites: 30, secondWrites: 35);
            intact.Start();

            cluster.Wait(Settling);
            Assert.Equal(QuarantineReason.HistoryDiffers, intact.View.Quarantine?.Reason);
            Assert.NotNull(intact.TryGet(key, ReadConsistency.Stale).Error);
            Assert.Equal("second", old.GetWhenServed(key));
        });

    [Fact]
    public void The_snapshot_of_a_restarted_leader_does_not_replace_another_history() => Story.Run(Story.WithShortLog, cluster =>
    {
        var (intact, _) = SplitHistory(cluster, "key", lagging: cluster.Follower, firstWrites: 5, secondWrites: 300);
        var others = cluster.Running;
        cluster.Crash(others);
        cluster.Start(others);
        cluster.WaitUntilReady();

        intact.Start();

        cluster.Wait(Settling);
        Assert.Equal((QuarantineReason.HistoryDiffers, 0), (intact.View.Quarantine?.Reason, intact.Machine.Snapshots));
    });

    [Fact]
    public void If_the_intact_node_wins_the_election_no_other_node_follows_it() => Story.Run(cluster =>
    {
        var (intact, old) = SplitHistory(cluster, "key", lagging: cluster.Leader, firstWrites: 30, secondWrites: 1);
        cluster.Crash(cluster.Running);

        cluster.Start(intact, old);

        cluster.Wait(Settling);
        Assert.Equal(QuarantineReason.HistoryDiffers, old.View.Quarantine?.Reason);
        Assert.NotNull(intact.TryGet("key").Error);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_repair_does_not_count_on_a_node_in_quarantine(bool isRunning) => Story.Run(cluster =>
    {
        var (intact, old) = SplitHistory(cluster, "key", lagging: cluster.Leader, firstWrites: 30, secondWrites: 1);
        intact.Start();
        cluster.WaitUntil("the node is in quarantine", () => intact.View.Quarantine is not null);
        cluster.Crash(isRunning ? cluster.AllBut(intact, old) : cluster.Running);
        cluster.Wait(Settling);

        var plans = cluster.Repair([intact, old]);

        Assert.DoesNotContain("its majority", plans.Split("You must")[0], StringComparison.Ordinal);
        Assert.Contains($"leave out {intact}, which is in quarantine", plans, StringComparison.Ordinal);
        Assert.Equal("second", old.GetWhenServed("key"));
    });

    [Fact]
    public void A_repair_of_nodes_that_are_all_in_quarantine_recovers_their_history() => Story.Run(cluster =>
    {
        var (_, old) = SplitHistory(cluster, "key", lagging: cluster.Leader, firstWrites: 1, secondWrites: 1);
        var survivors = cluster.Running;
        cluster.Crash(survivors);
        foreach (var machine in survivors.Select(node => node.Machine))
        {
            var verdict = Quarantine.For(QuarantineReason.HistoryDiffers).ToFile($"{machine.Identity.Current.Cluster:x16}");
            machine.Files["quarantine"] = ScriptedNode.Bytes(verdict);
        }

        cluster.Repair(survivors);

        Assert.Equal("second", old.GetWhenServed("key"));
    });

    /// <summary>Afterwards, the intact node is stopped, and the other two nodes serve without its writes.</summary>
    private static (ScriptedNode Intact, ScriptedNode Old) SplitHistory(
        ScriptedCluster cluster, string key, ScriptedNode lagging, int firstWrites, int secondWrites)
    {
        var (intact, old) = (cluster.AllBut(lagging)[0], cluster.AllBut(lagging)[1]);
        cluster.Simulated.ChecksRules = false;
        var rollBack = old.Machine.CopyDisk();
        cluster.Crash(lagging);
        Write(intact, "first", firstWrites);
        cluster.Crash(intact, old);
        rollBack();
        cluster.Start(old, lagging);
        Write(old, "second", secondWrites);
        cluster.Simulated.Histories = new HistoryRules();
        return (intact, old);

        void Write(ScriptedNode node, string value, int count)
        {
            Enumerable.Range(0, count).ToList().ForEach(_ => node.SetWhenServed(key, value));
            cluster.Wait(Settling);
        }
    }
}
