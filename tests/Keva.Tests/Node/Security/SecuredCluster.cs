using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Keva.Node.Configuration;
using Keva.Node.Hosting;
using Keva.Node.Hosting.Settings;
using Keva.Tests.Node.Configuration;
using Microsoft.Extensions.Logging;

namespace Keva.Tests.Node.Security;

/// <summary>Three nodes in this process, from one keva.toml, that can be started again with other settings.</summary>
internal sealed class SecuredCluster : IAsyncDisposable
{
    public static readonly string[] Names = ["host1", "host2", "host3"];

    private const int ShownLines = 60;

    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    private readonly TemporaryDirectory directory = new();
    private readonly string file;
    private readonly Dictionary<string, int> ports = new(StringComparer.Ordinal);
    private readonly Dictionary<string, KevaNode> nodes = new(StringComparer.Ordinal);

    public SecuredCluster()
    {
        var toml = new StringBuilder();
        foreach (var name in Names)
        {
            ports[name] = FreePorts.Next();
            toml.Append(
                CultureInfo.InvariantCulture,
                $"[[node]]\nidentity = '{name}'\naddress = '127.0.0.1'\nkeva_port = {FreePorts.Next()}\nuser_port = {ports[name]}\n");
        }

        file = directory.Write("keva.toml", toml.ToString());
    }

    /// <summary>What the nodes log, each line with the node's name in front.</summary>
    public LogLines Log { get; } = new();

    public KevaNode this[string name] => nodes[name];

    public string AuthorityOf(string name) => string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{ports[name]}");

    public Task StartAllAsync(Func<string, string[]> settingsOf) => Task.WhenAll(Names.Select(name => StartAsync(name, settingsOf(name))));

    public async Task StartAsync(string name, params string[] settings)
    {
        var loaded = SettingsLoader.Load(new StartOptions
        {
            ConfigFile = file,
            NodeIdentity = name,
            WorkingDirectory = Path.Combine(directory.Path, name),
            NewCluster = true,
            Set = settings,
        });
        Assert.Empty(loaded.Problems);
        var node = new KevaNode(loaded.Settings!, new NamedLines(Log, name));
        lock (nodes)
        {
            nodes[name] = node;
        }

        await node.StartAsync(CancellationToken.None);
    }

    public async Task StopAsync(string name)
    {
        await nodes[name].StopAsync(CancellationToken.None);
        await nodes[name].DisposeAsync();
        nodes.Remove(name);
    }

    /// <summary>Completes when every running node knows a leader and is connected to the given number of other nodes.</summary>
    public Task WaitUntilServingAsync(int others = 2) => EventuallyAsync(
        () => nodes.Values.All(node =>
            node.Store.View is { IsReady: true } view
            && view.Members.Count(member => member.Status == Keva.Node.Gateway.MemberStatus.Up) == others + 1),
        $"each node serves and has {others} others");

    public Task EventuallyAsync(Func<bool> condition, string what) => EventuallyAsync(() => Task.FromResult(condition()), what);

    public async Task EventuallyAsync(Func<Task<bool>> condition, string what)
    {
        using var deadline = new CancellationTokenSource(MaxWait);
        while (!await condition())
        {
            Assert.False(
                deadline.IsCancellationRequested,
                $"not within {MaxWait.TotalSeconds} s: {what}\n{string.Join('\n', Log.All.TakeLast(ShownLines))}");
            await Task.Delay(20, CancellationToken.None);
        }
    }

    /// <summary>The certificate that the node presents on a new client connection.</summary>
    public async Task<string> ServerCertificateAsync(string name)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, ports[name]);
        await using var stream = new SslStream(client.GetStream(), leaveInnerStreamOpen: false, static (_, _, _, _) => true);
        await stream.AuthenticateAsClientAsync("localhost");
        return stream.RemoteCertificate!.GetCertHashString();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var node in nodes.Values)
        {
            await node.DisposeAsync();
        }

        directory.Dispose();
    }

    /// <summary>A client that trusts one authority and no other.</summary>
    [SuppressMessage("Reliability", "CA2000", Justification = "the client has it")]
    public static HttpClient ClientTrusting(string ca)
    {
        var handler = new SocketsHttpHandler { UseProxy = false };
        handler.SslOptions.CertificateChainPolicy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        handler.SslOptions.CertificateChainPolicy.CustomTrustStore.ImportFromPemFile(ca);
        return new HttpClient(handler) { Timeout = TimeSpan.FromSeconds(30) };
    }

    /// <summary>A log whose lines begin with the node's name.</summary>
    internal sealed class NamedLines(LogLines lines, string node) : ILoggerFactory, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Debug;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            lines.Add($"{node}: {formatter(state, exception)} {exception}");

        public void Dispose()
        {
            // The test owns the lines.
        }
    }
}

/// <summary>Lines of a log, from many threads.</summary>
internal sealed class LogLines
{
    private readonly ConcurrentQueue<string> lines = new();

    public IReadOnlyCollection<string> All => lines;

    public void Add(string line) => lines.Enqueue(line);

    public bool Has(string node, params string[] parts) =>
        lines.Any(line =>
            line.StartsWith(node, StringComparison.Ordinal)
            && Array.TrueForAll(parts, part => line.Contains(part, StringComparison.Ordinal)));
}
