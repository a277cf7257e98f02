using Keva.Api;
using Keva.Node.Gateway;
using Keva.Node.Recovery.Repairs;
using Keva.Simulator.Losses;
using Keva.Simulator.Tests.Scripting;

namespace Keva.Simulator.Tests.Stories;

/// <summary>All nodes crash before group 0's checkpoint knows the newest groups, and one node restarts alone.</summary>
public sealed class DormantReplicaStories
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_node_without_a_leader_reports_the_same_replicas_as_its_directory_and_serves_them_later(bool isSpread) => Story.Run(
        new() { Settings = ["journal.checkpoint-interval=5m"] },
        cluster =>
        {
            var survivor = cluster.Nodes[0];
            cluster.Wait(TimeSpan.FromSeconds(10));
            if (isSpread)
            {
                survivor.Spread("a/", parts: 2);
            }
            else
            {
                survivor.CreateSpace("a/");
            }

            survivor.Set("a/1", "kept");
            cluster.Wait(TimeSpan.FromMilliseconds(500));
            cluster.Crash(cluster.Nodes);
            var stopped = cluster.Terminal.Run(
                "reading a directory", () => SurvivingNode.ReadAsync(new SimulatedDirectory(cluster.Simulated, survivor.Machine)));
            Assert.Contains(stopped.Replicas.Groups.Skip(1), group => group.Replica?.Keys == 1);

            survivor.Start();
            cluster.WaitUntil("the node knows its cluster", () => survivor.View.ClusterId is not null);

            // The second request finds the logs already replayed.
            for (var request = 0; request < 2; request++)
            {
                var (running, _) = survivor.Call("the replicas", services => services.Operations.Replicas.DescribeAsync());
                Assert.Empty(survivor.Process.Spaces.Table.All);
                Assert.Equal(Summarize(stopped.Replicas), Summarize(running!));
            }

            cluster.Start(cluster.Nodes);
            cluster.WaitUntilReady();
            cluster.Wait(TimeSpan.FromSeconds(10));
            Assert.Equal("kept", survivor.Get("a/1", ReadConsistency.Stale));
        });

    private static (string Name, uint Group, LogEntryModel? Last, long? Keys)[] Summarize(ReplicasModel node) =>
        [.. node.Groups.Skip(1).Select(group => (group.Name, group.Group, group.Replica?.Last, group.Replica?.Keys))];
}
