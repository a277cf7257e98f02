using Keva.Client;
using Keva.Simulator.Applications.Features;
using Keva.Simulator.Applications.Wire;
using Keva.Simulator.Tests.Scripting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Keva.Simulator.Tests.Stories;

public sealed class ClientStories
{
    [Fact]
    public void Behind_a_balancer_the_refusal_of_a_copy_explains_a_read_without_an_answer() => ApplicationStory.Run(static world =>
    {
        world.Addresses.AtAdvertised = static _ => new Destination(Front: null);
        var instance = world.Start(addresses: $"http://{AddressBook.Balancer}");
        var client = instance.Client.WithTimeout(TimeSpan.FromSeconds(1));
        instance.Call(() => client.SetAsync("stock", "1"));
        world.Wait(1);
        world.Dispatcher.Execute(() => world.Cluster.Machines.ToList().ForEach(world.Cluster.Crash));
        world.Dispatcher.Execute(() => world.Cluster.Start(world.Cluster.Machines[0]));
        world.Wait(0.5);

        // A copy leaves while its original is still open.
        instance.Link.OnSending = request => request.RequestPassage =
            new Passage(TimeSpan.FromMilliseconds(1), IsLost: instance.Link.Open.Count(open => open.Target == request.Target) == 1);

        Assert.Equal(503, Assert.Throws<KevaException>(() => instance.Call(() => client.GetAsync("stock"))).Status);
    });

    [Fact]
    public void Behind_a_balancer_a_copy_opens_a_watch_whose_request_gets_no_answer() => ApplicationStory.Run(static world =>
    {
        world.Addresses.AtAdvertised = static _ => new Destination(Front: null);
        var instance = world.Start(addresses: $"http://{AddressBook.Balancer}");
        var since = instance.Call(() => instance.Client.SetAsync("stock", "1"));
        var watches = 0;
        instance.Link.OnSending = request => request.RequestPassage = new Passage(
            TimeSpan.FromMilliseconds(1), IsLost: request.Target.Contains("watch", StringComparison.Ordinal) && ++watches == 1);

        var change = instance.Begin(() => instance.Client.WatchAsync("stock", since).FirstAsync().AsTask());
        world.Wait(2);
        instance.Call(() => instance.Client.SetAsync("stock", "2"));

        Assert.InRange(world.Time(() => instance.Call(() => change)), 0, 0.5);
        world.Wait(1);
        Assert.Equal(2, watches);
        Assert.DoesNotContain(instance.Link.Open, request => request.Target.Contains("watch", StringComparison.Ordinal));
    });

    [Fact]
    public void Behind_a_balancer_a_watch_stays_with_a_quiet_node_and_leaves_a_frozen_one() => ApplicationStory.Run(static world =>
    {
        world.Addresses.AtAdvertised = static _ => new Destination(Front: null);
        var instance = world.Start(addresses: $"http://{AddressBook.Balancer}");
        var since = instance.Call(() => instance.Client.SetAsync("stock", "1"));
        var change = instance.Begin(() => instance.Client.WatchAsync("stock", since).FirstAsync().AsTask());
        world.Wait(20);
        var stream = Assert.Single(instance.Link.Open, request => request.Target.Contains("watch", StringComparison.Ordinal));
        Assert.True(world.Now - stream.SentAt > TimeSpan.FromSeconds(19));
        var frozen = world.Cluster.Machines.Single(machine => machine.Process!.Front == stream.Destination.Front);
        var writer = world.Start(addresses: AddressBook.ForwardedUrlOf(world.Cluster.Machines.First(machine => machine != frozen)));

        world.Operator.WhileFrozen([frozen], () => Assert.InRange(
            world.Time(() =>
            {
                writer.Call(() => writer.Client.SetAsync("stock", "2"));
                instance.Call(() => change);
            }),
            0,
            9));
    });

    [Fact]
    public void Behind_a_balancer_an_empty_node_does_not_make_a_full_store_look_healthy() => ApplicationStory.Run(static world =>
    {
        world.Addresses.AtAdvertised = static _ => new Destination(Front: null);
        var instance = world.Start(static services => services.AddHealthChecks().AddKeva(), $"http://{AddressBook.Balancer}");
        var emptied = world.Cluster.Machines[2];
        world.Operator.SetStoreFull(true);
        world.Operator.WhileDown([emptied], () =>
        {
            emptied.Wipe();
            emptied.MustJoin = true;
            world.Wait(5);
        });

        foreach (var _ in Enumerable.Range(0, 40))
        {
            world.Wait(0.005);
            Assert.NotEqual(HealthStatus.Healthy, instance.Call(() => HealthFeature.CheckAsync(instance)).Status);
        }
    });

    [Fact]
    public void A_client_that_is_cut_off_has_at_most_one_probe_under_way_for_each_address() => ApplicationStory.Run(static world =>
    {
        var instance = world.Start();
        instance.Call(() => instance.Client.SetAsync("stock", "1"));
        var (probes, most) = (0, 0);
        instance.Link.OnSending = request =>
        {
            probes += request.Target == "/health/ready" ? 1 : 0;
            most = Math.Max(most, instance.Link.Open.Count(open => open.Target == "/health/ready"));
        };
        instance.Link.CutUntil = world.Now + TimeSpan.FromSeconds(20);

        // Calls with different timeouts leave their nodes at different times, so each node has a call that waits for it.
        foreach (var seconds in Enumerable.Range(4, 12))
        {
            _ = instance.Begin(() => instance.Client.WithTimeout(TimeSpan.FromSeconds(seconds)).IncrementAsync("stock"));
            world.Wait(0.7);
        }

        world.Wait(10);

        Assert.InRange(probes, 10, 100);
        Assert.Equal(world.Cluster.Machines.Count, most);
    });
}
