using Keva.Client;
using Keva.Simulator.Applications.Wire;
using Keva.Simulator.Tests.Scripting;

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
}
