using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Http.Answers;
using Keva.Simulator.Tests.Scripting;
using Keva.Store.Commands;
using Keva.Store.Spaces;
using static Keva.Simulator.Tests.Scripting.ScriptedNode;

namespace Keva.Simulator.Tests.Stories;

/// <summary>Spaces and parts are founded, filled by moves, and reached through nodes that have no replica.</summary>
public sealed class SpaceStories
{
    [Fact]
    public void A_write_after_a_round_gets_a_higher_revision_in_the_same_group() => Story.Run(cluster =>
    {
        cluster.Leader.CreateSpace("a/");
        cluster.Leader.CreateSpace("b/");
        cluster.Wait(TimeSpan.FromSeconds(15));
        var prefix = cluster.LeaderOfSpace("a/") == cluster.Leader ? "b/" : "a/";
        var (main, far) = (cluster.Leader, cluster.LeaderOfSpace(prefix));
        Assert.NotEqual(main, far);
        cluster.Simulated.Network.Distance = (from, to) => TimeSpan.FromMilliseconds(from == far.Machine || to == far.Machine ? 60 : 0);

        // The far node hears of this jump late, so its counter lags from now on.
        var counter = main.Process.Spaces.Revisions;
        counter.AdvanceTo(counter.Now + 1_000_000);
        var session = main.Call("a session", services => services.Sessions.CreateAsync(TimeSpan.FromHours(1))).Session;
        var bound = Transaction.Of(TransactionStep.Set(ScriptedNode.Bytes(prefix + "first"), default) with { Session = session });

        for (var pair = 0; pair < 20; pair++)
        {
            var first = main.Call("a round", services => services.Keys.TransactAsync(bound));

            Assert.Null(first.Error);
            Assert.InRange(far.Set(prefix + "second", ""), first.Revision + 1, long.MaxValue);
        }
    });

    [Fact]
    public void A_stale_list_skips_only_the_groups_without_any_replica() => Story.Run(new(Nodes: 5), cluster =>
    {
        cluster.Leader.CreateSpace("a/");
        cluster.Leader.Set("a/1", "x");
        var revision = cluster.Leader.Set("main", "x");
        var replicas = cluster.ReplicasOf("a/");
        var witness = cluster.AllBut(replicas)[0];
        cluster.Wait(TimeSpan.FromSeconds(2));

        cluster.CrashAndDetect(replicas[0], replicas[1]);
        cluster.WaitUntil("the space has no majority", () => witness.Spaces()[0].HasMajority == false);
        Assert.Equal((2, 0), (List().Keys.Count, List().Skipped.Count));

        replicas[2].Crash();
        Assert.Equal((1, "a/"), (List().Keys.Count, Assert.Single(List().Skipped)));
        Assert.InRange(List().StoreRevision, revision, long.MaxValue);

        ListOutcome List() =>
            witness.Call("a list", services => services.Keys.ListAsync(new KeyRange { SkipsUnavailable = true }, ReadConsistency.Stale));
    });

    // Creating a space fails if its first election takes 15 s.
    [Fact]
    public void A_new_space_is_ready_before_the_election_timeout_and_can_be_deleted_at_once() => Story.Run(
        new() { Settings = ["raft.election-timeout=20s"] },
        cluster =>
        {
            var answers = new List<KevaFailure?>();
            foreach (var number in Enumerable.Range(0, 6))
            {
                var (prefix, creator, deleter) = (Bytes($"space{number}/"), cluster.Nodes[number % 3], cluster.Nodes[(number + 1) % 3]);
                cluster.Do(() => creator.Process.TryOperate(
                    services => services.Spaces.CreateAsync(prefix, force: false, movesKeys: false, Space.DefaultReplicas),
                    failure =>
                    {
                        answers.Add(failure);
                        deleter.Process.TryOperate(services => services.Spaces.DeleteAsync(prefix), answers.Add);
                    }));
            }

            cluster.WaitUntil("six spaces are created and deleted", () => answers.Count == 12);
            Assert.All(answers, Assert.Null);
        });

