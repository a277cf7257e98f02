using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Gossip;

/// <summary>Compares <c>keva members</c> and the other gossip commands with the output of <c>serf</c> for the same cluster.</summary>
public sealed class ComparisonWithSerfTests(ITestOutputHelper output)
{
    [FactIfProgram("serf")]
    public async Task Gossip_commands_print_the_same_output_as_serf()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 2, settings: ElectionTimeouts.Quick);
        var node = cluster.Nodes[0];
        await using var agent = new SerfAgentProcess("agent-with-long-name", node.PeerPort, "-tag", "role=web", "-tag", "zone=eu");
        await using var failing = new SerfAgentProcess("b", node.PeerPort);
        await node.WaitUntilSeesAsync("agent-with-long-name alive", "b alive", "host1 alive", "host2 alive");

        foreach (var arguments in new string[][] { [], ["-detailed"], ["-status", "alive", "-name", "host.*"], ["-tag", "role=w.b"] })
        {
            await SameAsync(arguments);
        }

        await failing.KillAsync();
        await node.WaitUntilSeesAsync("agent-with-long-name alive", "b failed", "host1 alive", "host2 alive");
        await SameAsync([]);
        Assert.Equal((await agent.RunAsync("reachability")).Output, (await node.OperateAsync("reachability")).Output);
        Assert.Equal(
            Lines((await agent.RunAsync("query", "-timeout=1s", "q")).Output),
            Lines((await node.OperateAsync("query", "-timeout=1s", "q")).Output));
        Assert.Equal((await agent.RunAsync("event", "e", "p")).Output, (await node.OperateAsync("event", "e", "p")).Output);

        Task SameAsync(string[] arguments) => Eventually.BecomesTrueAsync(
            async () => Lines((await agent.RunAsync("members", arguments)).Output)
                .SequenceEqual(Lines((await node.OperateAsync(["members", .. arguments])).Output)),
            $"serf and keva say the same to members {string.Join(' ', arguments)}",
            pause: Eventually.ProgramPollInterval);

        // Serf prints members and tags in random order, and does not pad its last line. Column padding leaves extra spaces before the next
        // column. Each extra space counts as a separate cell here, not as part of a tag.
        static IEnumerable<string> Lines(string text) => text.TrimEnd('\n').Split('\n')
            .Select(line =>
                string.Join(' ', line.TrimEnd().Split(' ').Select(cell => string.Join(',', cell.Split(',').Order(StringComparer.Ordinal)))))
            .Order(StringComparer.Ordinal);
    }
}
