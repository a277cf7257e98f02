using Keva.Api;
using Keva.Node.Gateway;
using Keva.Node.Http.Answers;
using Keva.Node.Membership.Removals;
using Keva.Simulator.Tests.Scripting;

namespace Keva.Simulator.Tests.Stories;

/// <summary>Nodes join, leave, lose their directories, and are removed.</summary>
public sealed class MemberStories
{
    private static readonly string[] NamedFounders = ["membership.bootstrap-expect=3", "membership.founders=n1,n2,n3"];

    [Fact]
    public void New_nodes_form_no_second_cluster_while_the_named_founders_are_late() => Story.Run(
        new(Joiners: 3) { Settings = NamedFounders },
        cluster =>
        {
            cluster.Leader.Set("a", "1");
            cluster.Crash(cluster.Nodes);

            Array.ForEach(cluster.Joiners, node => node.Join(cluster.Joiners[0]));
            cluster.Wait(TimeSpan.FromSeconds(30));
            Assert.All(cluster.Joiners, node => Assert.Null(node.View.ClusterId));

            cluster.Crash(cluster.Joiners);
            cluster.Start(cluster.Nodes);
            Array.ForEach(cluster.Joiners, node => node.Join(cluster.Nodes[0]));
            cluster.WaitUntilReady();
            Assert.All(cluster.Running, node => Assert.Equal("1", node.Get("a")));
        });

    [Fact]
    public void The_named_founders_form_the_cluster_and_earlier_nodes_join_it() => Story.Run(
        new(Nodes: 0, Joiners: 5) { Settings = NamedFounders },
        cluster =>
        {
            Array.ForEach(cluster.Joiners[1..], node => node.Join(cluster.Joiners[4]));
            cluster.Wait(TimeSpan.FromSeconds(30));
            Assert.All(cluster.Running, node => Assert.Null(node.View.ClusterId));

            cluster.Joiners[0].Join(cluster.Joiners[4]);

            cluster.WaitUntilVotersAre(cluster.Joiners);
        });

    [Fact]
    public void A_node_that_joins_after_the_log_was_trimmed_gets_a_snapshot() => Story.Run(
        Story.WithShortLog with { Joiners = 1 },
        cluster =>
        {
            var joiner = cluster.Joiners[0];
            string[] keys = [.. Enumerable.Range(0, 300).Select(number => $"early/{number}")];
            Array.ForEach(keys, key => cluster.Nodes[0].Set(key, key));
            cluster.WaitUntil("the log is trimmed", () => cluster.Nodes.All(node => node.Process.Core.Log.Start.Index.Value > 100));

            joiner.Join(cluster.Nodes[2]);

            cluster.WaitUntilVotersAre([.. cluster.Nodes, joiner]);
            joiner.WaitUntilReady();
            Assert.NotEqual(0, joiner.Machine.Snapshots);
            Assert.Equal(keys, keys.Select(key => joiner.Get(key, ReadConsistency.Stale)));
        });

