using System.Globalization;
using System.Net;
using Keva.Simulator.Plans;
using Keva.Simulator.World;

namespace Keva.Simulator.Network;

/// <summary>The network between the machines. It knows which directions are cut, how long messages take, and all connections.</summary>
internal sealed class SimulatedNetwork(SimulatedCluster cluster, NetworkPlan plan, SeededRandom random)
{
    private const int NarrowBytes = 1_400;
    private const double LossRate = 0.05;

    private static readonly TimeSpan Retransmission = TimeSpan.FromMilliseconds(200);

    private readonly List<SimulatedConnection> connections = [];
    private readonly bool[,] isCut = new bool[cluster.Plan.Nodes + 1, cluster.Plan.Nodes + 1];

    public SeededRandom Random => random;

    /// <summary>A separate generator for gossip, so that its random numbers do not change those of connections.</summary>
    public SeededRandom GossipRandom { get; } = random.Fork();

    public SimulatedCluster Cluster => cluster;

    /// <summary>How unreliable the network is at present.</summary>
    public NetworkPlan Plan { get; set; } = plan;

    /// <summary>The machines whose links drop large packets. A large message stalls its connection.</summary>
    public HashSet<SimulatedMachine> Narrow { get; } = [];

    /// <summary>The machines whose links lose packets, which TCP sends again.</summary>
    public HashSet<SimulatedMachine> Lossy { get; } = [];

    /// <summary>Returns how much longer than usual the next message takes from one machine to another.</summary>
    public Func<SimulatedMachine, SimulatedMachine, TimeSpan> Distance { get; set; } = static (_, _) => TimeSpan.Zero;

    /// <summary>The lanes that may use a relay. All others stay direct, so that Raft meets each cut.</summary>
    public List<SimulatedRoute> Routes { get; } = [];

    public IReadOnlyList<SimulatedConnection> Connections => connections;

    public void Add(SimulatedConnection connection) => connections.Add(connection);

    public void Remove(SimulatedConnection connection) => connections.Remove(connection);

    /// <summary>Returns the machine in an address <c>name:port</c>, even if it does not listen at this port.</summary>
    public SimulatedMachine? MachineNamed(string address, out int port)
    {
        var colon = address.LastIndexOf(':');
        port = int.Parse(address.AsSpan(colon + 1), CultureInfo.InvariantCulture);
        var name = address[..colon];
        return cluster.Machines.FirstOrDefault(machine => string.Equals(machine.Name, name, StringComparison.Ordinal));
    }

    public SimulatedMachine? MachineAt(IPEndPoint address) =>
        cluster.Machines.FirstOrDefault(machine => machine.GossipAddress.Equals(address));

    public bool IsCut(SimulatedMachine from, SimulatedMachine to) => isCut[from.Number, to.Number];

    /// <summary>Whether the lanes between two machines stall, on the route that they use now.</summary>
    public bool IsBlocked(SimulatedMachine from, SimulatedMachine to) =>
        Routes.Find(route => route.From == from && route.To == to) is { } chosen ? !chosen.Works : IsCut(from, to);

    public bool IsTooLarge(SimulatedMachine from, SimulatedMachine to, int bytes) =>
        bytes > NarrowBytes && (Narrow.Contains(from) || Narrow.Contains(to));

    public TimeSpan DrawRetransmission(SimulatedMachine from, SimulatedMachine to) =>
        (Lossy.Contains(from) || Lossy.Contains(to)) && random.Chance(LossRate) ? Retransmission : TimeSpan.Zero;

    public void Cut(SimulatedMachine from, SimulatedMachine to) => isCut[from.Number, to.Number] = from != to;

    /// <summary>Repairs the network in all directions. Waiting messages continue.</summary>
    public void Restore()
    {
        Array.Clear(isCut);
        Narrow.Clear();
        Lossy.Clear();
        foreach (var connection in connections.ToArray())
        {
            connection.OnLinkRestored();
        }
    }

    /// <summary>From now on, the network is as reliable as a quiet local network.</summary>
    public void MakeReliable() =>
        Plan = Plan with
        {
            MaximumDelay = TimeSpan.FromMilliseconds(2),
            SpikeRate = 0,
            CorruptionRate = 0,
            DropRate = 0,
            DuplicateRate = 0,
            ReorderRate = 0,
            GossipLossRate = 0,
            GossipDuplicateRate = 0,
            GossipBreakRate = 0,
        };

    public void LoseNoFirstMessage() => Plan = Plan with { FirstLossRate = 0 };

    /// <summary>Gives each direction of each link a delay of its own, up to one of the limits.</summary>
    public void SlowDownLinks(SeededRandom chance, int[] limitsInMilliseconds)
    {
        var longest = TimeSpan.FromMilliseconds(chance.Pick(limitsInMilliseconds));
        var delays = cluster.Machines.SelectMany(from => cluster.Machines.Select(to => (from, to)))
            .ToDictionary(link => link, _ => chance.Chance(0.5) ? chance.Between(longest / 2, longest) : TimeSpan.Zero);
        Distance = (from, to) => delays[(from, to)] * (chance.Chance(0.002) ? 10 : 1);
    }

    public TimeSpan DrawDelay() => DrawDelay(random);

    public TimeSpan DrawGossipDelay() => DrawDelay(GossipRandom);

    private TimeSpan DrawDelay(SeededRandom random) =>
        random.Chance(Plan.SpikeRate)
            ? random.Between(Plan.MaximumDelay, Plan.MaximumDelay + Plan.MaximumSpike)
            : random.Between(Plan.MinimumDelay, Plan.MaximumDelay);
}
