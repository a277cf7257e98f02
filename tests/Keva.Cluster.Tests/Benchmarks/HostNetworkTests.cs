using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Keva.Benchmarks.Hosts;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Benchmarks;

/// <summary>If a link carried what it should drop, the tests of partial failures would pass without meeting a failure.</summary>
public sealed class HostNetworkTests
{
    private static readonly TimeSpan Silence = TimeSpan.FromMilliseconds(300);

    [FactOnHosts]
    public async Task A_narrow_link_holds_up_only_large_messages_until_it_heals()
    {
        using var network = new HostNetwork();
        var (one, other) = (network.Add(), network.Add());
        network.Set(one, other, LinkFault.Narrow);
        using var connection = await Connection.OpenAsync(one, other);

        await connection.CarryAsync(1_000);
        var large = connection.CarryAsync(10_000);

        await Assert.ThrowsAsync<TimeoutException>(() => large.WaitAsync(Silence));
        network.Heal();
        await large;
    }

    [FactOnHosts]
    public async Task A_link_that_is_cut_one_way_carries_packets_the_other_way()
    {
        using var network = new HostNetwork();
        var (one, other) = (network.Add(), network.Add());
        using var forth = await Connection.OpenAsync(one, other);
        using var back = await Connection.OpenAsync(other, one);

        network.SetOneWay(one, other, LinkFault.Cut);

        await back.CarryAsync(1);
        await Assert.ThrowsAsync<TimeoutException>(() => forth.CarryAsync(1).WaitAsync(Silence));
    }

    [FactOnHosts]
    public async Task A_restarted_firewall_drops_old_connections_and_admits_new_ones()
    {
        using var network = new HostNetwork();
        var (one, other) = (network.Add(), network.Add());
        using var before = await Connection.OpenAsync(one, other);

        network.ForgetConnections();

        using var after = await Connection.OpenAsync(one, other);
        await after.CarryAsync(1);
        await Assert.ThrowsAsync<TimeoutException>(() => before.CarryAsync(1).WaitAsync(Silence));
    }

    [FactOnHosts]
    public async Task A_slow_link_delays_packets_each_way()
    {
        using var network = new HostNetwork();
        var (one, other) = (network.Add(), network.Add());
        var slow = new LinkFault(Delay: TimeSpan.FromMilliseconds(100));
        network.Set(one, other, slow);
        var handshake = Stopwatch.StartNew();

        using var connection = await Connection.OpenAsync(one, other);

        Assert.InRange(handshake.Elapsed, 3 * slow.Delay, Eventually.Deadline);
    }

    private sealed class Connection(NetworkStream sender, NetworkStream receiver) : IDisposable
    {
        public static async Task<Connection> OpenAsync(TestHost from, TestHost to)
        {
            using var listener = to.CreateSocket();
            listener.Bind(new IPEndPoint(IPAddress.Parse(to.Address), 0));
            listener.Listen();
            var dialled = from.CreateSocket();
            await dialled.ConnectAsync(listener.LocalEndPoint!).WaitAsync(Eventually.Deadline);
            var accepted = await listener.AcceptAsync().WaitAsync(Eventually.Deadline);
            return new Connection(new NetworkStream(dialled, ownsSocket: true), new NetworkStream(accepted, ownsSocket: true));
        }

        public async Task CarryAsync(int bytes)
        {
            await sender.WriteAsync(new byte[bytes]);
            await receiver.ReadExactlyAsync(new byte[bytes]).AsTask().WaitAsync(Eventually.Deadline);
        }

        public void Dispose()
        {
            sender.Dispose();
            receiver.Dispose();
        }
    }
}
