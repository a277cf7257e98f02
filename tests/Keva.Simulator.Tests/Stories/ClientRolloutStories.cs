using Keva.Client;
using Keva.Simulator.Applications;
using Keva.Simulator.Applications.Wire;
using Keva.Simulator.Tests.Scripting;
using Keva.Simulator.World;

namespace Keva.Simulator.Tests.Stories;

/// <summary>All nodes are replaced under new names, and the clients were given only the first three addresses.</summary>
public sealed class ClientRolloutStories
{
    private const int Founders = 3;
    private const int Replacements = 12;

    [Fact]
    public void No_write_fails_whether_the_node_of_the_client_stops_first_or_last() => ApplicationStory.Run(
        [Joiners(Replacements)] static (world) =>
        {
            List<KevaException> failures = [];
            var writes = 0;
            foreach (var first in Enumerable.Range(0, Founders))
            {
                var instance = StartInstance(world, first);
                instance.Repeat(maxPauseSeconds: 0.2, async () =>
                {
                    try
                    {
                        await instance.Client.IncrementAsync("writes");
                        writes++;
                    }
                    catch (KevaException failure)
                    {
                        failures.Add(failure);
                    }
                });
            }

            ReplaceAll(world);
            var before = writes;
            world.Wait(20);

            Assert.Empty(failures);
            Assert.InRange(writes - before, 300, int.MaxValue);
        });

    [Fact]
    public void An_idle_client_needs_no_time_to_find_the_new_nodes() => ApplicationStory.Run([Joiners(Replacements)] static (world) =>
    {
        var used = StartInstance(world, first: 0);
        used.Call(() => used.Client.SetAsync("stock", "1"));
        var unused = StartInstance(world, first: 1);
        unused.Call(() => Task.FromResult(unused.Client));
        world.Wait(60);

        ReplaceAll(world);
        world.Wait(5);

        Assert.InRange(world.Time(() => used.Call(() => used.Client.SetAsync("stock", "2"))), 0, 0.5);
        Assert.InRange(world.Time(() => unused.Call(() => unused.Client.SetAsync("stock", "3"))), 0, 0.5);
    });

    [Fact]
    public void A_watch_follows_the_nodes() => ApplicationStory.Run([Joiners(Replacements)] static (world) =>
    {
        var watcher = StartInstance(world, first: 2);
        var since = watcher.Call(() => watcher.Client.SetAsync("stock", "1"));
        var change = watcher.Begin(() => watcher.Client.WatchAsync("stock", since).FirstAsync().AsTask());

        var running = ReplaceAll(world);
        var writer = world.Start(addresses: AddressBook.UrlsOf(running));
        var revision = writer.Call(() => writer.Client.SetAsync("stock", "2"));

        Assert.Equal(revision, watcher.Call(() => change).Revision);
    });

    [Fact]
    public void After_a_rollout_a_failover_spends_no_time_on_the_given_addresses() => ApplicationStory.Run(
        [Joiners(Replacements)] static (world) =>
        {
            var instance = StartInstance(world, first: 0);
            instance.Call(() => instance.Client.SetAsync("stock", "1"));
            var running = ReplaceAll(world);

            // A stopped node refuses connections while its machine still runs.
            world.Addresses.AtAdvertised = machine => running.Contains(machine) ? AddressBook.NodeOf(machine) : Nowhere();
            List<Destination> destinations = [];
            instance.Link.OnSending = request =>
            {
                if (request.Target.Contains("stock", StringComparison.Ordinal))
                {
                    destinations.Add(request.Destination);
                }
            };
            foreach (var machine in running.Concat(running))
            {
                world.Wait(20);
                world.Operator.WhileDown([machine], () => instance.Call(() => instance.Client.SetAsync("stock", "2")));
            }

            Assert.DoesNotContain(destinations, destination => destination.IsSilent);
        });

    [Fact]
    public void An_idle_client_sends_less_than_one_request_a_second() => ApplicationStory.Run(static world =>
    {
        var instance = world.Start();
        instance.Call(() => instance.Client.SetAsync("stock", "1"));
        var before = instance.Link.Sent;

        world.Wait(60);

        Assert.InRange(instance.Link.Sent - before, 1, 41);
    });

    [Fact]
    public void A_client_whose_token_is_refused_seldom_asks_for_the_members() => ApplicationStory.Run(static world =>
    {
        var instance = world.Start();
        instance.Call(() => instance.Client.SetAsync("stock", "1"));
        world.Operator.RevokeToken();
        var before = instance.Link.Sent;

        world.Wait(60);

        Assert.InRange(instance.Link.Sent - before, 1, 3);
    });

    private static Destination Nowhere() => new(Front: null) { IsSilent = true };

    /// <param name="first">The index of the founder that the client asks first.</param>
    private static Instance StartInstance(ApplicationWorld world, int first)
    {
        var given = Enumerable.Range(first, Founders).Select(index => world.Cluster.Machines[index % Founders]);
        return world.Start(addresses: AddressBook.UrlsOf(given));
    }

    /// <summary>Each round replaces all nodes, in a random order. A machine vanishes with its node. Returns the last nodes.</summary>
    private static SimulatedMachine[] ReplaceAll(ApplicationWorld world)
    {
        var cluster = world.Cluster;
        world.Addresses.AtAdvertised = static machine => machine.IsRunning ? AddressBook.NodeOf(machine) : Nowhere();
        var rounds = cluster.Machines.Chunk(Founders).ToArray();
        foreach (var (olds, successors) in rounds.Zip(rounds[1..]))
        {
            foreach (var (old, successor) in olds.OrderBy(_ => world.Random.Fraction()).Zip(successors))
            {
                // A node of the simulator starts in no time.
                world.Wait(1);
                cluster.JoinTarget = old;
                world.Dispatcher.Execute(() => cluster.Start(successor));
                world.Terminal.Await($"{successor.Name} is ready", () => successor.Process is { IsReady: true });
                world.Dispatcher.Execute(() => cluster.Stop(old));
                world.Terminal.Await($"{old.Name} has stopped", () => !old.IsRunning);
            }
        }

        return rounds[^1];
    }
}
