using System.Globalization;
using System.Text;
using Keva.Benchmarks.Hosts;
using Keva.Cluster.Tests.Harness.Network;

namespace Keva.Cluster.Tests.Harness;

/// <summary>
/// A cluster as an operator makes one: a keva.toml, and a process of the program for each node in it. Disposing it
/// kills every process, removes every file, and gives the nodes' logs to the test's output.
/// </summary>
internal sealed class ClusterUnderTest : IAsyncDisposable
{
    private const int MaxLogCharacters = 6_000;

    private static readonly string[] FixedAddresses = ["membership.fixed-addresses=on"];

    private readonly TemporaryDirectory directory = new();
    private readonly string[] settings;
    private readonly string? name;
    private readonly NetworkUnderTest? network;
    private readonly HostNetwork? hosts;
    private string security = "";

    /// <param name="output">Where the logs go in the end.</param>
    /// <param name="size">How many nodes.</param>
    /// <param name="settings">Settings of all nodes, as for <c>--set</c>. They override <see cref="ElectionTimeouts.Relaxed"/>.</param>
    /// <param name="directoryOf">Where a node keeps its data; <c>workdir1</c> and so on in <see cref="DirectoryPath"/> if null.</param>
    /// <param name="canBeCut">Whether the nodes reach each other through <see cref="Network"/>.</param>
    /// <param name="program">See <see cref="NodeUnderTest.Program"/>.</param>
    /// <param name="name">The cluster's name in the configuration file; the file has none if null.</param>
    /// <param name="onHosts">Whether each node runs on its own host of <see cref="Hosts"/>.</param>
    public ClusterUnderTest(
        ITestOutputHelper output,
        int size = 3,
        string[]? settings = null,
        Func<string, string?>? directoryOf = null,
        bool canBeCut = false,
        string? program = null,
        string? name = null,
        bool onHosts = false)
    {
        Output = output;
        this.name = name;
        this.settings = [.. ElectionTimeouts.Relaxed, .. settings ?? [], .. canBeCut ? FixedAddresses : []];
        ConfigFile = directory.Sub("keva.toml");
        hosts = onHosts ? new HostNetwork() : null;
        ClientSide = new ClientSide(hosts?.Client);
        Nodes = Enumerable.Range(1, size)
            .Select(number => (Name: $"host{number}", Directory: directory.Sub($"workdir{number}")))
            .Select(node => new NodeUnderTest(
                node.Name,
                canBeCut ? directory.Sub($"{node.Name}.toml") : ConfigFile,
                directoryOf?.Invoke(node.Name) ?? node.Directory,
                this.settings,
                hosts?.Add())
            { Program = program, ClientSide = ClientSide })
            .ToArray();
        network = canBeCut ? new NetworkUnderTest(Nodes) : null;
        WriteConfiguration();
    }

    /// <summary>The directory that has the configuration file.</summary>
    public string DirectoryPath => directory.Path;

    /// <summary>The configuration file that all nodes share. If the network can be cut, each node has its own file instead.</summary>
    public string ConfigFile { get; }

    /// <summary>The nodes from the configuration file and the nodes added later.</summary>
    public NodeUnderTest[] Nodes { get; private set; }

    public NetworkUnderTest Network => network ?? throw new InvalidOperationException("the network of this cluster cannot be cut");

    public HostNetwork Hosts => hosts ?? throw new InvalidOperationException("this cluster does not run on test hosts");

    public ClientSide ClientSide { get; }

    /// <summary>Gets the logs at disposal; null while no test has the cluster.</summary>
    public ITestOutputHelper? Output { get; set; }

    /// <summary>Set by <see cref="SharedClusters"/>. If this returns true, disposal leaves the cluster running for another test.</summary>
    public Func<Task<bool>>? TryPassOn { get; set; }

    public IEnumerable<NodeUnderTest> Running => Nodes.Where(node => node.IsRunning);

    public NodeUnderTest this[string name] => Nodes.Single(node => node.Name == name);

