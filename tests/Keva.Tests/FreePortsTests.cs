using System.Net;
using System.Net.Sockets;

namespace Keva.Tests;

public sealed class FreePortsTests
{
    [Fact]
    public void Concurrent_callers_never_get_the_same_port()
    {
        var ports = new int[600];
        Parallel.For(0, ports.Length, index => ports[index] = FreePorts.Next());
        var first = FreePorts.NextRange(3);

        int[] all = [.. ports, .. Enumerable.Range(first, 3), .. Enumerable.Range(first + 100, 3)];
        Assert.Equal(all.Length, all.Distinct().Count());
    }

    [Fact]
    public void Free_ports_lie_outside_the_ephemeral_port_range()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = new TcpClient();
        client.Connect((IPEndPoint)listener.LocalEndpoint);
        var outgoing = ((IPEndPoint)client.Client.LocalEndPoint!).Port;

        var (low, high) = FreePorts.OutgoingPorts();

        Assert.InRange(outgoing, low, high);
        Assert.NotInRange(FreePorts.Next(), low, high);
    }
}
