using System.Text;
using Keva.Api;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Services;
using Keva.Simulator.Faults;
using Keva.Simulator.Losses;
using Keva.Simulator.Plans;
using Keva.Simulator.World;

namespace Keva.Tests.Simulator;

/// <summary>
/// All links take equally long, and everything else takes next to no simulated time. So the duration of a list counts its round trips.
/// Asking a group takes two: one to the leader, and one from there to a majority.
/// </summary>
[Trait(Tier.Name, Tier.All)]
public sealed class ListRoundTripTests(ITestOutputHelper output)
{
    private static readonly TimeSpan RoundTrip = TimeSpan.FromMilliseconds(100);

    // Three spread prefixes, with keys of group 0 between them.
    private static readonly string[] Spread = ["a/", "c/", "e/"];
    private static readonly string[] Keys = [.. "abcde".SelectMany(prefix => "123456".Select(name => $"{prefix}/{name}"))];

    private SimulatedCluster cluster = null!;

    [Theory]
    [InlineData(3, 2, 0)]
    [InlineData(6, 4, 1)]
    public void A_list_of_spread_keys_asks_its_groups_at_once(int nodes, int afterWrite, int atRevision)
    {
        Start(nodes);
        foreach (var node in cluster.Running)
        {
            List(node, new KeyRange());
            Set(node, "c/1", bytes: 1);
            var changed = List(node, new KeyRange());
            var quiet = List(node, new KeyRange { WithCount = true });
            var later = List(node, new KeyRange { After = "e/1"u8.ToArray(), Revision = quiet.Page.StoreRevision });

            output.WriteLine($"{node}: {changed.RoundTrips} after a write, {quiet.RoundTrips} quiet, {later.RoundTrips} at a revision");
            Assert.Equal(Keys, NamesOf(changed.Page));
            Assert.Equal(Keys.Length, quiet.Page.Count);
            Assert.Equal(Keys[^5..], NamesOf(later.Page));
            Assert.InRange(changed.RoundTrips, 1, afterWrite);
            Assert.InRange(quiet.RoundTrips, 1, 2);
            Assert.InRange(later.RoundTrips, 0, atRevision);
        }
    }

    [Fact]
    public void A_large_page_of_a_later_range_is_fetched_only_when_the_list_needs_it()
    {
        Start(nodes: 6);
        var node = cluster.Running.First(one => !one.Spaces.HasReplica(one.Spaces.Table.OwnerOf("e/1"u8)));
        Set(node, "e/1", bytes: 70_000);
        List(node, new KeyRange());

        var (page, roundTrips) = List(node, new KeyRange { WithValues = true });

        Assert.Equal(Keys, NamesOf(page));
        Assert.Equal(70_000, page.Keys.Max(key => key.Value.Length));
        Assert.Equal(3, roundTrips);
    }

    private static string[] NamesOf(ListOutcome page) => [.. page.Keys.Select(key => Encoding.UTF8.GetString(key.Key.Span))];

    private void Start(int nodes)
    {
        cluster = OrderPlan.SeedsFrom(1).Select(seed => new SimulatedCluster(seed))
            .First(one => one.Plan.Nodes == nodes && !one.Plan.HasErraticCounters);
        var terminal = new OperatorTerminal(cluster);
        var faults = new SingleNodeFaults(cluster, terminal, cluster.Random.Fork());
        faults.StartAll();
        terminal.Await("all nodes are ready", faults.AreAllReady);
        foreach (var prefix in Spread)
        {
            cluster.World.AdvanceBy(TimeSpan.FromSeconds(2));
            var request = new SpreadRequest { Prefix = prefix, Parts = 4 };
            Assert.Null(terminal.Ask(faults.AnyNode, "spread", services => services.Layouts.SpreadAsync(request)).Failure);
            terminal.Await("the move ends", () => cluster.Rules.Spaces.IsMoveOver);
        }

        Array.ForEach(Keys, key => Set(faults.AnyNode, key, bytes: 1));
        cluster.World.AdvanceBy(TimeSpan.FromSeconds(10));
        cluster.Network.Distance = static (_, _) => RoundTrip / 2;
    }

    private void Set(SimulatedProcess node, string key, int bytes) =>
        Assert.Null(Call(node, services => services.Keys.SetAsync(Encoding.UTF8.GetBytes(key), new byte[bytes])).Error);

    private (ListOutcome Page, int RoundTrips) List(SimulatedProcess node, KeyRange range)
    {
        var began = cluster.World.Now;
        var page = Call(node, services => services.Keys.ListAsync(range));
        Assert.Null(page.Error);
        return (page, (int)Math.Round((cluster.World.Now - began) / RoundTrip));
    }

    private T Call<T>(SimulatedProcess node, Func<NodeServices, Task<T>> call)
    {
        var answers = new List<T>();
        cluster.World.Execute(() => node.TryUse(call, answers.Add));
        Assert.True(cluster.World.RunUntil(() => answers.Count > 0, TimeSpan.FromMinutes(1)));
        return answers[0];
    }
}
