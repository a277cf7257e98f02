using System.Text;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Simulator.Applications.Features;
using Keva.Simulator.Tests.Scripting;
using Keva.Simulator.World;
using Keva.Store.Commands;
using static Keva.Simulator.Tests.Scripting.ScriptedNode;

namespace Keva.Simulator.Tests.Stories;

public sealed class ListStories
{
    private const string Prefix = "accounts/";

    private static readonly string Filler = new('x', 10_000);
    private static readonly string[] Keys = [.. Enumerable.Range(10, 40).Select(number => $"{Prefix}{number}")];

    [Fact]
    public void Another_node_continues_a_list_after_the_leader_has_crashed() => Story.Run(cluster =>
    {
        var leader = cluster.Leader;
        var list = BeginList(leader);

        // The other nodes hear of the list.
        cluster.Wait(TimeSpan.FromMilliseconds(100));
        leader.Crash();
        ChangeAll(cluster.Leader);
        ShortenMemory(cluster.Simulated);
        cluster.Leader.Set("filler", Filler);

        list.AssertFinishesAt(cluster.Running);
    });

    [Fact]
    public void A_list_keeps_its_moment_on_spread_keys_through_a_crash() => Story.Run(cluster =>
    {
        var leader = cluster.Leader;
        leader.Spread(Prefix, parts: 3);
        leader.WaitForEndOfMove();
        var list = BeginList(leader);

        ChangeAll(leader);
        cluster.CrashAndDetect(leader);
        cluster.Wait(TimeSpan.FromSeconds(10));

        Assert.All(cluster.Running, node => Assert.NotEqual(0, node.Process.Memory.KeptMomentBytes));
        list.AssertFinishesAt(cluster.Running);
    });

    [Fact]
    public void A_node_that_has_restarted_takes_the_pages_from_another_replica() => Story.Run(cluster =>
    {
        var follower = cluster.Follower;
        var list = BeginList(follower);
        ChangeAll(cluster.Leader);
        follower.Stop();
        follower.Start();
        follower.WaitUntilReady();
        ShortenMemory(cluster.Simulated);
        cluster.Leader.Set("filler", Filler);

        list.AssertFinishesAt(follower);
        Assert.Equal(0, follower.Process.Memory.KeptMomentBytes);
    });

    [Fact]
    public void A_list_keeps_its_moment_while_its_keys_move_to_new_groups() => Story.Run(cluster =>
    {
        var leader = cluster.Leader;
        leader.Spread("other/", parts: 2);
        leader.WaitForEndOfMove();
        var list = BeginList(leader);

        Change(leader, Keys.Where((_, index) => index % 3 == 0));
        leader.Spread(Prefix, parts: 4);
        leader.WaitForEndOfMove();
        Change(leader, Keys.Where((_, index) => index % 3 == 1));

        list.AssertFinishesAt(cluster.Running);
    });

    [Fact]
    public void An_abandoned_list_expires() => Story.Run(cluster =>
    {
        var list = BeginList(cluster.Leader);
        ChangeAll(cluster.Leader);
        cluster.Wait(TimeSpan.FromSeconds(1));
        Assert.All(cluster.Running, node => Assert.NotEqual(0, node.Process.Memory.KeptMomentBytes));

        cluster.Wait(TimeSpan.FromMinutes(6));

        Assert.All(cluster.Running, node => Assert.Equal(0, node.Process.Memory.KeptMomentBytes));
    });

    [Fact]
    public void A_consumer_may_need_longer_for_a_page_than_a_moment_lasts() => ApplicationStory.Run(static world =>
    {
        // These keys come in pages of one to three.
        const string Folder = $"{Ledger.Root}/";
        var app = world.Start();
        ShortenMemory(world.Cluster);
        Array.ForEach(Keys[..5], key => app.Call(() => app.Client.SetAsync(Folder + key, "old")));
        var entries = app.Client.ListAsync(Folder).GetAsyncEnumerator();
        var values = new List<string>();
        while (app.Call(() => entries.MoveNextAsync().AsTask()))
        {
            values.Add(entries.Current.Text);
            app.Call(() => app.Client.DeletePrefixAsync(Folder));
            app.Call(() => app.Client.SetAsync("filler", Filler));
            world.Wait(170);
        }

        Assert.Equal(Enumerable.Repeat("old", 5), values);
    });

    private static PagedList BeginList(ScriptedNode node)
    {
        Array.ForEach(Keys, key => node.SetWhenServed(key, "old"));
        var list = new PagedList();
        list.ReadPage(node);
        return list;
    }

    /// <summary>From now on, a write of <see cref="Filler"/> pushes all changes out of the replicas' recent changes.</summary>
    private static void ShortenMemory(SimulatedCluster cluster)
    {
        foreach (var process in cluster.Running)
        {
            process.Memory.Budgets = process.Memory.Budgets with { KeptMomentBytes = 4 * Filler.Length };
        }
    }

    private static void ChangeAll(ScriptedNode node) => Change(node, Keys);

    /// <summary>Overwrites half of the keys, and renames the others.</summary>
    private static void Change(ScriptedNode node, IEnumerable<string> keys)
    {
        foreach (var (index, key) in keys.Index())
        {
            node.SetWhenServed(index % 2 == 0 ? key : key + "-renamed", "new");
            if (index % 2 == 1)
            {
                var deletion = Transaction.Of(TransactionStep.Delete(Bytes(key)));
                Assert.Null(node.Call($"{key} is deleted", services => services.Keys.TransactAsync(deletion)).Error);
            }
        }
    }

    private sealed class PagedList
    {
        private readonly List<string> entries = [];
        private KeyRange? range = new() { Prefix = Bytes(Prefix), Limit = 4, WithValues = true, KeepsMoment = true };

        public void ReadPage(ScriptedNode node)
        {
            var page = node.Call("a page is listed", services => services.Keys.ListAsync(range!));
            Assert.Null(page.Error);
            Assert.True(page.IsKept);
            entries.AddRange(page.Keys.Select(key => $"{Encoding.UTF8.GetString(key.Key.Span)}={Encoding.UTF8.GetString(key.Value.Span)}"));
            range = page.Next is { } next ? range! with { After = next, Revision = page.StoreRevision } : null;
        }

        /// <summary>Asks the nodes in turn, as a load balancer would.</summary>
        public void AssertFinishesAt(params ScriptedNode[] nodes)
        {
            for (var turn = 0; range is not null; turn++)
            {
                ReadPage(nodes[turn % nodes.Length]);
            }

            Assert.Equal(Keys.Select(key => key + "=old"), entries);
        }
    }
}
