using System.Globalization;
using System.Text;
using Keva.Benchmarks.Hosts;
using Keva.Tests;

namespace Keva.Cluster.Tests.Harness;

/// <summary>One node of a <see cref="ClusterUnderTest"/>: a name, two ports, a directory, and at times a process.</summary>
/// <param name="name">Its name.</param>
/// <param name="configFile">The keva.toml that lists it; null if none does.</param>
/// <param name="directory">Where it keeps its data.</param>
/// <param name="settings">What is set for each of its processes.</param>
/// <param name="host">The test host on which it runs, if any.</param>
internal sealed class NodeUnderTest(
    string name, string? configFile, string directory, IReadOnlyList<string> settings, TestHost? host = null) : IAsyncDisposable
{
    // A node writes these files in full at each start. At the default sizes, hundreds of nodes would keep the disk needlessly busy.
    private static readonly string[] SmallFiles = ["journal.wal-bytes=4MiB", "journal.reserve-bytes=1MiB"];

    // Saving changes adds reads, syncs and checkpoints, which many tests count. An older release would take the word for a folder's name.
    private static readonly string[] NoBackups = ["backup.directory=none"];

    // The SQL journal's libraries are compiled while the node starts. That needs several times the processor time of any other start.
    private static readonly TimeSpan StartWithSqlJournal = 3 * Eventually.Deadline;

    private readonly StringBuilder earlierLogs = new();
    private readonly StringBuilder earlierOutput = new();
    private KevaProcess? process;
    private NodeClient? client;

    public string Name { get; } = name;

    public string? ConfigFile { get; } = configFile;

    public TestHost Host => host ?? throw new InvalidOperationException($"{Name} does not run on a test host");

    public string Address => host?.Address ?? "127.0.0.1";

    public ClientSide ClientSide { get; init; } = new();

    public int PeerPort { get; private set; } = FreePorts.Next();

    public int UserPort { get; private set; } = FreePorts.Next();

    /// <summary>Where nodes reach it, <c>host:port</c>.</summary>
    public string PeerAddress => string.Create(CultureInfo.InvariantCulture, $"{Address}:{PeerPort}");

    /// <summary>The addresses that its next process is told to <c>--join</c>.</summary>
    public IReadOnlyList<string> Seeds { get; set; } = [];

    /// <summary>How many files its next process may have open; as many as the tests if null.</summary>
    public int? OpenFiles { get; set; }

    /// <summary>Additional environment variables for the node's next process.</summary>
    public IReadOnlyDictionary<string, string>? Environment { get; set; }

    /// <summary>Another program than <c>keva</c> that takes the same options.</summary>
    public string? Program { get; set; }

    /// <summary>
    /// Whether its next process gets <c>--new-cluster</c>. The first one does, so that no test waits while its founders listen for a former
    /// cluster. Another <see cref="Program"/> may not know the option, and never gets it.
    /// </summary>
    public bool HasNewClusterOption { get; set; } = true;

    /// <summary>Where it keeps its data.</summary>
    public string DataDirectory { get; } = directory;

    /// <summary>Where the next process serves etcd's clients; null if it does not.</summary>
    public string? EtcdAddress { get; set; }

    public string Url => string.Create(CultureInfo.InvariantCulture, $"{ClientSide.Scheme}://{Address}:{UserPort}");

    public NodeClient Client => client ??= new NodeClient(Url, ClientSide);

    public bool IsRunning => process is { HasExited: false };

    /// <summary>The process while there is one.</summary>
    public KevaProcess Process => process ?? throw new InvalidOperationException($"{Name} was not started");

    /// <summary>The node's log, across all restarts.</summary>
    public string Log =>
        earlierLogs + (process?.Errors ?? "")
        + string.Join('\n', Output.Split('\n').Where(line => !line.StartsWith("runs ", StringComparison.Ordinal)));

    /// <summary>The node's standard output, across all restarts.</summary>
    public string Output => earlierOutput + (process?.Output ?? "");

    public void Start(params string[] moreSettings)
    {
        KeepLogs();
        string[] place = ConfigFile is { } file
            ? ["--config-file", file]
            : ["--keva-address", PeerAddress, "--user-address", string.Create(CultureInfo.InvariantCulture, $"{Address}:{UserPort}")];
        string[] seeds = Seeds.Count > 0 ? ["--join", string.Join(',', Seeds)] : [];
        string[] etcd = EtcdAddress is { } address ? ["--etcd-address", address] : [];
        var isPresentRelease = Program is null || Program == KevaProcess.OrdinaryPath || Program == KevaProcess.NativePath;
        var defaults = SmallFiles.Concat(isPresentRelease ? NoBackups : []);
        string[] founding = HasNewClusterOption && isPresentRelease ? ["--new-cluster"] : [];
        HasNewClusterOption = false;
        process = KevaProcess.Start(
            [
                "start", "--node-identity", Name, "--working-directory", DataDirectory, .. place, .. seeds, .. founding, .. etcd,
                .. defaults.Concat(settings).Concat(moreSettings).SelectMany(setting => new[] { "--set", setting }),
            ],
            openFiles: OpenFiles,
            environment: Environment,
            program: Program,
            host: host);
    }

    /// <summary>Takes over a process that somebody else has started for this node.</summary>
    public void Adopt(KevaProcess started)
    {
        KeepLogs();
        process = started;
    }

    /// <summary>Picks new ports for the node's next process. Rewrite any keva.toml that lists the node afterwards.</summary>
    public void TakeOtherPorts()
    {
        client?.Dispose();
        client = null;
        (PeerPort, UserPort) = (FreePorts.Next(), FreePorts.Next());
    }

    /// <summary>Swaps the ports of two nodes for their next processes. Rewrite any keva.toml that lists the nodes afterwards.</summary>
    public void SwapPortsWith(NodeUnderTest other)
    {
        foreach (var node in new[] { this, other })
        {
            node.client?.Dispose();
            node.client = null;
        }

        (PeerPort, UserPort, other.PeerPort, other.UserPort) = (other.PeerPort, other.UserPort, PeerPort, UserPort);
    }

    /// <summary>Deletes all of the node's data, including its identity. The node must be stopped.</summary>
    public void Wipe() => Directory.Delete(DataDirectory, recursive: true);

    /// <summary>The reason that the node gives for not being ready; null if it is ready.</summary>
    public async Task<string?> NotReadyReasonAsync()
    {
        var ready = await Client.SendAsync(HttpMethod.Get, "/health/ready");
        return ready.IsSuccess ? null : ready.Text;
    }

    /// <summary>Runs <c>keva</c> against this node, for an operator.</summary>
    public Task<ProgramResult> OperateAsync(params string[] command) => ClientSide.RunAsync([.. command, "--address", Url]);

    public async Task<ProgramResult> StopAsync()
    {
        Process.Send(UnixSignal.Terminate);
        return await Process.WaitForEndAsync();
    }

    public Task KillAsync() => Process.KillAsync();

    /// <summary>Returns when the process has stopped.</summary>
    public void Pause() => Process.Send(UnixSignal.Stop);

    public void Resume() => Process.Send(UnixSignal.Continue);

    /// <summary>Waits until the node is ready, and would pass a write on.</summary>
    public async Task WaitUntilReadyAsync(TimeSpan? deadline = null)
    {
        try
        {
            await Eventually.BecomesTrueAsync(
                async () => IsRunning
                    ? await Client.IsReadyAsync() && await Client.KnowsTokensAsync()
                    : throw new InvalidOperationException($"{Name} has ended; it said: {Process.Errors}"),
                $"{Name} is ready",
                deadline ?? (settings.Contains("journal.plugin=sql") ? StartWithSqlJournal : null));
        }
        catch (TimeoutException exception)
        {
            throw new TimeoutException(
                $"{exception.Message}; the end of its log:\n{string.Join('\n', Process.Errors.Split('\n').TakeLast(8))}", exception);
        }
    }

    /// <summary>Waits for a line of the present process. A line from before a restart says nothing about that process.</summary>
    public Task WaitForLogAsync(string text, TimeSpan? deadline = null) => Eventually.BecomesTrueAsync(
        () => (Process.Errors + Process.Output).Contains(text, StringComparison.Ordinal), $"{Name} logs '{text}'", deadline);

    public async ValueTask DisposeAsync()
    {
        client?.Dispose();
        if (process is not null)
        {
            await process.DisposeAsync();
        }
    }

    private void KeepLogs()
    {
        if (process is not null)
        {
            earlierLogs.Append(process.Errors);
            earlierOutput.Append(process.Output.AsSpan(0, process.Output.LastIndexOf('\n') + 1));
        }
    }
}