    [Fact]
    public void Growing_to_five_nodes_and_shrinking_to_three_loses_no_write_and_needs_at_most_one_retry() => Story.Run(
        new(Joiners: 2),
        cluster =>
        {
            var clients = cluster.StartClients();
            var known = cluster.Nodes;
            clients.StartFailingOver(() => known);

            cluster.Joiners[0].Join(cluster.Nodes[0]);
            cluster.Joiners[1].Join(cluster.Nodes[1]);
            cluster.WaitUntilVotersAre(cluster.Running);
            cluster.WaitUntilReady();
            known = cluster.Running;
            clients.WaitForWrites(100);

            while (known.Length > 3)
            {
                cluster.Leader.Leave();
                known = cluster.Running;
                cluster.WaitUntilVotersAre(known);
                clients.WaitForWrites(100);
            }

            clients.AssertConsistent();
            Assert.InRange(clients.MaxFailuresInARow, 0, 1);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_node_that_has_left_refuses_a_write_at_once(bool wasLeader) => Story.Run(new(Nodes: 4), cluster =>
    {
        cluster.WaitUntil("any node may stop", () => cluster.Nodes.All(node => node.View.Health.Spare == 1));
        var node = wasLeader ? cluster.Leader : cluster.Follower;
        Assert.Null(cluster.Terminal.Remove(node.Process, new RemoveMember(Name: null, OnlyIfFailed: false, Force: false)));
        var asked = cluster.Now;

        Assert.Equal(KevaError.Stopping, node.TrySet("key", "value").Error?.Error);

        Assert.InRange(cluster.Now - asked, TimeSpan.Zero, TimeSpan.FromMilliseconds(500));
    });

    [Fact]
    public void Dead_server_cleanup_removes_failed_members_but_keeps_three_voters() => Story.Run(
        new(Nodes: 4) { Settings = ["membership.dead-server-cleanup=20s"] },
        cluster =>
        {
            var cleanup = TimeSpan.FromSeconds(20);
            var crashed = cluster.Now;
            cluster.Nodes[3].Crash();
            var three = cluster.Running;
            cluster.WaitUntilVotersAre(three);
            Assert.InRange(cluster.Now - crashed, cleanup, 2 * cleanup);

            var third = cluster.Follower;
            cluster.CrashAndDetect(third);
            cluster.Wait(2 * cleanup);
            Assert.Equal(MemberStatus.Failed, cluster.Leader.StatusOf(third));

            third.Start();
            cluster.WaitUntilVotersAre(three);
        });

    [Fact]
    public void A_node_that_was_removed_while_it_was_down_joins_again_with_its_directory() => Story.Run(cluster =>
    {
        var (stays, away) = (cluster.Nodes[0], cluster.Nodes[2]);
        cluster.CrashAndDetect(away);
        stays.Down(away);

        away.Join(stays);

        away.WaitUntilReady();
        cluster.WaitUntilVotersAre(cluster.Nodes);
    });

    [Fact]
    public void A_wiped_node_rejoins_automatically_under_its_name_at_a_new_address() => Story.Run(cluster =>
    {
        var wiped = cluster.Follower;
        wiped.Set("before", "x");

        wiped.Crash();
        wiped.Machine.Wipe();
        wiped.Machine.Move();
        wiped.Start();

        cluster.WaitUntilVotersAre(cluster.Nodes);
        wiped.WaitUntilReady();
        Assert.Equal("x", wiped.Get("before"));
        Assert.Equal(wiped.Machine.PeerAddress.ToString(), cluster.AllBut(wiped)[0].View.FindMember(wiped.Machine.Node)!.PeerAddress);
    });

    [Fact]
    public void A_wiped_node_does_not_count_towards_the_old_quorum() => Story.Run(cluster =>
    {
        var (wiped, dead, last) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        last.Set("before", "x");

        cluster.Crash(wiped, dead);
        wiped.Machine.Wipe();
        wiped.Start();
        cluster.Wait(TimeSpan.FromSeconds(30));

        Assert.Contains("waits until the leader adds it to the cluster", wiped.View.NotReadyReason, StringComparison.Ordinal);
        Assert.Equal(KevaError.NoLeader, last.TrySet("alone", "z").Error?.Error);
        Assert.Equal(503, ErrorMap.Of(wiped.TrySet("through the wiped node", "z").Error!.Error).Status);
        Assert.True(last.View.Leader.IsNone && wiped.View.Leader.IsNone);

        dead.Start();
        cluster.WaitUntilVotersAre(cluster.Nodes);
        cluster.WaitUntilReady();
        Assert.Equal("x", wiped.Get("before"));
    });

    [Fact]
    public void A_removal_that_takes_effect_after_a_lost_quorum_is_not_reported_as_refused() => Story.Run(
        new(Joiners: 1) { Settings = ["membership.voters=3"] },
        cluster =>
        {
            var leader = cluster.Leader;
            var removed = cluster.Joiners[0];
            removed.Join(leader);
            removed.WaitUntilReady();
            var paused = cluster.AllBut(leader, removed);

            Array.ForEach(paused, node => node.Pause());
            var answer = leader.TryRemove(removed);

            // This majority can only elect a node that has the removal in its log.
            paused[0].Resume();
            cluster.WaitUntil("a leader is elected", () => cluster.Running.Any(node => node.Process.IsLeader));
            paused[1].Resume();

            cluster.WaitUntil("the removal takes effect", () => !leader.View.IsMember(removed.Machine.Node));
            Assert.Equal(KevaError.OutcomeUnknown, answer?.Error);
        });

    // The node that plans the spread is far away, so it chooses members whose removal it does not know yet.
    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    [InlineData(200)]
    [InlineData(300)]
    public void Every_part_has_a_majority_after_a_spread_races_with_two_removals(int headStart) => Story.Run(new(Nodes: 6), cluster =>
    {
        var nodes = cluster.AllBut(cluster.Leader);
        cluster.Simulated.Network.Distance = (_, to) => to == nodes[0].Machine ? TimeSpan.FromMilliseconds(100) : TimeSpan.Zero;
        var answers = 0;

        cluster.Do(() => nodes[0].Process.TryOperate(services => services.Layouts.SpreadAsync(new SpreadRequest()), _ => answers++));
        cluster.Wait(TimeSpan.FromMilliseconds(headStart));
        cluster.Do(() =>
        {
            nodes[1].Process.Remove(new RemoveMember(nodes[3].Name, OnlyIfFailed: false, Force: true), _ => answers++);
            nodes[2].Process.Remove(new RemoveMember(nodes[4].Name, OnlyIfFailed: false, Force: true), _ => answers++);
        });
        cluster.WaitUntil("all three requests are answered", () => answers == 3);
        nodes[0].WaitForEndOfMove();

        for (var number = 0; number < 30; number++)
        {
            nodes[0].SetWhenServed($"probe/{number}", "x");
        }

        Assert.DoesNotContain(nodes[0].Spaces(), part => part.IsLost);
    });
}
