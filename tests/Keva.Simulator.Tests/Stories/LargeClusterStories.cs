using Keva.Node.Gateway;
using Keva.Simulator.Tests.Scripting;
using Keva.Tests;

namespace Keva.Simulator.Tests.Stories;

[Trait(Tier.Name, Tier.All)]
public sealed class LargeClusterStories
{
    private const int Size = 25;
    private const int Founders = 3;
    private const int Successors = 2;
    private const int Voters = 5;

    private static readonly string[] Keys = [.. Enumerable.Range(0, 2 * Size).Select(number => $"user/{number}")];

    [Fact]
    public void Twenty_five_nodes_keep_their_spread_keys_while_two_leaders_are_lost_and_replaced() => Story.Run(
        new(Founders, Joiners: Size - Founders + Successors),
        cluster =>
        {
            foreach (var node in cluster.Joiners[..^Successors])
            {
                node.Join(cluster.Nodes[0]);
                node.WaitUntilReady();
            }

            WaitForAllMembers(cluster);
            WriteAll(cluster, "not spread");
            cluster.Leader.Spread("user/");
            cluster.Leader.WaitForWholeSpaces();
            Assert.All(cluster.Running, node => Assert.NotEmpty(node.Process.Spaces.Replicas));
            AssertAllAre(cluster, "not spread");

            Replace(cluster, cluster.LeaderOfSpace("part:0"), cluster.Joiners[^2]);
            var clients = cluster.StartClients(hasResidentReaders: false);
            Replace(cluster, cluster.Leader, cluster.Joiners[^1]);

            clients.AssertConsistent(hasAllRevisions: false);
        });

    private static void Replace(ScriptedCluster cluster, ScriptedNode lost, ScriptedNode successor)
    {
        cluster.CrashAndDetect(lost);
        WriteAll(cluster, $"without {lost}");

        cluster.Follower.Down(lost);
        successor.Join(cluster.Follower);

        WaitForAllMembers(cluster);
        cluster.Leader.WaitForWholeSpaces();
        AssertAllAre(cluster, $"without {lost}");
    }

    private static void WaitForAllMembers(ScriptedCluster cluster)
    {
        Assert.Equal(Size, cluster.Running.Length);
        foreach (var node in cluster.Running)
        {
            cluster.WaitUntil($"{node} lists {Size} members, of which {Voters} vote", () =>
                node.IsReady && node.View.Members is { Count: Size } members
                && members.Count(member => member.Role != MemberRole.Learner) == Voters);
        }
    }

    private static void WriteAll(ScriptedCluster cluster, string value)
    {
        var nodes = cluster.Running;
        foreach (var (number, key) in Keys.Index())
        {
            nodes[number % nodes.Length].SetWhenServed(key, value);
        }
    }

    private static void AssertAllAre(ScriptedCluster cluster, string value) =>
        Assert.All(Keys.Index(), key => Assert.Equal(value, cluster.Running[(key.Index + 1) % Size].GetWhenServed(key.Item)));
}
