using Keva.Simulator.Plans;
using Keva.Simulator.World;

namespace Keva.Simulator.Stalls;

/// <summary>Begins and ends the faults of a <see cref="StallPlan"/>.</summary>
internal sealed class PartialFaults(SimulatedCluster cluster, SeededRandom random)
{
    public void Begin(PartialFault fault, params SimulatedProcess[] victims)
    {
        cluster.Log($"{fault} begins on {string.Join(", ", victims.AsEnumerable())}");
        var machines = victims.Select(victim => victim.Machine).ToList();
        switch (fault)
        {
            case PartialFault.NarrowLinks: cluster.Network.Narrow.UnionWith(machines); break;
            case PartialFault.LossyLinks: cluster.Network.Lossy.UnionWith(machines); break;
            case PartialFault.OneWayLinks: machines.ForEach(CutOneWay); break;
            case PartialFault.SlowDisk: machines.ForEach(SlowDown); break;
            case PartialFault.StuckStore: Block(victims, "/store"); break;
            case PartialFault.StuckGateway: Block(victims, "/gateway"); break;
            case PartialFault.StepDown: Array.ForEach(victims, victim => victim.Fitness.HasSteppedDown = true); break;
        }
    }

    public void End()
    {
        cluster.Log("the fault ends");
        cluster.World.IsBlocked = null;
        cluster.World.Execute(cluster.Network.Restore);
        foreach (var machine in cluster.Machines)
        {
            machine.RepairDisk();
        }
    }

    private void Block(SimulatedProcess[] victims, string name) => cluster.World.IsBlocked =
        (host, actor) => actor.EndsWith(name, StringComparison.Ordinal) && victims.Any(victim => victim.Host == host);

    private void SlowDown(SimulatedMachine machine)
    {
        machine.Journal.MinimumLatency = random.Between(TimeSpan.FromMilliseconds(300), TimeSpan.FromMilliseconds(600));
        machine.Journal.MaximumLatency = 2 * machine.Journal.MinimumLatency;
    }

    private void CutOneWay(SimulatedMachine machine)
    {
        var isMute = random.Chance(0.5);
        foreach (var other in cluster.Machines)
        {
            cluster.Network.Cut(isMute ? machine : other, isMute ? other : machine);
        }
    }
}
