using Keva.Node.Transport.Links;
using Keva.Raft;
using Keva.Simulator.World;

namespace Keva.Simulator.Network;

/// <summary>Runs the real <see cref="RoutePolicy"/> for the lanes from one machine to another.</summary>
internal sealed class SimulatedRoute
{
    private readonly SimulatedNetwork network;
    private readonly List<(RouteProbe Probe, bool Passes)> probes = [];
    private int stalledTicks;

    public SimulatedRoute(SimulatedNetwork network, SimulatedMachine from, SimulatedMachine to)
    {
        this.network = network;
        (From, To) = (from, to);
        Policy = new RoutePolicy(network.Cluster.TransportLimits.DeadPeerTimeout, probe => probes.Add((probe, Passes(probe.Relay))));
    }

    public SimulatedMachine From { get; }

    public SimulatedMachine To { get; }

    public RoutePolicy Policy { get; }

    public bool Works => Passes(Policy.Relay);

    private IEnumerable<SimulatedMachine> Relays => network.Cluster.Machines.Where(machine => machine != From && machine != To);

    public void Tick()
    {
        if (IsPaused(From))
        {
            return;
        }

        // A peer that wakes up answers the probes before it acknowledges its lanes, and the direct probes last.
        var isAwake = !IsPaused(To);
        var isCatchingUp = probes.Count > 0 && Policy.IsStalled;
        foreach (var (probe, passes) in probes.Where(_ => isAwake).OrderBy(waiting => waiting.Probe.Relay.IsNone).ToArray())
        {
            probes.Remove((probe, passes));
            Policy.OnFinished(probe, passes);
        }

        var generation = Policy.Generation;
        stalledTicks = Works && isAwake && !isCatchingUp ? 0 : stalledTicks + 1;
        Policy.Tick(stalledTicks, Relays.Select(machine => machine.Node));
        if (Policy.Generation != generation)
        {
            network.Cluster.Log($"the lanes from {From.Name} to {To.Name} move; relay: {Policy.Relay}");
            network.Connections.Where(lane => lane.From.Machine == From && lane.To == To).ToList().ForEach(lane => lane.OnLinkRestored());
        }
    }

    private static bool IsPaused(SimulatedMachine machine) => machine.Process is { Host.IsPaused: true };

    private bool Passes(NodeId relay) => relay.IsNone
        ? IsWhole(From, To)
        : Relays.Any(machine => machine.Node == relay && IsWhole(From, machine) && IsWhole(machine, To));

    private bool IsWhole(SimulatedMachine one, SimulatedMachine other) => !network.IsCut(one, other) && !network.IsCut(other, one);
}
