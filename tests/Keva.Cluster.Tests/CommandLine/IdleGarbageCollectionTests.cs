using Keva.Cli.Hosting;

namespace Keva.Cluster.Tests.CommandLine;

[Trait(Tier.Name, Tier.Quick)]
public sealed class IdleGarbageCollectionTests
{
    private int byRuntime = 7;
    private int byNode;

    [Fact]
    public void An_idle_node_collects_its_garbage_at_every_tick()
    {
        var garbage = new IdleGarbageCollection(() => byRuntime + byNode, () => byNode++);

        garbage.OnTick();
        garbage.OnTick();

        Assert.Equal(2, byNode);
    }

    [Fact]
    public void A_busy_node_leaves_its_garbage_to_the_runtime_until_it_is_idle_again()
    {
        var garbage = new IdleGarbageCollection(() => byRuntime + byNode, () => byNode++);

        byRuntime++;
        garbage.OnTick();
        Assert.Equal(0, byNode);

        garbage.OnTick();
        Assert.Equal(1, byNode);
    }
}
