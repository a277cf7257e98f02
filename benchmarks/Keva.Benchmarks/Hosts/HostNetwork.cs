using System.Diagnostics;

namespace Keva.Benchmarks.Hosts;

/// <summary>
/// Several hosts on one Linux machine, joined by links that can fail. A thread carries the packets between the hosts' devices, so the
/// kernel's own TCP meets each loss. The kernel's queue for such faults, netem, is missing on many virtual machines.
/// </summary>
internal sealed class HostNetwork : IDisposable
{
    /// <summary>
    /// For hosts that a node must not take for its own machine. This network is reserved for examples (RFC 5737). Dial it only from a host.
    /// </summary>
    public const string RemotePrefix = "198.51.100";

    private const int ClientNumber = 254;
    private const int IdleMilliseconds = 50;

    private readonly Lock gate = new();
    private readonly Dictionary<int, TestHost> hosts = [];
    private readonly Dictionary<(int From, int To), LinkFault> faults = [];
    private readonly HashSet<(int From, int To, uint Ports)> knownFlows = [];
    private readonly PriorityQueue<(TestHost To, byte[] Bytes), TimeSpan> delayed = new();
    private readonly Stopwatch clock = Stopwatch.StartNew();
    private readonly Random random = new(1);
    private readonly Thread carrier;
    private readonly string prefix;
    private volatile TestHost[] senders;
    private volatile bool isDisposed;

    /// <param name="prefix">The first three bytes of the hosts' addresses.</param>
    /// <exception cref="BenchmarkException">This process cannot create hosts.</exception>
    public HostNetwork(string prefix = TestHost.LoopbackPrefix)
    {
        this.prefix = prefix;
        Client = hosts[ClientNumber] = new TestHost(ClientNumber, prefix);
        senders = [Client];
        carrier = new Thread(Carry) { IsBackground = true, Name = "network of test hosts" };
        carrier.Start();
    }

    /// <summary>The host for clients and commands. Only faults that name it affect its links.</summary>
    public TestHost Client { get; }

    public TestHost Add()
    {
        var host = new TestHost(senders.Length, prefix);
        lock (gate)
        {
            hosts.Add(host.Number, host);
            senders = [.. hosts.Values];
        }

        return host;
    }

    public void Set(TestHost one, TestHost other, LinkFault fault)
    {
        SetOneWay(one, other, fault);
        SetOneWay(other, one, fault);
    }

    public void SetOneWay(TestHost from, TestHost to, LinkFault fault)
    {
        lock (gate)
        {
            faults[(from.Number, to.Number)] = fault;
        }
    }

    /// <summary>Sets all links between these hosts and the other servers.</summary>
    public void SetAround(LinkFault fault, params TestHost[] inside)
    {
        foreach (var outside in senders.Except([Client, .. inside]))
        {
            Array.ForEach(inside, host => Set(host, outside, fault));
        }
    }

    /// <summary>Acts as a restarted firewall between all servers: it drops the packets of each TCP connection that is open now.</summary>
    public void ForgetConnections()
    {
        lock (gate)
        {
            knownFlows.RemoveWhere(flow => flow.From != ClientNumber && flow.To != ClientNumber);
        }
    }

    /// <summary>Ends the faults of all links. Forgotten connections stay forgotten.</summary>
    public void Heal()
    {
        lock (gate)
        {
            faults.Clear();
        }
    }

    public void Dispose()
    {
        isDisposed = true;
        carrier.Join();
        Array.ForEach(senders, host => host.Dispose());
    }

    private void Carry()
    {
        // A real network does not slow down when the servers are busy.
        _ = Libc.Nice(-15);
        var buffer = new byte[Packet.MaxBytes];
        while (!isDisposed)
        {
            var polled = senders;
            var files = Array.ConvertAll(
                polled, host => new Libc.PolledFile((int)host.Device.DangerousGetHandle(), Libc.PolledFile.Readable, 0));
            while (!isDisposed && polled == senders && Libc.Poll(files, files.Length, DeliverDuePackets()) >= 0)
            {
                for (var index = 0; index < files.Length; index++)
                {
                    if (files[index].Happened == Libc.PolledFile.Readable
                        && Libc.Read(polled[index].Device, buffer, buffer.Length) is > 0 and var length)
                    {
                        Forward(buffer, (int)length);
                    }
                }
            }
        }
    }

    /// <summary>Returns how many milliseconds the thread may sleep.</summary>
    private int DeliverDuePackets()
    {
        while (delayed.TryPeek(out var packet, out var due))
        {
            if ((due - clock.Elapsed).TotalMilliseconds is > 0 and var left)
            {
                return (int)Math.Ceiling(Math.Min(left, IdleMilliseconds));
            }

            delayed.Dequeue();
            _ = Libc.Write(packet.To.Device, packet.Bytes, packet.Bytes.Length);
        }

        return IdleMilliseconds;
    }

    private void Forward(byte[] buffer, int length)
    {
        if (Route(new Packet(buffer.AsSpan(0, length))) is not var (to, delay))
        {
            return;
        }

        if (delay == TimeSpan.Zero)
        {
            _ = Libc.Write(to.Device, buffer, length);
        }
        else
        {
            delayed.Enqueue((to, buffer[..length]), clock.Elapsed + delay);
        }
    }

    /// <summary>Returns null if the packet is dropped.</summary>
    private (TestHost To, TimeSpan Delay)? Route(Packet packet)
    {
        lock (gate)
        {
            if (!packet.IsIPv4 || !hosts.TryGetValue(packet.To, out var to) || (packet.IsTcp && !PassesFirewall(packet)))
            {
                return null;
            }

            var fault = faults.GetValueOrDefault((packet.From, packet.To), LinkFault.None);
            return packet.BytesOnWire > fault.Mtu || random.NextDouble() < fault.Loss ? null : (to, fault.Delay);
        }
    }

    private bool PassesFirewall(Packet packet)
    {
        if (packet.OpensConnection)
        {
            knownFlows.Add(packet.Flow);
            knownFlows.Add((packet.To, packet.From, uint.RotateLeft(packet.Flow.Ports, 16)));
        }

        return knownFlows.Contains(packet.Flow);
    }
}
