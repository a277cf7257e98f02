using System.Text;
using Keva.Api;
using Keva.Node.Gateway;
using Keva.Node.Placement.Repairs;
using Keva.Node.Service;
using Keva.Simulator.Faults;
using Keva.Simulator.Losses;
using Keva.Simulator.Plans;
using Keva.Simulator.World;

namespace Keva.Tests.Simulator;

/// <summary>All nodes crash before group 0's checkpoint knows the newest groups, and one node restarts alone.</summary>
[Trait(Tier.Name, Tier.All)]
public sealed class DormantReplicaTests
{
    private static readonly byte[] Key = "a/1"u8.ToArray();

    private readonly SimulatedCluster cluster = new(RollbackPlan.SeedsFrom(1).First(seed => RollbackPlan.Of(seed).HasRareCheckpoints));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_node_without_a_leader_reports_the_same_replicas_as_its_directory_and_serves_them_later(bool isSpread)
    {
        var terminal = new OperatorTerminal(cluster);
        var faults = new SingleNodeFaults(cluster, terminal, cluster.Random.Fork());
        faults.StartAll();
        terminal.Await("all nodes are ready", faults.AreAllReady);
        cluster.World.AdvanceBy(TimeSpan.FromSeconds(10));
        Assert.True(terminal.Change(faults.AnyNode, "found groups", async services => isSpread
            ? (await services.Layouts.SpreadAsync(new SpreadRequest { Prefix = "a/", Parts = 2 })).Failure
            : await services.Spaces.CreateAsync("a/"u8.ToArray(), force: true, movesKeys: false, replicas: 3)));
        terminal.Await("the move ends", () => !isSpread || cluster.Rules.Spaces.IsMoveOver);
        Assert.Null(Call(faults.AnyNode, services => services.Keys.SetAsync(Key, "kept"u8.ToArray())).Error);
        cluster.World.AdvanceBy(TimeSpan.FromMilliseconds(500));
        var survivor = cluster.Running.First(one => one.Spaces.Find(one.Spaces.Table.OwnerOf(Key)!)!.Replica is not null).Machine;
        cluster.World.Execute(() => cluster.Machines.ToList().ForEach(cluster.Crash));
        var stopped = terminal.Run("reading a directory", () => SurvivingNode.ReadAsync(new SimulatedDirectory(cluster, survivor)));
        Assert.Contains(stopped.Replicas.Groups.Skip(1), group => group.Replica?.Keys == 1);

        cluster.World.Execute(() => cluster.Start(survivor));
        terminal.Await("the node knows its cluster", () => survivor.Process!.Views.Current.ClusterId is not null);

        // The second request finds the logs already replayed.
        for (var request = 0; request < 2; request++)
        {
            var (running, _) = terminal.Ask(survivor.Process!, "the replicas", services => services.Replicas.DescribeAsync());
            Assert.Empty(survivor.Process!.Spaces.Table.All);
            Assert.Equal(Summarize(stopped.Replicas), Summarize(running!));
        }

        cluster.World.Execute(() => cluster.Machines.ToList().ForEach(cluster.Start));
        terminal.Await("all nodes are ready", faults.AreAllReady);
        cluster.World.AdvanceBy(TimeSpan.FromSeconds(10));
        var read = Call(survivor.Process!, services => services.Keys.GetAsync(Key, ReadConsistency.Stale));
        Assert.Equal("kept", Encoding.UTF8.GetString(read.Value.Span));
    }

    private static (string Name, uint Group, LogEntryModel? Last, long? Keys)[] Summarize(ReplicasModel node) =>
        [.. node.Groups.Skip(1).Select(group => (group.Name, group.Group, group.Replica?.Last, group.Replica?.Keys))];

    private T Call<T>(SimulatedProcess node, Func<Services, Task<T>> call)
    {
        var answers = new List<T>();
        cluster.World.Execute(() => node.TryUse(call, answers.Add));
        Assert.True(cluster.World.RunUntil(() => answers.Count > 0, TimeSpan.FromMinutes(1)));
        return answers[0];
    }
}
