using Keva.Node.Backups.Schedule;
using Keva.Node.Gateway;
using Keva.Simulator.Tests.Scripting;

namespace Keva.Simulator.Tests.Stories;

/// <summary>The steps with which a node starts and stops.</summary>
public sealed class LifecycleStories
{
    private static readonly byte[] LockName = ScriptedNode.Bytes("lock");

    [Fact]
    public void A_stopping_node_ends_its_waits_for_locks_and_leaves_their_queues() => Story.Run(cluster =>
    {
        var leader = cluster.Leader;
        var stopping = cluster.Follower;
        var holder = CreateSession(leader);
        var waiter = CreateSession(leader);
        var outcomes = new List<LockOutcome>();
        Assert.Null(TryLock(leader, holder));
        cluster.Do(() => stopping.Process.TryUse(all => all.Locks.AcquireAsync(LockName, waiter, TimeSpan.FromMinutes(1)), outcomes.Add));
        cluster.Wait(TimeSpan.FromSeconds(1));

        stopping.Stop();

        Assert.Equal(KevaError.Stopping, Assert.Single(outcomes).Error?.Error);
        Assert.Null(leader.Call("the release", all => all.Locks.ReleaseAsync(LockName, holder)).Error);
        Assert.Null(TryLock(leader, CreateSession(leader)));
    });

    [Fact]
    public void A_stopping_node_saves_the_last_acknowledged_write_with_its_changes() => StatefulSet.Run(3, set =>
    {
        set.First.SetWhenServed("a", "old");
        var settings = new BackupSettings("backups", TimeSpan.FromHours(1), Keep: 3) { Changes = true, ChangesMaxBytes = 1 << 20 };
        set.Pods[0].StartBackups(settings);
        set.Cluster.Wait(TimeSpan.FromSeconds(30));
        var lost = set.First.View.ClusterId;

        set.First.SetWhenServed("a", "last");
        set.Pods[0].IsWanted = false;
        set.First.Stop();
        set.Lose(set.Pods[1..3]);
        set.First.Machine.Wipe();

        set.Pods[0].IsWanted = true;
        set.Desire(3, $"recover = '{lost}'");
        set.WaitUntilWhole();
        Assert.Equal("last", set.First.GetWhenServed("a"));
    });

    [Fact]
    public void A_node_that_is_stopped_at_the_moment_of_its_start_ends_and_can_start_again() => Story.Run(cluster =>
    {
        var node = cluster.Follower;
        node.Crash();

        node.Start();
        node.Stop();
        node.Start();

        node.WaitUntilReady();
        node.Set("a", "1");
    });

    [Fact]
    public void A_node_whose_gateway_hangs_still_ends_at_its_shutdown_timeout() => Story.Run(cluster =>
    {
        var node = cluster.Follower;
        var host = node.Process.Host;
        var limit = cluster.Simulated.Plan.Settings.Actors.ShutdownTimeout;
        cluster.Simulated.World.IsBlocked = (other, actor) => other == host && actor == "/user/node/gateway";
        var began = cluster.Now;

        node.Stop();

        Assert.InRange(cluster.Now - began, limit, limit + TimeSpan.FromSeconds(1));
    });

    [Fact]
    public void A_node_whose_start_hangs_still_ends_at_its_shutdown_timeout() => Story.Run(cluster =>
    {
        var node = cluster.Follower;
        var limit = cluster.Simulated.Plan.Settings.Actors.ShutdownTimeout;
        node.Crash();
        var others = cluster.Running.Select(other => other.Process.Host).ToArray();
        cluster.Simulated.World.IsBlocked = (host, actor) => !others.Contains(host) && actor == "/user/node";
        node.Start();
        var began = cluster.Now;

        node.Stop();

        Assert.InRange(cluster.Now - began, limit, limit + TimeSpan.FromSeconds(1));
    });

    private static UInt128 CreateSession(ScriptedNode node) =>
        node.Call("a new session", all => all.Sessions.CreateAsync(TimeSpan.FromMinutes(5))).Session;

    private static KevaFailure? TryLock(ScriptedNode node, UInt128 session) =>
        node.Call("a request for the lock", all => all.Locks.AcquireAsync(LockName, session, TimeSpan.Zero)).Error;
}
