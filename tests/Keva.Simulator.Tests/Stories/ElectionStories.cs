using Keva.Node.Gateway;
using Keva.Simulator.Tests.Scripting;

namespace Keva.Simulator.Tests.Stories;

/// <summary>Who leads, and what clients get, while nodes pause, crash or lose their links.</summary>
public sealed class ElectionStories
{
    private static readonly TimeSpan ManyElectionTimeouts = TimeSpan.FromSeconds(5);

    // The follower asks for pre-votes (§9.6) first, and the nodes that have a leader refuse.
    [Fact]
    public void An_isolated_follower_rejoins_without_causing_an_election() => Story.Run(cluster =>
    {
        var clients = cluster.StartClients();
        var (follower, term) = (cluster.Follower, cluster.Leader.View.Term);

        cluster.Isolate(follower);
        cluster.WaitUntil("the follower misses its leader", () => follower.View.Leader.IsNone);
        clients.WaitForWrites(50);
        cluster.Heal();

        clients.AssertConsistent();
        Assert.Equal(term, cluster.Leader.View.Term);
    });

    [Fact]
    public void A_follower_that_can_send_but_not_receive_causes_no_election() => Story.Run(cluster =>
    {
        var clients = cluster.StartClients();
        var (deaf, term) = (cluster.Follower, cluster.Leader.View.Term);

        cluster.Cut(from: cluster.AllBut(deaf), to: [deaf]);
        cluster.Wait(ManyElectionTimeouts);
        cluster.Heal();

        clients.AssertConsistent();
        Assert.Equal(term, cluster.Leader.View.Term);
    });

    [Fact]
    public void A_paused_follower_causes_no_election() => Story.Run(cluster =>
    {
        var clients = cluster.StartClients();
        var (follower, term) = (cluster.Follower, cluster.Leader.View.Term);

        follower.Pause();
        cluster.Wait(ManyElectionTimeouts);
        follower.Resume();

        clients.AssertConsistent();
        Assert.Equal(term, cluster.Leader.View.Term);
    });

    [Fact]
    public void A_killed_follower_catches_up_by_snapshot_without_causing_an_election() => Story.Run(Story.WithShortLog, cluster =>
    {
        var clients = cluster.StartClients();
        var (leader, follower, term) = (cluster.Leader, cluster.Follower, cluster.Leader.View.Term);

        follower.Crash();
        var last = leader.Process.Core.Log.LastIndex;
        cluster.WaitUntil("the leader's log is trimmed past the follower", () => leader.Process.Core.Log.Start.Index > last);
        follower.Start();

        clients.AssertConsistent();
        Assert.NotEqual(0, follower.Machine.Snapshots);
        Assert.Equal(term, cluster.Leader.View.Term);
    });

    [Fact]
    public void A_leader_that_can_send_but_not_receive_is_replaced() => Story.Run(cluster =>
    {
        var clients = cluster.StartClients();
        var deaf = cluster.Leader;

        cluster.Cut(from: cluster.AllBut(deaf), to: [deaf]);
        Assert.NotEqual(deaf, cluster.LeaderOf(cluster.AllBut(deaf)));
        clients.WaitForWrites(1);
        cluster.Heal();

        clients.AssertConsistent();
    });

    [Fact]
    public void The_majority_side_of_a_partition_elects_a_leader_and_the_minority_has_none() => Story.Run(new(Nodes: 5), cluster =>
    {
        var clients = cluster.StartClients();
        ScriptedNode[] minority = [cluster.Leader, cluster.Follower];

        cluster.Isolate(minority);
        cluster.LeaderOf(cluster.AllBut(minority));
        cluster.WaitUntil("the minority has no leader", () => minority.All(node => node.View.Leader.IsNone));
        clients.WaitForWrites(50);
        cluster.Heal();

        clients.AssertConsistent();
    });

    [Fact]
    public void A_write_without_a_quorum_has_an_unknown_outcome_but_the_nodes_converge() => Story.Run(new(Nodes: 2), cluster =>
    {
        var (leader, follower) = (cluster.Leader, cluster.Follower);

        follower.Pause();
        Assert.Equal(KevaError.OutcomeUnknown, leader.TrySet("in doubt", "perhaps").Error?.Error);
        follower.Resume();

        // The write may still take effect, until a later entry is committed.
        leader.SetWhenServed("later", "x");
        var found = leader.GetWhenServed("in doubt");
        Assert.True(found is null or "perhaps", found);
        Assert.Equal(found, follower.GetWhenServed("in doubt"));
    });

    [Fact]
    public void A_follower_that_lags_by_seconds_refuses_writes_instead_of_letting_them_time_out() => Story.Run(
        new() { Settings = ["raft.max-append-bytes=1KiB", "raft.max-inflight-appends=1"] },
        cluster =>
        {
            var (leader, far) = (cluster.Leader, cluster.Follower);
            cluster.Simulated.Network.Distance = (_, to) => to == far.Machine ? TimeSpan.FromMilliseconds(100) : TimeSpan.Zero;

            for (var write = 0; write < 300; write++)
            {
                leader.Set("large", new string('x', 1000));
            }

            cluster.WaitUntil("the follower knows that it lags", () => !far.IsReady);
            Assert.Contains("lags seconds behind", far.View.NotReadyReason, StringComparison.Ordinal);
            Assert.Equal(KevaError.NotReady, far.TrySet("refused", "x").Error?.Error);
            Assert.Null(leader.Get("refused"));
        });
}
