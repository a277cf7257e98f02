using Keva.Serf;
using Xunit.Abstractions;

namespace Keva.Tests.Serf.Interop;

/// <summary>What real agents see of nodes that leave or die.</summary>
[Trait(Tier.Name, Tier.All)]
public sealed class NodeEndSeenByAgentsTests(ITestOutputHelper output)
{
    [FactWithSerfAgent]
    public async Task Agents_see_a_departed_node_as_left_and_a_killed_node_as_failed()
    {
        await using var agent = await SerfAgent.StartAsync("agent");
        await using var other = await SerfAgent.StartAsync("other");
        await using var leaver = new SocketNode("leaver");
        var victim = new SocketNode("victim");
        await agent.RunAsync("join", leaver.Address.ToString(), victim.Address.ToString(), other.Address.ToString());
        await other.UntilSeesAsync("leaver", "alive", MaxWait.Soon);
        await other.UntilSeesAsync("victim", "alive", MaxWait.Soon);

        leaver.Do((serf, now) => serf.Leave(now));
        var left = await other.UntilSeesAsync("leaver", "left", MaxWait.Soon);
        await agent.UntilSeesAsync("leaver", "left", MaxWait.Soon);
        await MaxWait.UntilAsync(() => leaver.ReportsOf<LeaveFinished>().Count == 1, "leaving ends", MaxWait.Soon);
        await victim.DisposeAsync();
        var failed = await agent.UntilSeesAsync("victim", "failed", MaxWait.Detection);
        await agent.RunAsync("force-leave", "victim");
        await other.UntilSeesAsync("victim", "left", MaxWait.Soon);

        output.WriteLine($"left after {left}, failed after {failed}");
        agent.AssertNoProtocolErrors();
        other.AssertNoProtocolErrors();
    }
}
