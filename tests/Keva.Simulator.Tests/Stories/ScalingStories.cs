using Keva.Node.Gateway;
using Keva.Node.Health;
using Keva.Node.Membership.Stops;
using Keva.Simulator.Tests.Scripting;

namespace Keva.Simulator.Tests.Stories;

public sealed class ScalingStories
{
    [Theory]
    [InlineData(0)]
    [InlineData(90)]
    public void Spread_keys_are_served_from_three_pods_to_five_and_back(int secondsLate) => StatefulSet.Run(3, set =>
    {
        ScaleWhileWriting(set, 5, secondsLate);
        set.First.Spread("k/", parts: 4);
        set.First.WaitForWholeSpaces();

        ScaleWhileWriting(set, 3, secondsLate);

        set.First.WaitForWholeSpaces();
    });

    [Theory]
    [InlineData(0)]
    [InlineData(90)]
    public void Three_pods_shrink_to_one_and_grow_again_with_their_old_volumes(int secondsLate) => StatefulSet.Run(3, set =>
    {
        ScaleWhileWriting(set, 1, secondsLate);
        ScaleWhileWriting(set, 3, secondsLate);
    });

    [Fact]
    public void Three_pods_shrink_to_one_while_that_pod_is_updated() => StatefulSet.Run(3, set =>
    {
        set.First.SetWhenServed("a", "1");

        set.Scale(1);
        set.Pods[0].Terminate();
        set.Cluster.Wait(TimeSpan.FromSeconds(1));
        set.Desire(1);

        set.WaitUntilWhole();
        Assert.Equal("1", set.First.GetWhenServed("a"));
    });

    [Fact]
    public void Five_pods_shrink_to_three_while_one_of_these_is_down() => StatefulSet.Run(5, set =>
    {
        set.First.Spread("k/", parts: 4);
        set.First.WaitForWholeSpaces();
        set.Pods[1].HeldUntil = TimeSpan.MaxValue;
        set.Cluster.CrashAndDetect(set.Pods[1].Node);

        set.Scale(3);
        set.Desire(3);

        set.Cluster.WaitUntil("the surplus pods have ended", () => set.Cluster.Running.Length == 2);
        Assert.All(Enumerable.Range(0, 20), number => set.First.SetWhenServed($"k/{number}", "1"));
        set.Pods[1].HeldUntil = TimeSpan.Zero;
        set.WaitUntilWhole();
        set.First.WaitForWholeSpaces();
    });

    [Fact]
    public void A_part_whose_replica_fits_on_no_remaining_pod_goes_on_with_fewer_replicas() => StatefulSet.Run(5, set =>
    {
        set.First.Spread("k/", parts: 5);
        set.First.WaitForWholeSpaces();
        string[] keys = [.. Enumerable.Range(0, 20).Select(number => $"k/{number}")];
        Array.ForEach(keys, key => set.First.SetWhenServed(key, "1"));
        foreach (var memory in set.Pods[..3].Select(pod => pod.Node.Process.Memory))
        {
            memory.Budgets = memory.Budgets with { MaxDataBytes = 1 };
        }

        set.Cluster.Wait(TimeSpan.FromSeconds(10));
        set.Scale(3);
        set.Desire(3);

        set.WaitUntilWhole();
        Assert.All(keys, key => Assert.Equal("1", set.First.GetWhenServed(key)));
        var problems = new HealthAdvice(set.First.Status.Overall).Problems;
        Assert.Contains(problems, text => text.Contains("replica", StringComparison.Ordinal));
    });

