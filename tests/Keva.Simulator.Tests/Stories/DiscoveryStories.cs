using Keva.Simulator.Applications;
using Keva.Simulator.Applications.Features;
using Keva.Simulator.Tests.Scripting;
using Microsoft.Extensions.ServiceDiscovery;

namespace Keva.Simulator.Tests.Stories;

public sealed class DiscoveryStories
{
    [Fact]
    public void A_caller_never_loses_a_healthy_instance_in_a_freeze_an_outage_or_a_restore() => ApplicationStory.Run(static world =>
    {
        var (discovery, caller, other) = StartTwo(world);
        caller.Repeat(0.05, async () => Assert.Equal([caller, other], await discovery.ResolveAsync(caller)));

        world.Operator.WhileFrozen(world.Cluster.Machines, () => world.Wait(15));
        world.Wait(20);
        world.CrashAllWhile(() => world.Wait(15));
        world.Wait(20);
        world.Operator.BackUpAndRestore(() => world.Wait(1));
        world.Wait(20);
    });

    [Fact]
    public void An_instance_that_stops_just_after_an_outage_gets_no_more_calls() => ApplicationStory.Run(static world =>
    {
        var (discovery, caller, other) = StartTwo(world);
        world.CrashAllWhile(() => world.Wait(15));
        world.Wait(4);

        other.Stop();

        Assert.Equal([caller], caller.Call(() => discovery.ResolveAsync(caller)));
    });

    [Fact]
    public void A_caller_that_was_cut_off_learns_that_an_instance_has_left_meanwhile() => ApplicationStory.Run(static world =>
    {
        var (discovery, caller, other) = StartTwo(world);
        caller.Link.CutUntil = world.Now + TimeSpan.FromSeconds(40);

        other.Stop();
        world.Wait(43);

        Assert.Equal([caller], caller.Call(() => discovery.ResolveAsync(caller)));
    });

    [Fact]
    public void A_name_without_a_right_is_seldom_asked_for_again() => ApplicationStory.Run(static world =>
    {
        // The rights of a token never change, so the nodes must first forget the old token.
        world.Operator.RevokeToken();
        world.Wait(1);
        world.Operator.ReplaceToken("write:services/orders/*");
        var (_, caller, _) = StartTwo(world);
        var asked = 0;
        caller.Link.OnSending = request => asked += request.Target.Contains("seq", StringComparison.Ordinal) ? 1 : 0;

        caller.Call(() => caller.Get<ServiceEndpointResolver>().GetEndpointsAsync("http://seq", caller.Stopping).AsTask());
        world.Wait(120);

        Assert.InRange(asked, 1, 10);
    });

    private static (DiscoveryFeature Discovery, Instance Caller, Instance Other) StartTwo(ApplicationWorld world)
    {
        var discovery = new DiscoveryFeature(world);
        var (caller, other) = (world.Start(discovery.Configure), world.Start(discovery.Configure));
        discovery.Start(caller);
        world.Wait(3);
        return (discovery, caller, other);
    }
}
