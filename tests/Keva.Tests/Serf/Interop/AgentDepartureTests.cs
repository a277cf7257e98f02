using Keva.Serf;

namespace Keva.Tests.Serf.Interop;

/// <summary>What nodes see of real agents that leave or die.</summary>
[Trait(Tier.Name, Tier.All)]
public sealed class AgentDepartureTests(ITestOutputHelper output)
{
    [FactWithSerfAgent]
    public async Task Nodes_see_a_departed_agent_as_left_and_a_killed_agent_as_failed()
    {
        await using var node = new SocketNode("node");
        await using var third = new SocketNode("third");
        await using var leaver = await SerfAgent.StartAsync("leaver");
        await using var victim = await SerfAgent.StartAsync("victim");
        node.Do((serf, now) => serf.Join(now, [leaver.Address, victim.Address, third.Address]));
        foreach (var name in (string[])["leaver", "victim", "third"])
        {
            await node.UntilSeesAsync(name, MemberStatus.Alive, InteropWait.Soon);
        }

        await leaver.RunAsync("leave");
        await node.UntilSeesAsync("leaver", MemberStatus.Left, InteropWait.Soon);
        await third.UntilSeesAsync("leaver", MemberStatus.Left, InteropWait.Soon);
        victim.Kill();
        var failed = await node.UntilSeesAsync("victim", MemberStatus.Failed, InteropWait.Detection);
        await third.UntilSeesAsync("victim", MemberStatus.Failed, InteropWait.Detection);

        output.WriteLine($"failed after {failed}");
        Assert.DoesNotContain(
            node.ReportsOf<MemberChanged>(), change => change.Kind == MemberEventKind.Failed && change.Member.Name == "leaver");
    }
}