    [Fact]
    public void A_pod_that_is_wanted_again_stops_waiting_for_its_removal() => StatefulSet.Run(5, set =>
    {
        // The permit of another member holds the removal back.
        Assert.True(set.First.Call("a permit", services => services.Operations.Stops.AskAsync(StopKind.Restart)).IsGranted);
        set.Desire(4);
        set.Scale(4);
        set.Cluster.Wait(TimeSpan.FromSeconds(10));
        var pod = set.Pods[4];
        var incarnation = pod.Machine.Incarnations;
        Assert.True(pod.IsTerminating);

        set.Desire(5);
        set.Scale(5);

        set.Cluster.WaitUntil("n5 has restarted", () => pod.Machine.Incarnations > incarnation);
        set.WaitUntilWhole();
        Assert.False(set.Cluster.Simulated.Rules.Raft.Configurations.WasRemoved(pod.Machine.Node));
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_new_pod_that_stops_stays_a_member_although_the_older_pods_have_the_old_number(bool crashes) => StatefulSet.Run(3, set =>
    {
        GrowWithOldFiles(set, 5);
        var pod = set.Pods[4];
        pod.HeldUntil = set.Cluster.Now + TimeSpan.FromSeconds(40);

        Action stop = crashes ? pod.Node.Crash : () => pod.Terminate();
        stop();
        set.Cluster.WaitUntil("n5 has ended", () => !pod.Node.IsRunning);

        set.WaitUntilWhole();
        Assert.False(set.Cluster.Simulated.Rules.Raft.Configurations.WasRemoved(pod.Machine.Node));
    });

    [Fact]
    public void A_pod_that_restarts_with_its_old_file_does_not_lower_the_number() => StatefulSet.Run(3, set =>
    {
        GrowWithOldFiles(set, 5);
        set.First.Crash();
        set.Cluster.WaitUntil("n1 has restarted", () => set.Pods[0].IsAvailable);

        set.Pods[4].HeldUntil = TimeSpan.MaxValue;
        set.Cluster.CrashAndDetect(set.Pods[4].Node);
        set.Cluster.Wait(TimeSpan.FromSeconds(30));

        Assert.Equal(5, set.First.View.Health.Members.Count);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Files_that_differ_for_good_settle_on_the_higher_number_and_are_named(bool restarts) => StatefulSet.Run(5, set =>
    {
        set.Pods[1].DesiredState = "members = 3";
        set.WaitForWarning("members = 3 on n2, and members = 5 on n1, n3, n4 and n5");
        var settled = ReadDesired(set);
        Assert.Equal(5, settled.Count);

        if (restarts)
        {
            set.Pods[1].Node.Crash();
            set.Cluster.WaitUntil("n2 has restarted", () => set.Pods[1].IsAvailable);
        }

        set.Pods[4].HeldUntil = TimeSpan.MaxValue;
        set.Cluster.CrashAndDetect(set.Pods[4].Node);
        set.Cluster.Wait(2 * DesiredMembers.FileDelay);

        Assert.Equal(settled.Revision, ReadDesired(set).Revision);
        Assert.Equal(5, set.First.View.Health.Members.Count);
    });

    [Fact]
    public void A_leader_that_never_learns_that_it_is_surplus_is_removed() => StatefulSet.Run(3, set =>
    {
        set.First.Operate("a transfer", operations => operations.Members.TransferAsync("n2"));
        set.Cluster.WaitUntil("n2 leads", () => set.First.View.Leader == set.Pods[1].Node.View.Self);
        set.Scale(2);
        set.Cluster.WaitUntil("n3 has stopped", () => !set.Pods[2].Node.IsRunning);

        ScaleWhileWriting(set, 1, secondsLate: 0);
    });

    [Fact]
    public void The_second_of_two_voters_waits_for_its_removal_although_its_file_is_old() => StatefulSet.Run(3, set =>
    {
        // The first pod must see its file change. A start with a lower number would yield to the other files.
        set.Cluster.Wait(TimeSpan.FromSeconds(3));
        set.Pods[0].DesiredState = "members = 1";
        set.First.Operate("a transfer", operations => operations.Members.TransferAsync("n1"));
        set.Scale(2);
        set.WaitUntilWhole();

        ScaleWhileWriting(set, 1, secondsLate: 0);
    });

    // The leader's file is older than a scale-up. Kubernetes ends all pods together, but the leader's request may come last.
    [Theory]
    [InlineData(3, 1, 0)]
    [InlineData(3, 1, 1)]
    [InlineData(5, 3, 0)]
    [InlineData(5, 3, 1)]
    public void Scaling_to_zero_removes_no_member_although_the_leader_has_an_old_smaller_number(int pods, int old, int secondsLate) =>
        StatefulSet.Run(3, set =>
        {
            set.Desire(old);
            set.Scale(old);
            set.WaitUntilWhole();
            GrowWithOldFiles(set, pods);
            set.First.Operate("a transfer", operations => operations.Members.TransferAsync("n1"));
            set.Cluster.Wait(TimeSpan.FromSeconds(2));

            set.Scale(1);
            set.Cluster.Wait(TimeSpan.FromSeconds(secondsLate));
            set.Scale(0);

            set.Cluster.WaitUntil("all pods have ended", () =>
            {
                Assert.All(set.Cluster.Running, node => Assert.Equal(pods, node.View.Health.Members.Count));
                return set.Cluster.Running.Length == 0;
            });
            set.Desire(pods);
            set.Scale(pods);
            set.WaitUntilWhole();
        });

    [Fact]
    public void No_running_member_is_removed_while_another_one_has_the_permit() => StatefulSet.Run(3, set =>
    {
        Assert.True(set.Pods[1].Node.Call("a permit", services => services.Operations.Stops.AskAsync(StopKind.Restart)).IsGranted);
        set.Desire(1);
        set.Scale(2);

        set.Cluster.Wait(TimeSpan.FromSeconds(10));

        Assert.Equal(3, set.First.View.Health.Voters);
        ScaleWhileWriting(set, 1, secondsLate: 0);
    });

    [Fact]
    public void A_surplus_pod_that_has_got_one_of_three_votes_is_removed() => StatefulSet.Run(
        4,
        set =>
        {
            set.Pods[1].HeldUntil = TimeSpan.MaxValue;
            set.Pods[1].Terminate();
            set.Cluster.WaitUntil("n2 has stopped", () => !set.Pods[1].Node.IsRunning);
            Assert.True(set.First.Process.Core.Configuration.IsVoter(set.Pods[3].Node.Machine.Node));

            set.Desire(3);
            set.Scale(3);

            set.Cluster.WaitUntil("n4 has ended", () => !set.Pods[3].Node.IsRunning);
            set.First.SetWhenServed("a", "1");
            set.Pods[1].HeldUntil = TimeSpan.Zero;
            set.WaitUntilWhole();
        },
        voters: 3);

    [Fact]
    public void A_desired_state_alone_removes_no_running_member() => StatefulSet.Run(5, set =>
    {
        set.Desire(3);

        set.WaitForWarning("also has n4 and n5");

        Assert.Equal(5, set.First.View.Health.Serving);
    });

    [Fact]
    public void Scaling_past_the_desired_state_names_the_remedy() => StatefulSet.Run(5, set =>
    {
        set.Scale(3);
        set.Cluster.WaitUntil("two pods have stopped", () => set.Cluster.Running.Length == 3);

        set.WaitForWarning("replicaCount");

        Assert.Equal(5, set.First.View.Members.Count);
        set.Desire(3);
        set.WaitUntilWhole();
    });

    [Fact]
    public void A_desired_state_with_a_mistake_changes_nothing() => StatefulSet.Run(5, set =>
    {
        set.Desire(3, "member = 3");
        set.Scale(4);

        set.WaitForWarning("desired.toml:2");
        set.Cluster.Wait(TimeSpan.FromSeconds(30));

        Assert.Equal(5, set.First.View.Members.Count);
    });

    private static DesiredMembers ReadDesired(StatefulSet set) =>
        set.First.Call("the records", all => MemberRecords.ReadAsync(all.Operations.Main, ReadConsistency.Linearizable))!.Desired!;

    // Only the new pods get the new file.
    private static void GrowWithOldFiles(StatefulSet set, int replicas)
    {
        Array.ForEach(set.Pods[set.Wanted.Length..], pod => pod.DesiredState = $"members = {replicas}");
        set.Scale(replicas);
        set.WaitUntilWhole();
    }

    private static void ScaleWhileWriting(StatefulSet set, int replicas, int secondsLate)
    {
        set.Scale(replicas);
        set.Cluster.Simulated.After(TimeSpan.FromSeconds(secondsLate), () => set.Desire(replicas));
        for (var second = 0; second < secondsLate + 20; second++)
        {
            var began = set.Cluster.Now;
            set.First.SetWhenServed($"k/{second}", "1");
            Assert.InRange((set.Cluster.Now - began).TotalSeconds, 0, 3);
            set.Cluster.Wait(TimeSpan.FromSeconds(1));
        }

        set.WaitUntilWhole();
    }
}
