using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Membership.Stops;
using Keva.Raft.Messages;
using Keva.Simulator.Tests.Scripting;
using Keva.Store.Commands;

namespace Keva.Simulator.Tests.Stories;

public sealed class StopStories
{
    [Fact]
    public void Of_three_restarts_at_once_only_one_gets_the_permit() => Story.Run(cluster =>
    {
        cluster.WaitUntil("any node may stop", () => cluster.Nodes.All(node => node.View.Health.Spare == 1));
        List<StopAnswer> permits = [];

        cluster.Do(() => Array.ForEach(
            cluster.Nodes, node => node.Process.TryOperate(operations => operations.Stops.AskAsync(StopKind.Restart), permits.Add)));

        cluster.WaitUntil("all have answered", () => permits.Count == 3);
        Assert.Single(permits, permit => permit.IsGranted);
    });

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void Supervisors_that_ask_at_once_restart_their_nodes_one_at_a_time(int replicas) => StatefulSet.Run(
        replicas,
        set =>
        {
            Array.ForEach(set.Wanted, pod => pod.Terminate());

            set.Cluster.WaitUntil("all have restarted", () =>
            {
                var serving = set.Cluster.Running.Count(node => node.Process is { Views.WasReady: true, IsStopping: false });
                Assert.InRange(serving, replicas - 1, replicas);
                return !set.Pods.Any(pod => pod.IsTerminating);
            });
        },
        hasDesiredState: false);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Nobody_gets_the_permit_right_after_a_voter_has_stopped_without_it(bool asksLeader) => Story.Run(cluster =>
    {
        cluster.WaitUntil("any node may stop", () => cluster.Nodes.All(node => node.View.Health.Spare == 1));
        var leader = cluster.Leader;
        var followers = cluster.AllBut(leader);

        followers[0].Stop();
        cluster.Wait(TimeSpan.FromMilliseconds(10));

        Assert.False(Ask(asksLeader ? leader : followers[1]).IsGranted);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Status_and_the_permit_count_a_member_as_gone_from_its_permit_until_it_cancels(bool isLeader) => Story.Run(cluster =>
    {
        cluster.WaitUntil("any node may stop", () => cluster.Nodes.All(node => MayStop(node).Length == 3));
        var holder = isLeader ? cluster.Leader : cluster.Follower;

        Assert.True(Ask(holder).IsGranted);
        cluster.Wait(TimeSpan.FromSeconds(1));
        Assert.All(cluster.Nodes, node => Assert.Equal([holder.Name], MayStop(node)));

        holder.Operate("the cancellation", operations => operations.Stops.ReturnAsync());
        cluster.Wait(TimeSpan.FromSeconds(1));
        Assert.All(cluster.Nodes, node => Assert.Equal(3, MayStop(node).Length));
        Assert.True(Ask(cluster.AllBut(holder)[0]).IsGranted);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_cancellation_leaves_no_permit_whenever_it_meets_a_request(bool terminates) => Story.Run(cluster =>
    {
        cluster.WaitUntil("any node may stop", () => cluster.Nodes.All(one => MayStop(one).Length == 3));
        var kind = terminates ? StopKind.Termination : StopKind.Restart;
        var node = cluster.Follower;
        node.Machine.Journal.MaximumLatency = TimeSpan.FromMilliseconds(100);
        node.Machine.Journal.MinimumLatency = node.Machine.Journal.MaximumLatency;
        for (var delay = 0; delay < 800; delay += 40)
        {
            cluster.Do(() => node.Process.TryOperate(operations => operations.Stops.AskAsync(kind), _ => { }));
            cluster.Wait(TimeSpan.FromMilliseconds(delay));

            node.Operate("the cancellation", operations => operations.Stops.ReturnAsync());

            cluster.Wait(TimeSpan.FromSeconds(2));
            var records = node.Call("the records", all => MemberRecords.ReadAsync(all.Operations.Main, ReadConsistency.Linearizable))!;
            Assert.Null(records.Holder);
            Assert.Empty(records.Intents);
            Assert.Empty(cluster.Leader.View.Health.Stopping);
        }
    });

    [Fact]
    public void No_second_voter_may_stop_while_one_that_has_got_SIGTERM_still_runs() => Story.Run(
        new ClusterShape(Joiners: 1) { Settings = ["membership.voters=3"] },
        cluster =>
        {
            // The stopping voter waits in vain for a learner that cannot catch up.
            var learner = cluster.Joiners[0];
            learner.Join(cluster.Leader);
            learner.WaitUntilReady();
            learner.Machine.Journal.IsFull = true;
            cluster.Leader.Set("a", "1");
            cluster.Wait(TimeSpan.FromSeconds(3));
            var stopping = cluster.Nodes.First(node => node != cluster.Leader);
            var others = cluster.Nodes.Except([stopping]).ToArray();

            cluster.Do(() => cluster.Simulated.Stop(stopping.Machine));
            cluster.Wait(TimeSpan.FromMilliseconds(500));

            Assert.All(others, witness => Assert.Empty(MayStop(witness).Intersect(others.Select(node => node.Name))));
            Assert.False(Ask(others[0]).IsGranted);
            Assert.True(stopping.IsRunning);
        });

    [Fact]
    public void A_permit_that_a_node_of_the_previous_release_has_taken_holds_the_others_back() => Story.Run(cluster =>
    {
        // Right after its start, a node deletes a permit with its name.
        cluster.Wait(TimeSpan.FromSeconds(3));
        byte[] key = [0xff, .. "rs"u8];

        cluster.Nodes[0].Call("the write", services => services.Operations.Main.TransactAsync(
            Transaction.Of(TransactionStep.Set(key, "n1"u8.ToArray()))));

        Assert.Equal("n1", Ask(cluster.Nodes[1]).Holder);
        Assert.True(Ask(cluster.Nodes[0]).IsGranted);
        var permit = cluster.Nodes[1].Call("the permit", services => services.Operations.Main.GetAsync(key));
        Assert.Equal("n1"u8.ToArray(), permit.Value.ToArray());
    });

    [Fact]
    public void A_shutdown_releases_all_nodes_only_if_all_ask_for_it() => Story.Run(cluster =>
    {
        cluster.WaitUntil("any node may stop", () => cluster.Nodes.All(node => node.View.Health.Spare == 1));
        Assert.True(Ask(cluster.Nodes[0], StopKind.Shutdown).IsGranted);
        Assert.False(Ask(cluster.Nodes[1], StopKind.Termination).IsGranted);
        Assert.False(Ask(cluster.Nodes[2], StopKind.Shutdown).IsGranted);
        Assert.Contains("n1", WaitReasonOf(cluster.Nodes[2]), StringComparison.Ordinal);

        Assert.True(Ask(cluster.Nodes[1], StopKind.Shutdown).IsGranted);
        Assert.True(Ask(cluster.Nodes[2], StopKind.Shutdown).IsGranted);
        Assert.Null(WaitReasonOf(cluster.Nodes[2]));

        static string? WaitReasonOf(ScriptedNode node) =>
            node.Call("the reason", services => Task.FromResult(services.Operations.Stops.WaitReason));
    });

    [Fact]
    public void A_permit_survives_an_election_and_expires() => Story.Run(new ClusterShape(Nodes: 5), cluster =>
    {
        cluster.WaitUntil("any node may stop", () => cluster.Nodes.All(node => node.View.Health.Spare == 2));
        var holder = cluster.Follower;
        Assert.True(Ask(holder).IsGranted);

        cluster.CrashAndDetect(cluster.Leader);
        var other = cluster.AllBut(holder)[0];
        Assert.Equal(holder.Name, Ask(other).Holder);

        cluster.Wait(MemberRecords.PermitLifetime);
        Assert.True(Ask(other).IsGranted);
    });

    [Fact]
    public void A_restart_gets_none_of_the_exceptions_of_a_termination() => Story.Run(new ClusterShape(Nodes: 2), cluster =>
    {
        Assert.False(Ask(cluster.Follower).IsGranted);
        Assert.True(Ask(cluster.Follower, StopKind.Termination).IsGranted);
    });

    [Fact]
    public void While_one_disk_is_full_only_its_node_may_restart() => Story.Run(cluster =>
    {
        var full = cluster.Follower;
        full.Machine.Journal.IsFull = true;
        cluster.Leader.Set("a", "1");
        cluster.WaitUntil("all know of the full disk", () => cluster.Nodes.All(
            node => node.View.FindMember(full.Machine.Node)?.Standing == MemberStanding.DiskFull));

        Assert.All(cluster.Nodes, node => Assert.Equal(node == full, Ask(node).IsGranted));
    });

    [Theory]
    [InlineData(1.5)]
    [InlineData(2.5)]
    [InlineData(3.5)]
    public void A_node_with_a_slow_disk_learns_that_it_has_the_permit(double secondsPerSync) => Story.Run(cluster =>
    {
        cluster.WaitUntil("any node may stop", () => cluster.Nodes.All(node => node.View.Health.Spare == 1));
        var slow = cluster.Follower;
        slow.Machine.Journal.MaximumLatency = TimeSpan.FromSeconds(secondsPerSync);
        slow.Machine.Journal.MinimumLatency = slow.Machine.Journal.MaximumLatency;
        var began = cluster.Now;

        while (Ask(slow) is { IsGranted: false } refusal)
        {
            Assert.True(cluster.Now - began < StopIntent.Lifetime, refusal.Reason);
            cluster.Wait(TimeSpan.FromSeconds(1));
        }
    });

    [Fact]
    public void A_node_that_a_space_needs_gets_no_permit() => Story.Run(new ClusterShape(Nodes: 5), cluster =>
    {
        cluster.Leader.CreateSpace("s/");
        cluster.Leader.WaitForWholeSpaces();
        var replicas = cluster.ReplicasOf("s/");

        cluster.CrashAndDetect(replicas[0]);

        Assert.False(Ask(replicas[1]).IsGranted);
    });

    [Fact]
    public void Status_never_lets_a_restarted_node_stop_that_a_space_needs() => Story.Run(new ClusterShape(Nodes: 5), cluster =>
    {
        cluster.Leader.CreateSpace("s/");
        cluster.Leader.WaitForWholeSpaces();
        var replicas = cluster.ReplicasOf("s/");
        var witness = cluster.AllBut(replicas)[0];
        var restarted = replicas[1];
        cluster.CrashAndDetect(replicas[..2]);
        cluster.Wait(TimeSpan.FromSeconds(3));

        restarted.Start();

        for (var step = 0; step < 200; step++)
        {
            cluster.Wait(TimeSpan.FromMilliseconds(25));
            Assert.DoesNotContain(
                witness.Status.Overall.MayStop, member => member.Name == restarted.Name && member.Standing == MemberStanding.Serves);
        }
    });

    [Fact]
    public void Pods_that_are_deleted_together_stop_in_turn() => StatefulSet.Run(3, set =>
    {
        var began = set.Cluster.Now;

        Array.ForEach(set.Pods[..2], pod => pod.Terminate());

        set.Cluster.WaitUntil("both have stopped", () =>
        {
            Assert.InRange(set.Cluster.Running.Count(node => node.Process is { Views.WasReady: true, IsStopping: false }), 2, 3);
            return !set.Pods.Any(pod => pod.IsTerminating);
        });
        Assert.True(set.Cluster.Now - began < MemberRecords.PermitLifetime / 2, "the first pod has not returned its permit");
    });

    [Fact]
    public void A_request_that_its_pod_no_longer_repeats_is_no_sign_of_an_uninstall() => StatefulSet.Run(3, set =>
    {
        set.Cluster.WaitUntil("any node may stop", () => set.Wanted.All(pod => pod.Node.View.Health.Spare == 1));
        Ask(set.First, StopKind.Termination);
        set.Cluster.Wait(TimeSpan.FromSeconds(2));
        Assert.True(Ask(set.First, StopKind.Termination).IsGranted);

        var end = set.Cluster.Now + TimeSpan.FromSeconds(40);
        while (set.Cluster.Now < end)
        {
            set.Cluster.Wait(TimeSpan.FromSeconds(1));
            Assert.All(set.Wanted[1..], pod => Assert.False(Ask(pod.Node, StopKind.Termination).IsGranted));
        }
    });

    [Fact]
    public void A_pod_waits_while_another_one_is_down() => StatefulSet.Run(3, set =>
    {
        set.Pods[0].IsWanted = false;
        set.Cluster.CrashAndDetect(set.First);

        set.Pods[2].Terminate();
        set.Cluster.Wait(TimeSpan.FromSeconds(90));
        Assert.True(set.Pods[2].IsTerminating);
        set.Pods[1].Node.Set("a", "1");

        set.Pods[0].IsWanted = true;
        set.WaitUntilWhole();
    });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_pod_with_a_full_disk_stops_soon_however_many_disks_are_full(int full) => StatefulSet.Run(3, set =>
    {
        Array.ForEach(set.Pods[..full], pod => pod.Node.Machine.Journal.IsFull = true);
        var began = set.Cluster.Now;

        set.Pods[0].Terminate();

        set.Cluster.WaitUntil("the pod has stopped", () => !set.Pods[0].IsTerminating);
        Assert.InRange((set.Cluster.Now - began).TotalSeconds, 0, 60);
    });

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void All_pods_stop_soon_if_all_are_deleted_and_none_is_removed(int replicas) => StatefulSet.Run(replicas, set =>
    {
        set.First.SetWhenServed("a", "1");
        var began = set.Cluster.Now;

        set.Desire(0);
        set.Scale(0);
        set.WaitUntilWhole();

        Assert.InRange((set.Cluster.Now - began).TotalSeconds, 0, 40);
        Assert.Equal(replicas, set.Cluster.Simulated.Rules.Raft.Configurations.Committed!.Members.Length);
        set.Scale(6);
        set.WaitUntilWhole();
        Assert.All(set.Pods, pod => Assert.Equal("1", pod.Node.GetWhenServed("a")));
    });

    private static string[] MayStop(ScriptedNode node) => [.. node.Status.Overall.MayStop.Select(member => member.Name)];

    private static StopAnswer Ask(ScriptedNode node, StopKind kind = StopKind.Restart) =>
        node.Call("a permit", services => services.Operations.Stops.AskAsync(kind));
}
