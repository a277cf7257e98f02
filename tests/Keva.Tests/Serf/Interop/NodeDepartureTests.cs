using Keva.Serf;

namespace Keva.Tests.Serf.Interop;

/// <summary>What real agents see of nodes that leave or die.</summary>
[Trait(Tier.Name, Tier.All)]
public sealed class NodeDepartureTests(ITestOutputHelper output)
{
    [FactWithSerfAgent]
    public async Task Agents_see_a_departed_node_as_left_and_a_killed_node_as_failed()
    {
        await using var agent = await SerfAgent.StartAsync("agent");
        await using var other = await SerfAgent.StartAsync("other");
        await using var leaver = new SocketNode("leaver");
        var victim = new SocketNode("victim");
        await agent.RunAsync("join", leaver.Address.ToString(), victim.Address.ToString(), other.Address.ToString());
        await other.UntilSeesAsync("leaver", "alive", InteropWait.Soon);
        await other.UntilSeesAsync("victim", "alive", InteropWait.Soon);

        leaver.Do((serf, now) => serf.Leave(now));
        var left = await other.UntilSeesAsync("leaver", "left", InteropWait.Soon);
        await agent.UntilSeesAsync("leaver", "left", InteropWait.Soon);
        await InteropWait.UntilAsync(() => leaver.ReportsOf<LeaveFinished>().Count == 1, "leaving ends", InteropWait.Soon);
        await victim.DisposeAsync();
        var failed = await agent.UntilSeesAsync("victim", "failed", InteropWait.Detection);
        await agent.RunAsync("force-leave", "victim");
        await other.UntilSeesAsync("victim", "left", InteropWait.Soon);

        output.WriteLine($"left after {left}, failed after {failed}");
        agent.AssertNoProtocolErrors();
        other.AssertNoProtocolErrors();
    }
}