    /// <summary>Starts a cluster and waits until it is ready.</summary>
    public static async Task<ClusterUnderTest> StartAsync(
        ITestOutputHelper output,
        int size = 3,
        string[]? settings = null,
        Func<string, string?>? directoryOf = null,
        bool canBeCut = false,
        string? program = null,
        string? name = null,
        bool onHosts = false)
    {
        var cluster = new ClusterUnderTest(output, size, settings, directoryOf, canBeCut, program, name, onHosts);
        try
        {
            cluster.StartAll();
            await cluster.WaitUntilReadyAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>
    /// Adds a node that no configuration file lists, without starting it. Without seeds, it will form a single-node cluster.
    /// </summary>
    public NodeUnderTest Add(string name, params NodeUnderTest[] seeds)
    {
        var node = new NodeUnderTest(name, configFile: null, directory.Sub($"{name}-{Nodes.Length}"), settings, hosts?.Add())
        {
            ClientSide = ClientSide,
            Seeds = [.. seeds.Select(seed => seed.PeerAddress)],
        };
        Nodes = [.. Nodes, node];
        return node;
    }

    /// <summary>Writes the nodes' configuration files. Call it again after ports have changed.</summary>
    public void WriteConfiguration()
    {
        foreach (var files in Nodes.Where(node => node.ConfigFile is not null).GroupBy(node => node.ConfigFile!, StringComparer.Ordinal))
        {
            File.WriteAllText(files.Key, ConfigurationFor(files.First()));
        }
    }

    /// <summary>Sets up TLS for the nodes of <see cref="ConfigFile"/>, and for their clients. Call it before they start.</summary>
    public async Task UseTlsAsync()
    {
        var created = await KevaProcess.RunAsync(["cert", "create", "certs", "--config-file", ConfigFile], directory: DirectoryPath);
        Assert.True(created.ExitCode == 0, created.Errors);
        security = await File.ReadAllTextAsync(directory.Sub("certs/security.toml"));
        ClientSide.AuthorityFile = directory.Sub("certs/ca.pem");
        WriteConfiguration();
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(ConfigFile, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        }
    }

    public void StartAll()
    {
        foreach (var node in Nodes)
        {
            node.Start();
        }
    }

    /// <summary>Waits until each running node is ready.</summary>
    public async Task WaitUntilReadyAsync()
    {
        foreach (var node in Running.ToArray())
        {
            await node.WaitUntilReadyAsync();
        }
    }

    /// <summary>The leader, once all running nodes agree on who that is.</summary>
    public Task<NodeUnderTest> LeaderAsync() =>
        Eventually.ResultOfAsync(
            async () =>
            {
                var views = await Task.WhenAll(Running.Select(node => node.Client.ClusterAsync()));
                var leader = views[0].Leader;
                return leader is not null && views.All(view => view.Leader == leader) && this[leader].IsRunning
                    ? this[leader]
                    : null;
            },
            "all running nodes know the same leader");

    /// <summary>
    /// Transfers leadership to this node unless it already leads. The first leader depends on how fast each node started.
    /// </summary>
    public async Task MakeLeaderAsync(NodeUnderTest node)
    {
        if (await LeaderAsync() != node)
        {
            await node.DoAsync("cluster", "transfer", node.Name);
            Assert.Same(node, await LeaderAsync());
        }
    }

    /// <summary>Creates a space for each prefix. All replicas serve afterwards.</summary>
    public async Task CreateSpacesAsync(params string[] prefixes)
    {
        // Older releases say "ready" before the others know it, and "created" before the last replica has started.
        var mayBeOlder = Nodes.Length > 1 && Nodes.Any(node => node.Program is not null);
        if (mayBeOlder)
        {
            await Nodes[0].WaitUntilMembersServeAsync();
        }

        foreach (var prefix in prefixes)
        {
            var created = await Nodes[0].Client.SendAsync(HttpMethod.Put, $"/v1/spaces/{prefix}");
            Assert.True(created.IsSuccess, created.Text);
        }

        if (mayBeOlder)
        {
            await Task.WhenAll(Running.Select(node => node.WaitUntilOwnReplicasServeAsync()));
        }
    }

    public NodeUnderTest[] AllBut(params NodeUnderTest[] nodes) => Nodes.Except(nodes).ToArray();

    public async ValueTask DisposeAsync()
    {
        foreach (var node in Nodes)
        {
            var log = node.Log;
            Output?.WriteLine($"--- {node.Name} ({node.Url}), {log.Length} characters of log");
            Output?.WriteLine(log.Length <= MaxLogCharacters ? log : "..." + log[^MaxLogCharacters..]);
        }

        if (TryPassOn is not null && await TryPassOn())
        {
            return;
        }

        foreach (var node in Nodes)
        {
            await node.DisposeAsync();
        }

        if (network is not null)
        {
            await network.DisposeAsync();
        }

        hosts?.Dispose();
        directory.Dispose();
    }

    /// <summary>A configuration that lists all nodes with the addresses at which the given node reaches them.</summary>
    private string ConfigurationFor(NodeUnderTest reader)
    {
        var text = new StringBuilder(name is null ? "" : $"[cluster]\nname='{name}'\n\n");
        foreach (var node in Nodes.Where(node => node.ConfigFile is not null))
        {
            var port = network?.PortOf(node, from: reader) ?? node.PeerPort;
            text.Append(
                CultureInfo.InvariantCulture,
                $"[[node]]\nidentity='{node.Name}'\naddress='{node.Address}'\nkeva_port='{port}'\nuser_port={node.UserPort}\n\n");
        }

        return text.Append(security).ToString();
    }
}
