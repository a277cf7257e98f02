using Keva.Client;
using Keva.Simulator.Rules;
using Keva.Simulator.World;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Applications.Overloads;

/// <summary>All disks fill at once, while an application keeps writing. Then the leader may be cut off or killed.</summary>
internal sealed class FullDiskRun(ApplicationWorld world, OverloadRun run)
{
    private const string GoOn = "reads and deletions go on with full disks";
    private const string Prefix = "old/";
    private const int Keys = 100;

    // A real reserve has 32 MiB, and a real application writes much faster.
    private const int ReserveBytes = 1 << 20;

    // Enough for an election after the leader was cut off.
    private static readonly TimeSpan CleanUpTimeout = TimeSpan.FromSeconds(5);

    private readonly SeededRandom random = world.Random.Fork();
    private int deleted;

    private enum LeaderFault
    {
        None,
        CutOff,
        Killed,
        Restarted,
    }

    private SimulatedCluster Cluster => world.Cluster;

    public void Run()
    {
        var instances = run.StartInstances(2);
        var cleaner = instances[1];
        cleaner.Call(() => cleaner.Client.TransactAsync(
            new() { Then = [.. Enumerable.Range(0, Keys).Select(number => KevaCommand.Set($"{Prefix}{number}", "1"))] }));
        run.Traffic.Offer = new Offer(random.Between(20, 30))
        {
            Value = new byte[random.Between(6_000, 12_000)],
            Burst = random.Pick([1, 12, 12]),
        };
        run.Traffic.Start([instances[0]], TimeSpan.FromSeconds(2));
        world.Wait(2);

        Cluster.Log("all disks are full");
        foreach (var machine in Cluster.Machines)
        {
            machine.Journal.ReserveBytes = ReserveBytes;
            machine.Journal.IsFull = true;
            machine.Checkpoint.IsFull = true;
        }

        CleanUp(cleaner, random.Between(1.0, 6));
        Disturb(run.Leader.Machine);
        CleanUp(cleaner, random.Between(6.0, 10));

        foreach (var machine in Cluster.Machines)
        {
            machine.RepairDisk();
            world.Dispatcher.Execute(() => Cluster.Start(machine));
        }

        run.RequireRecovery();
    }

    private void Disturb(SimulatedMachine leader)
    {
        var fault = Cluster.Machines.Count == 1
            ? random.Pick([LeaderFault.None, LeaderFault.Restarted])
            : random.Pick(Enum.GetValues<LeaderFault>());
        Cluster.Log($"the fault of the leader {leader.Name}: {fault}");
        switch (fault)
        {
            case LeaderFault.CutOff:
                foreach (var other in Cluster.Machines)
                {
                    Cluster.Network.Cut(leader, other);
                    Cluster.Network.Cut(other, leader);
                }

                Cluster.After(TimeSpan.FromSeconds(2), Cluster.Network.Restore);
                break;
            case LeaderFault.Killed:
                world.Dispatcher.Execute(() => Cluster.Crash(leader));
                break;
            case LeaderFault.Restarted:
                world.Operator.WhileDown([leader], () => world.Wait(random.Between(0.1, 1)));
                break;
        }
    }

    /// <summary>Reads and deletes one key after the other.</summary>
    private void CleanUp(Instance cleaner, double seconds)
    {
        var client = cleaner.Client.WithTimeout(CleanUpTimeout);
        var end = world.Now + TimeSpan.FromSeconds(seconds);
        while (world.Now < end)
        {
            var key = $"{Prefix}{deleted++}";
            try
            {
                Require(cleaner.Call(() => client.GetAsync(key)) is not null, GoOn, $"{key} is missing");
                Require(cleaner.Call(() => client.DeleteAsync(key)), GoOn, $"{key} was not deleted");
            }
            catch (KevaException error)
            {
                throw new BrokenRuleException(GoOn, $"{cleaner} gets {error.Code} for {key}: {error.Message}");
            }

            world.Wait(0.25);
            var left = Cluster.Machines.Min(machine => machine.Journal.ReserveBytes);
            Require(left > ReserveBytes / 2, "the reserve lasts", $"a journal has {left} of {ReserveBytes} bytes left");
        }
    }
}
