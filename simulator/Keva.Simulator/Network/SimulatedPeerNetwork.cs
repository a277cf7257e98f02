using Keva.Node.Contracts;
using Keva.Node.Health;
using Keva.Node.Transport;
using Keva.Simulator.World;

namespace Keva.Simulator.Network;

/// <summary>Connects one process to other nodes.</summary>
internal sealed class SimulatedPeerNetwork(SimulatedNetwork network, SimulatedProcess process) : IPeerNetwork, IPeerLinks
{
    /// <summary>Simulated links have neither relays nor certificates.</summary>
    public IReadOnlyList<Detour> Detours => [];

    public bool HasUnusableCertificate => false;

    public void SetMembers(IReadOnlyList<PeerTarget> members)
    {
    }

    public void Listen(string host, int port, IInboundPeers inbound)
    {
        // There is nothing to do: the simulation finds the inbound side of each process itself.
    }

    public IPeerConnection Connect(string address, PeerLane lane, PeerHello greeting, IPeerConnectionEvents events)
    {
        var to = network.MachineNamed(address, out var port) ?? throw new InvalidOperationException($"nobody is called {address}");
        var connection = new SimulatedConnection(network, process, to, port, lane, greeting, events);
        network.Add(connection);
        connection.Dial();
        return connection;
    }

    /// <summary>The process has ended. Messages that it sent before may still arrive, but it accepts no more.</summary>
    public void OnProcessEnded()
    {
        foreach (var connection in network.Connections.ToArray())
        {
            if (connection.From == process)
            {
                connection.OnSenderEnded();
            }
            else if (connection.AcceptedBy == process)
            {
                connection.OnReceiverEnded();
            }
        }
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
