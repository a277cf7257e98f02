using Keva.Serf;

namespace Keva.Tests.Serf.Interop;

/// <summary>Keva's Serf node in one cluster with real agents. Slow tests have their own classes, so that they run in parallel.</summary>
[Trait(Tier.Name, Tier.All)]
public sealed class RealAgentTests
{
    private static readonly byte[] Key = [.. Enumerable.Range(0, 32).Select(i => (byte)i)];
    private static readonly byte[] NewKey = [.. Enumerable.Range(1, 32).Select(i => (byte)i)];

    [FactWithSerfAgent]
    public async Task Agents_and_nodes_join_one_cluster_and_exchange_tags()
    {
        await using var agent = await SerfAgent.StartAsync("agent", "-tag", "role=web");
        await using var other = await SerfAgent.StartAsync("other", "-tag", "role=db");
        await using var node = new SocketNode(
            "node", options => options with { Tags = new Dictionary<string, string> { ["role"] = "keva", ["http"] = "x" } });

        await agent.RunAsync("join", node.Address.ToString());
        node.Do((serf, now) => serf.Join(now, [other.Address]));
        await agent.UntilSeesAsync("node", "alive", InteropWait.Soon);
        await agent.UntilSeesAsync("other", "alive", InteropWait.Soon);
        await other.UntilSeesAsync("node", "alive", InteropWait.Soon);

        Assert.Equal(new Dictionary<string, string> { ["role"] = "keva", ["http"] = "x" }, (await agent.MemberAsync("node"))!.Value.Tags);
        Assert.Equal("web", node.Serf.Members.Single(member => member.Name == "agent").Tags["role"]);
        Assert.Equal("db", node.Serf.Members.Single(member => member.Name == "other").Tags["role"]);
        Assert.Equal(1, Assert.Single(node.ReportsOf<JoinFinished>()).Contacted);

        node.Do((serf, now) => serf.SetTags(now, new Dictionary<string, string> { ["role"] = "new" }));
        await InteropWait.UntilAsync(
            async () => (await other.MemberAsync("node"))!.Value.Tags["role"] == "new", "new tags", InteropWait.Soon);
        await agent.RunAsync("tags", "-set", "role=changed");
        await InteropWait.UntilAsync(
            () => node.Serf.Members.Single(member => member.Name == "agent").Tags["role"] == "changed", "new tags", InteropWait.Soon);
        agent.AssertNoProtocolErrors();
        other.AssertNoProtocolErrors();
        Assert.Equal(0, node.Serf.RefusedMessages);
    }

    [FactWithSerfAgent]
    public async Task Nodes_and_agents_gossip_with_encryption_and_rotate_keys_together()
    {
        await using var agent = await SerfAgent.StartAsync("agent", $"-encrypt={Convert.ToBase64String(Key)}");
        await using var node = new SocketNode("node", options => options with { Keyring = Keyring.Of(Key) });
        await using var plain = new SocketNode("plain");
        node.Do((serf, now) => serf.Join(now, [agent.Address]));
        plain.Do((serf, now) => serf.Join(now, [agent.Address]));
        await agent.UntilSeesAsync("node", "alive", InteropWait.Soon);
        await InteropWait.UntilAsync(() => plain.ReportsOf<JoinFinished>().Count == 1, "the refusal", InteropWait.Soon);
        Assert.Equal(0, plain.ReportsOf<JoinFinished>()[0].Contacted);
        Assert.Null(await agent.MemberAsync("plain"));

        await agent.RunAsync("keys", $"-install={Convert.ToBase64String(NewKey)}");
        await agent.RunAsync("keys", $"-use={Convert.ToBase64String(NewKey)}");
        await agent.RunAsync("keys", $"-remove={Convert.ToBase64String(Key)}");
        Assert.Equal(NewKey, Assert.Single(node.Serf.Keyring.Keys));
        Assert.Contains("[2/2]", await agent.RunAsync("keys", "-list"), StringComparison.Ordinal);

        node.Do((serf, now) => serf.InstallKey(now, Key));
        await InteropWait.UntilAsync(() => node.ReportsOf<KeyOperationFinished>().Count == 1, "our key operation", InteropWait.Soon);
        Assert.True(node.ReportsOf<KeyOperationFinished>()[0].Result.Succeeded);
        await agent.RunAsync("event", "secret", "x");
        await InteropWait.UntilAsync(
            () => node.ReportsOf<UserEventReceived>().Exists(e => e.Name == "secret"), "the event", InteropWait.Soon);
        node.Do((serf, now) => serf.Leave(now));
        await agent.UntilSeesAsync("node", "left", InteropWait.Soon);
        Assert.Equal(0, node.Serf.RefusedMessages);
    }
}
