using System.Globalization;
using System.Text;
using Keva.Benchmarks.Servers;
using Keva.Client;
using Keva.Tests;

namespace Keva.Benchmarks.Soak;

/// <summary>
/// The processes and files of a soak: five nodes with TLS, tokens, spread keys, quotas, versions and backups, and a follower of the
/// backups. The files stay, so a later soak can continue from them.
/// </summary>
internal sealed class SoakCluster : IAsyncDisposable
{
    public const int Size = 5;
    public const string Cache = "cache/";
    public const string Settings = "settings/";
    public const string Uploads = "uploads/";
    public const int UploadsQuotaBytes = 1024 * 1024;

    // Backups and changes reach these limits within the first minutes.
    private const string KeptBackups = "3";
    private const string MaxChanges = "256MiB";

    public static readonly TimeSpan CommandDeadline = TimeSpan.FromMinutes(10);

    // The nodes stop when their input ends, even if the benchmark is killed.
    private static readonly Dictionary<string, string> StopWithBenchmark = new(StringComparer.Ordinal) { ["KEVA_STOP_WITH_INPUT"] = "1" };

    private readonly string program;
    private readonly string directory;

    /// <exception cref="BenchmarkException">The directory has other files than those of a soak.</exception>
    public SoakCluster(string program, string directory, Action<string>? onDeath)
    {
        this.program = program;
        this.directory = directory;
        Record = SoakRecord.Read(directory) ?? new SoakRecord([.. Enumerable.Range(0, 2 * Size).Select(_ => FreePorts.Next())]);
        Nodes =
        [
            .. Record.Ports.Chunk(2).Select((ports, index) =>
                new ServerNode(FormattableString.Invariant($"keva{index + 1}"), directory, ports[0], ports[1]) { OnDeath = onDeath }),
        ];
        Follower = new ServerNode("follower", directory, port: 0, peerPort: 0) { OnDeath = onDeath };
    }

    public SoakRecord Record { get; private set; }

    public bool IsNew => Record.Runs == 0;

    public ServerNode[] Nodes { get; }

    public ServerNode Follower { get; }

    public string[] Urls => [.. Nodes.Select(UrlOf)];

    public string Certificates => PathOf("certs");

    public string AuthorityFile => Path.Combine(Certificates, "ca.pem");

    public string AdminTokenFile => PathOf("admin.token");

    private string ConfigFile => PathOf("keva.toml");

    public static string UrlOf(ServerNode node) => $"https://{node.UserAddress}";

    public static string BackupsOf(ServerNode node) => node.DataDirectory + "-backups";

    public string PathOf(string name) => Path.Combine(directory, name);

    public void Save(SoakRecord record)
    {
        record.Write(directory);
        Record = record;
    }

    /// <summary>Writes the settings and the certificates of a new cluster.</summary>
    public async Task PrepareAsync(CancellationToken cancellation)
    {
        Directory.CreateDirectory(directory);
        var text = new StringBuilder();
        foreach (var node in Nodes)
        {
            text.Append(
                CultureInfo.InvariantCulture,
                $"[[node]]\nidentity='{node.Name}'\naddress='{node.Address}'\nkeva_port={node.PeerPort}\nuser_port={node.Port}\n");
        }

        await File.WriteAllTextAsync(ConfigFile, text.ToString(), cancellation);
        await RunAsync(["cert", "create", Certificates, "--config-file", ConfigFile], cancellation);
        text.Append(await File.ReadAllTextAsync(Path.Combine(Certificates, "security.toml"), cancellation));
        await File.WriteAllTextAsync(ConfigFile, text.ToString(), cancellation);
    }

    /// <summary>Creates the tokens, the rule for versions, and the parts of a new cluster.</summary>
    public async Task SetUpAsync(CancellationToken cancellation)
    {
        await RunAsync(
            [
                "token", "create", "admin", "--allow", "admin", "--bootstrap", "--working-directory", Nodes[0].DataDirectory,
                "--output", AdminTokenFile, "--address", Urls[0], "--ca", AuthorityFile,
            ],
            cancellation);
        await AskAsync(["token", "create", "application", "--allow", "write:*", "--output", PathOf("application.token")], cancellation);
        await AskAsync(["token", "create", "follower", "--allow", "backup", "--output", PathOf("follower.token")], cancellation);
        await AskAsync(["kv", "versions", "keep", Settings, "--max-bytes", "1MiB"], cancellation);
        await AskAsync(["spread", "--parts", "3", "--keep", Settings, "--keep", Uploads, "--keep", "queue/", "--yes"], cancellation);
    }

    public void Start(ServerNode node)
    {
        string[] settings =
        [
            FormattableString.Invariant($"store.quotas={Uploads}={UploadsQuotaBytes},{Cache}=4MiB,queue/=16MiB"),
            $"store.evict-prefixes={Cache}",
            $"backup.directory={Directory.CreateDirectory(BackupsOf(node)).FullName}",
            "backup.interval=1m",
            $"backup.keep={KeptBackups}",
            "backup.changes=on",
            $"backup.changes-max-bytes={MaxChanges}",
        ];
        node.Start(
            program,
            [
                "start", "--config-file", ConfigFile, "--node-identity", node.Name, "--working-directory", node.DataDirectory,
                .. settings.SelectMany(setting => new[] { "--set", setting }),
            ],
            StopWithBenchmark);
    }

    public void StartFollower() => Follower.Start(
        program,
        [
            "backup", "follow", Follower.DataDirectory, "--name", "soak", "--keep", KeptBackups, "--changes-max-bytes", MaxChanges,
            .. Connection(PathOf("follower.token")),
        ]);

    /// <param name="token">Null for the application's token.</param>
    public KevaClient Connect(string addresses, string? token = null) => new(new KevaClientOptions
    {
        Addresses = addresses,
        AuthorityFile = AuthorityFile,
        Token = token ?? File.ReadAllText(PathOf("application.token")).Trim(),
    });

    /// <summary>Runs a command that needs no node, and returns its output.</summary>
    /// <exception cref="BenchmarkException">The command has failed.</exception>
    public Task<string> RunAsync(string[] arguments, CancellationToken cancellation) =>
        ProgramOutput.CaptureAsync(program, arguments, cancellation).WaitAsync(CommandDeadline, cancellation);

    /// <summary>Runs a command against the cluster, as its admin, and returns its output.</summary>
    /// <exception cref="BenchmarkException">The command has failed.</exception>
    public Task<string> AskAsync(string[] arguments, CancellationToken cancellation) =>
        RunAsync([.. arguments, .. Connection(AdminTokenFile)], cancellation);

    /// <summary>Like <see cref="AskAsync"/>, for a command that may fail.</summary>
    public Task<ProgramOutput> TryAskAsync(string[] arguments, CancellationToken cancellation) =>
        ProgramOutput.RunAsync(program, [.. arguments, .. Connection(AdminTokenFile)], cancellation);

    public async ValueTask DisposeAsync()
    {
        foreach (var process in Nodes.Prepend(Follower))
        {
            await process.KillAsync();
            process.Dispose();
        }
    }

    private string[] Connection(string tokenFile) =>
        ["--address", string.Join(',', Urls), "--ca", AuthorityFile, "--token-file", tokenFile];
}
