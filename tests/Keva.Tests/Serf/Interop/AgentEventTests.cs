using System.Text;
using Keva.Serf;

namespace Keva.Tests.Serf.Interop;

/// <summary>Events and queries between Keva's Serf node and real agents.</summary>
[Trait(Tier.Name, Tier.All)]
public sealed class AgentEventTests
{
    [FactWithSerfAgent]
    public async Task Events_and_queries_go_both_ways()
    {
        await using var agent = await SerfAgent.StartAsync("agent", "-event-handler=query:load=echo busy");
        await using var node =
            new SocketNode("node") { Answer = query => Encoding.UTF8.GetBytes($"{query.Name}={Encoding.UTF8.GetString(query.Payload)}") };
        await agent.RunAsync("join", node.Address.ToString());
        await node.UntilSeesAsync("agent", MemberStatus.Alive, InteropWait.Soon);

        await agent.RunAsync("event", "deploy", "v1");
        await InteropWait.UntilAsync(
            () => node.ReportsOf<UserEventReceived>().Exists(e => e.Name == "deploy" && e.Payload.AsSpan().SequenceEqual("v1"u8)),
            "the event",
            InteropWait.Soon);
        node.Do((serf, now) => serf.SendEvent(now, "from-node", "v2"u8.ToArray()));
        await InteropWait.UntilAsync(() => agent.LogText().Contains("from-node", StringComparison.Ordinal), "our event", InteropWait.Soon);

        var answers = await agent.RunAsync("query", "-timeout=3s", "uptime", "now");
        Assert.Contains("Response from 'node': uptime=now", answers, StringComparison.Ordinal);
        Assert.Contains("Ack from 'node'", answers, StringComparison.Ordinal);
        var filtered = await agent.RunAsync("query", "-timeout=2s", "-node=agent", "uptime");
        Assert.DoesNotContain("'node'", filtered, StringComparison.Ordinal);

        var id = node.Do((serf, now) => serf.Query(now, "load", [], new QueryParameters { WantsAcknowledgements = true }));
        await InteropWait.UntilAsync(
            () => node.ReportsOf<QueryFinished>().Exists(finished => finished.Query == id), "the end of our query", InteropWait.Soon);
        Assert.Contains(
            node.ReportsOf<QueryAnswered>(), answer => answer.From == "agent" && answer.Payload.AsSpan().SequenceEqual("busy\n"u8));
        Assert.Contains(node.ReportsOf<QueryAcknowledged>(), acknowledged => acknowledged.From == "agent");

        Assert.Contains("Successfully contacted all live nodes", await agent.RunAsync("reachability"), StringComparison.Ordinal);
        await InteropWait.UntilAsync(async () => (await agent.TryRunAsync("rtt", "node")).ExitCode == 0, "coordinates", InteropWait.Soon);
        agent.AssertNoProtocolErrors();
    }
}
