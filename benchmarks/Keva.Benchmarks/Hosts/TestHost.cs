using System.ComponentModel;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Microsoft.Win32.SafeHandles;

namespace Keva.Benchmarks.Hosts;

/// <summary>
/// A host of a <see cref="HostNetwork"/>: a network namespace with one TUN device. Neither has a name on the machine, so both vanish with
/// this process.
/// </summary>
internal sealed class TestHost : IDisposable
{
    /// <summary>With a loopback address, no packet leaves the machine if a program outside the hosts dials a host by mistake.</summary>
    public const string LoopbackPrefix = "127.77.0";

    private const string TunFile = "/dev/net/tun";
    private const string NamespaceOfThread = "/proc/thread-self/ns/net";
    private const int NetworkNamespace = 0x40000000; // CLONE_NEWNET

    private readonly SafeFileHandle space;

    public TestHost(int number, string prefix = LoopbackPrefix)
    {
        Number = number;
        Address = FormattableString.Invariant($"{prefix}.{number}");
        try
        {
            (space, Device) = InOtherNamespace(
                () => Libc.Unshare(NetworkNamespace), () => (File.OpenHandle(NamespaceOfThread), OpenDevice()));
            Configure();
        }
        catch (Exception exception) when (exception is Win32Exception or IOException or UnauthorizedAccessException)
        {
            throw new BenchmarkException($"test hosts need root on Linux, {TunFile}, iproute2 and util-linux: {exception.Message}");
        }
    }

    /// <summary>The last byte of the address.</summary>
    public int Number { get; }

    public string Address { get; }

    public SafeFileHandle Device { get; }

    /// <summary>Starts a program on this host.</summary>
    public Process Start(ProcessStartInfo start) => ChildProcesses.Start(
        start, "nsenter", FormattableString.Invariant($"--net=/proc/{Environment.ProcessId}/fd/{space.DangerousGetHandle()}"));

    /// <summary>Creates a TCP socket on this host. Any thread can use it.</summary>
    public Socket CreateSocket() => InOtherNamespace(
        () => Libc.SetNamespace(space, NetworkNamespace),
        () => new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true });

    /// <summary>A <see cref="SocketsHttpHandler.ConnectCallback"/> that dials from this host.</summary>
    public async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
    {
        var socket = CreateSocket();
        try
        {
            await socket.ConnectAsync(IPAddress.Parse(context.DnsEndPoint.Host), context.DnsEndPoint.Port, cancellation);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    public void Dispose()
    {
        Device.Dispose();
        space.Dispose();
    }

    // The work must not use the thread pool: a thread that starts meanwhile stays in the other namespace.
    private static T InOtherNamespace<T>(Func<int> enter, Func<T> work)
    {
        using var home = File.OpenHandle(NamespaceOfThread);
        Libc.Check(enter());
        try
        {
            return work();
        }
        finally
        {
            Libc.Check(Libc.SetNamespace(home, NetworkNamespace));
        }
    }

    private static SafeFileHandle OpenDevice()
    {
        const uint SetInterface = 0x400454CA; // TUNSETIFF
        const uint SetOffload = 0x400454D0; // TUNSETOFFLOAD
        const ushort Flags = 0x5001; // IFF_TUN | IFF_NO_PI | IFF_VNET_HDR
        const uint Offloads = 3; // TUN_F_CSUM | TUN_F_TSO4: few large packets cost less processor time

        var request = new byte[40]; // struct ifreq
        "wire"u8.CopyTo(request);
        BitConverter.GetBytes(Flags).CopyTo(request, 16);
        var device = File.OpenHandle(TunFile, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        Libc.Check(Libc.Control(device, SetInterface, request));
        Libc.Check(Libc.Control(device, SetOffload, Offloads));
        return device;
    }

    private void Configure()
    {
        var script = $"""
            echo 1 >/proc/sys/net/ipv4/conf/wire/route_localnet
            ip link set lo up
            ip address delete 127.0.0.1/8 dev lo
            ip address add 127.0.0.1/32 dev lo
            ip address add {Address}/24 dev wire scope global
            ip link set wire txqueuelen 10000 up
            """;
        using var shell = Start(new ProcessStartInfo("sh", ["-ec", script]) { UseShellExecute = false, RedirectStandardError = true });
        var errors = shell.StandardError.ReadToEnd();
        shell.WaitForExit();
        if (shell.ExitCode != 0)
        {
            Dispose();
            throw new IOException(errors);
        }
    }
}