    // No log entry names the command version here, so the rules must take it from the first configuration.
    [Fact]
    public void Deleting_a_space_in_a_new_cluster_preserves_the_revision_order() => Story.Run(cluster =>
    {
        var node = cluster.Nodes[0];
        node.CreateSpace("s/");
        node.Set("s/1", "x");
        var last = node.Call("a delete", services => services.Keys.DeleteAsync(Bytes("s/1"))).Revision;

        node.Operate("deleting the space", services => services.Spaces.DeleteAsync(Bytes("s/")));

        Assert.InRange(node.Set("s/1", "y"), last + 1, long.MaxValue);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_write_that_has_waited_for_a_hung_member_never_replaces_a_later_one(bool isLeader) => Story.Run(new(Nodes: 4), cluster =>
    {
        cluster.Nodes[0].CreateSpace("s/");
        var (replicas, leader) = (cluster.ReplicasOf("s/"), cluster.LeaderOfSpace("s/"));
        var (guest, hung) = (cluster.AllBut(replicas).Single(), replicas.First(node => node == leader == isLeader));
        guest.Set("s/1", "first");

        hung.Pause();
        guest.TrySet("s/1", "old");
        guest.SetWhenServed("s/1", "new");
        hung.Resume();

        // This write passes the member's gateway after everything that has waited for the member.
        hung.SetWhenServed("s/other", "1");
        Assert.Equal("new", guest.GetWhenServed("s/1"));
    });

    // The stuck gateway keeps the view in which its node leads. Its node is also the nearest, and so answers first.
    [Fact]
    public void A_stuck_node_attracts_no_forwarded_writes() => Story.Run(new(Nodes: 4), cluster =>
    {
        cluster.Nodes[0].CreateSpace("s/");
        var (replicas, stuck) = (cluster.ReplicasOf("s/"), cluster.LeaderOfSpace("s/"));
        var (guest, healthy) = (cluster.AllBut(replicas).Single(), replicas.First(node => node != stuck));
        cluster.Simulated.Network.Distance = (from, to) =>
            to == guest.Machine && from != stuck.Machine ? TimeSpan.FromMilliseconds(20) : TimeSpan.Zero;

        // The guest misses the new term.
        guest.Pause();
        cluster.Simulated.World.IsBlocked =
            (host, actor) => host == stuck.Process.Host && actor.EndsWith("/gateway", StringComparison.Ordinal);
        healthy.SetWhenServed("s/1", "x");
        cluster.Wait(TimeSpan.FromSeconds(10));
        healthy.SetWhenServed("s/1", "x");
        Assert.False(stuck.IsReady);

        guest.Resume();
        guest.Set("s/1", "y");
    });

    [Fact]
    public void A_part_without_a_majority_fails_only_the_watches_and_lists_of_its_keys() => Story.Run(new(Nodes: 5), cluster =>
    {
        cluster.Nodes[0].Spread("user/", parts: 1);
        cluster.Nodes[0].CreateSpace("app/cache/", replicas: 5);
        cluster.CrashAndDetect(cluster.ReplicasOf("part:0")[..2]);
        var witness = cluster.Running[0];
        string[] keys = ["app/1", "app/cache/1"];
        Array.ForEach(keys, key => witness.SetWhenServed(key, "before"));

        using var others = witness.Call("a watch", services => services.Keys.WatchAsync(Bytes("app/")));
        Array.ForEach(keys, key => witness.Set(key, "after"));
        var changes = 0;
        cluster.WaitUntil("the watch of other keys goes on", () =>
            (changes += others.Changes.TryRead(out var next) ? next.Changes.Count : 0) == 2);

        using var all = witness.Call("a watch", services => services.Keys.WatchAsync(Bytes("")));
        var list = witness.Call("a list", services => services.Keys.ListAsync(new KeyRange()));
        Assert.All([all.Error, list.Error], refusal =>
        {
            Assert.Equal(503, ErrorMap.Of(refusal!.Error).Status);
            Assert.Contains("part:0", refusal.Message, StringComparison.Ordinal);
        });
    });

    // Every story fails if a timer starts on the real clock.
    [Fact]
    public void A_backup_reads_local_and_remote_replicas_on_the_simulated_clock() => Story.Run(new(Nodes: 4), cluster =>
    {
        cluster.Nodes[0].CreateSpace("s/");
        cluster.Nodes[0].Set("s/1", "in the space");
        var replicas = cluster.ReplicasOf("s/");

        Assert.All([replicas[0], cluster.AllBut(replicas).Single()], node =>
            Assert.True(node.BackUp().AsSpan().IndexOf("in the space"u8) > 0));
    });
}
