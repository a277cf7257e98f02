using Keva.Api;
using Keva.Node.Membership.Stops;
using Keva.Raft.Messages;
using Keva.Simulator.Tests.Scripting;

namespace Keva.Simulator.Tests.Stories;

public sealed class StopStories
{
    [Fact]
    public void Of_three_restarts_at_once_only_one_gets_the_permit() => Story.Run(cluster =>
    {
        cluster.WaitUntil("any node may stop", () => cluster.Nodes.All(node => node.View.Health.Spare == 1));
        List<StopPermitModel> permits = [];

        cluster.Do(() => Array.ForEach(
            cluster.Nodes, node => node.Process.TryOperate(operations => operations.Stops.AskAsync(StopKind.Restart), permits.Add)));

        cluster.WaitUntil("all have answered", () => permits.Count == 3);
        Assert.Single(permits, permit => permit.Granted);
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

        Assert.False(Ask(asksLeader ? leader : followers[1]).Granted);
    });

    [Fact]
    public void A_shutdown_releases_all_nodes_only_if_all_ask_for_it() => Story.Run(cluster =>
    {
        cluster.WaitUntil("any node may stop", () => cluster.Nodes.All(node => node.View.Health.Spare == 1));
        Assert.True(Ask(cluster.Nodes[0], StopKind.Shutdown).Granted);
        Assert.False(Ask(cluster.Nodes[1], StopKind.Termination).Granted);
        Assert.False(Ask(cluster.Nodes[2], StopKind.Shutdown).Granted);
        Assert.Contains("n1", WaitReasonOf(cluster.Nodes[2]), StringComparison.Ordinal);

        Assert.True(Ask(cluster.Nodes[1], StopKind.Shutdown).Granted);
        Assert.True(Ask(cluster.Nodes[2], StopKind.Shutdown).Granted);
        Assert.Null(WaitReasonOf(cluster.Nodes[2]));

        static string? WaitReasonOf(ScriptedNode node) =>
            node.Call("the reason", services => Task.FromResult(services.Operations.Stops.WaitReason));
    });

    [Fact]
    public void A_permit_survives_an_election_and_expires() => Story.Run(new ClusterShape(Nodes: 5), cluster =>
    {
        cluster.WaitUntil("any node may stop", () => cluster.Nodes.All(node => node.View.Health.Spare == 2));
        var holder = cluster.Follower;
        Assert.True(Ask(holder).Granted);

        cluster.CrashAndDetect(cluster.Leader);
        var other = cluster.AllBut(holder)[0];
        Assert.Equal(holder.Name, Ask(other).Holder);

        cluster.Wait(StopPermits.Lifetime);
        Assert.True(Ask(other).Granted);
    });

    [Fact]
    public void A_restart_gets_none_of_the_exceptions_of_a_termination() => Story.Run(new ClusterShape(Nodes: 2), cluster =>
    {
        Assert.False(Ask(cluster.Follower).Granted);
        Assert.True(Ask(cluster.Follower, StopKind.Termination).Granted);
    });

    [Fact]
    public void While_one_disk_is_full_only_its_node_may_restart() => Story.Run(cluster =>
    {
        var full = cluster.Follower;
        full.Machine.Journal.IsFull = true;
        cluster.Leader.Set("a", "1");
        cluster.WaitUntil("all know of the full disk", () => cluster.Nodes.All(
            node => node.View.FindMember(full.Machine.Node)?.Standing == MemberStanding.DiskFull));

        Assert.All(cluster.Nodes, node => Assert.Equal(node == full, Ask(node).Granted));
    });

    [Fact]
    public void A_node_that_a_space_needs_gets_no_permit() => Story.Run(new ClusterShape(Nodes: 5), cluster =>
    {
        cluster.Leader.CreateSpace("s/");
        cluster.Leader.WaitForWholeSpaces();
        var replicas = cluster.ReplicasOf("s/");

        cluster.CrashAndDetect(replicas[0]);

        Assert.False(Ask(replicas[1]).Granted);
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
                witness.View.EvaluateAll().MayStop, member => member.Name == restarted.Name && member.Standing == MemberStanding.Serves);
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
        Assert.True(set.Cluster.Now - began < StopPermits.Lifetime / 2, "the first pod has not returned its permit");
    });

    [Fact]
    public void A_request_that_its_pod_no_longer_repeats_is_no_sign_of_an_uninstall() => StatefulSet.Run(3, set =>
    {
        set.Cluster.WaitUntil("any node may stop", () => set.Wanted.All(pod => pod.Node.View.Health.Spare == 1));
        Ask(set.First, StopKind.Termination);
        set.Cluster.Wait(TimeSpan.FromSeconds(2));
        Assert.True(Ask(set.First, StopKind.Termination).Granted);

        for (var round = 0; round < 40; round++)
        {
            set.Cluster.Wait(TimeSpan.FromSeconds(1));
            Assert.All(set.Wanted[1..], pod => Assert.False(Ask(pod.Node, StopKind.Termination).Granted));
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

    private static StopPermitModel Ask(ScriptedNode node, StopKind kind = StopKind.Restart) =>
        node.Call("a permit", services => services.Operations.Stops.AskAsync(kind));
}
