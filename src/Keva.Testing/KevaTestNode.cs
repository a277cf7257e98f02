using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Keva.Client;
using Keva.Node.Configuration;
using Keva.Node.Hosting;
using Keva.Node.Hosting.Settings;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Keva.Testing;

/// <summary>
/// A real, empty cluster of one node inside the test's process. It listens on free loopback ports, and keeps its data in a temporary
/// directory. Several such nodes can run at once.
/// </summary>
public sealed class KevaTestNode : IAsyncDisposable
{
    private const int MaxPortAttempts = 10;

    // A node writes these files in full at its start.
    private static readonly string[] SmallFiles = ["journal.wal-bytes=4MiB", "journal.reserve-bytes=1MiB"];
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(1);

    private readonly DirectoryInfo directory;
    private readonly KevaNode node;
    private bool isDisposed;

    private KevaTestNode(DirectoryInfo directory, KevaNode node, string address, ILoggerFactory loggers)
    {
        this.directory = directory;
        this.node = node;
        Address = address;
        Client = new KevaClient(new KevaClientOptions { Addresses = address, LoggerFactory = loggers });
    }

    /// <summary>The node's URL. Give it to the application under test as its connection string <c>keva</c>.</summary>
    public string Address { get; }

    /// <summary>A client of the node. It is disposed of together with the node.</summary>
    public KevaClient Client { get; }

    /// <summary>Starts a node, and waits until it serves.</summary>
    /// <param name="settings">The node's settings, as for <c>keva start --set</c>, such as <c>store.max-bytes=1MiB</c>.</param>
    /// <param name="loggerFactory">Gets the log of the node and of the client; null for no log.</param>
    /// <exception cref="KevaConfigurationException">A setting is invalid.</exception>
    public static async Task<KevaTestNode> StartAsync(
        IEnumerable<string>? settings = null, ILoggerFactory? loggerFactory = null, CancellationToken cancellationToken = default)
    {
        string[] all = [.. SmallFiles, .. settings ?? []];
        for (var attempt = 1; ; attempt++)
        {
            var created = Create(all, loggerFactory ?? NullLoggerFactory.Instance);
            try
            {
                await created.node.StartAsync(cancellationToken).ConfigureAwait(false);
                await created.Client.WithTimeout(StartTimeout).PingAsync(cancellationToken).ConfigureAwait(false);
                return created;
            }
            catch (Exception exception)
            {
                await created.DisposeAsync().ConfigureAwait(false);

                // Another program may have taken a port since it was found free.
                if (exception is not IOException || attempt == MaxPortAttempts)
                {
                    throw;
                }
            }
        }
    }

    /// <summary>Stops the node, and deletes its data.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref isDisposed, true))
        {
            return;
        }

        await Client.DisposeAsync().ConfigureAwait(false);
        await node.DisposeAsync().ConfigureAwait(false);
        directory.Delete(recursive: true);
    }

    private static KevaTestNode Create(string[] settings, ILoggerFactory loggers)
    {
        var data = Directory.CreateTempSubdirectory("keva-test-");
        var (peerAddress, userAddress) = FindFreeAddresses();
        var loaded = SettingsLoader.Load(new StartOptions
        {
            NodeIdentity = "test",
            WorkingDirectory = data.FullName,
            KevaAddress = peerAddress,
            UserAddress = userAddress,
            NewCluster = true,
            Set = settings,
        });
        if (!loaded.IsValid)
        {
            data.Delete();
            throw new KevaConfigurationException(string.Join(Environment.NewLine, loaded.Problems));
        }

        return new KevaTestNode(data, new KevaNode(loaded.Settings, loggers), "http://" + userAddress, loggers);
    }

    private static (string Peer, string User) FindFreeAddresses()
    {
        using var peer = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        using var user = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        return (Bind(peer), Bind(user));

        static string Bind(Socket socket)
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port: 0));
            return string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{((IPEndPoint)socket.LocalEndPoint!).Port}");
        }
    }
}
