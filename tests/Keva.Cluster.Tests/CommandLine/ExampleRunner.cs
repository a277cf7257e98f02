using System.Globalization;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.CommandLine;

/// <summary>
/// Runs examples in the directory of a cluster's keva.toml, each as a line in one and the same shell. The examples name the addresses of
/// the sample's nodes; the nodes under test have other ones.
/// </summary>
internal sealed class ExampleRunner
{
    private const int FirstKevaPort = 3700;
    private const int FirstUserPort = 3800;

    // Each line runs in a shell of its own, which knows the variables that earlier lines have exported.
    private const string Session = "[ -f .exported ] && . ./.exported\n";

    private readonly ClusterUnderTest cluster;
    private int directories;

    public ExampleRunner(ClusterUnderTest cluster)
    {
        this.cluster = cluster;
        Environment = new Dictionary<string, string>
        {
            ["KEVA_ADDRESS"] = cluster.Nodes[0].Url,

            // Makes the started processes exit when the tests do.
            ["KEVA_STOP_WITH_INPUT"] = "1",
        };
    }

    public IReadOnlyDictionary<string, string> Environment { get; }

    public Task<ProgramResult> RunAsync(string example) => BashCommand.RunAsync(
        $"{Session}trap 'export -p > .exported' EXIT\n{Localize(example)}",
        cluster.DirectoryPath,
        new Dictionary<string, string> { ["KEVA_ADDRESS"] = cluster.Nodes[0].Url });

    /// <summary>Starts an example that runs until it is stopped.</summary>
    public KevaProcess Start(string example) => KevaProcess.Start(
        ["-c", $"{Session}exec {Localize(example)}"],
        Environment.Append(new("PATH", BashCommand.Path)).ToDictionary(),
        cluster.DirectoryPath,
        program: "bash");

    /// <summary>A directory with a keva.toml of three nodes that do not run.</summary>
    public string NewDirectory()
    {
        var path = Path.Combine(cluster.DirectoryPath, string.Create(CultureInfo.InvariantCulture, $"place{++directories}"));
        Directory.CreateDirectory(path);
        var nodes = Enumerable.Range(1, 3).Select(number => string.Create(
            CultureInfo.InvariantCulture,
            $"[[node]]\nidentity='host{number}'\naddress='127.0.0.1'\nkeva_port={FreePorts.Next()}\nuser_port={FreePorts.Next()}\n"));
        File.WriteAllText(Path.Combine(path, "keva.toml"), string.Join('\n', nodes));
        return path;
    }

    /// <summary>An example that starts a node gets free ports, because its usual ports may be in use on this machine.</summary>
    public string WithOwnAddresses(string example, string path)
    {
        var ports = FreePorts.NextRange(3).ToString(CultureInfo.InvariantCulture);
        return Localize(example
            .Replace("127.0.0.1:3703", $"127.0.0.1:{FreePorts.Next()}", StringComparison.Ordinal)
            .Replace("127.0.0.1:3803", $"127.0.0.1:{FreePorts.Next()}", StringComparison.Ordinal)
            .Replace("--base-port 4700", $"--base-port {ports}", StringComparison.Ordinal)) + (example, path) switch
            {
                ("keva start", _) => $" --keva-address 127.0.0.1:{FreePorts.Next()} --user-address 127.0.0.1:{FreePorts.Next()}",
                (_, "keva dev") when !example.Contains("--base-port", StringComparison.Ordinal) => $" --base-port {ports}",
                _ => "",
            };
    }

    private string Localize(string example)
    {
        example = example.Replace("/backup/", $"{cluster.DirectoryPath}/backup/", StringComparison.Ordinal);
        for (var i = 0; i < cluster.Nodes.Length; i++)
        {
            var node = cluster.Nodes[i];
            example = example
                .Replace(AddressOf(FirstKevaPort + i), AddressOf(node.PeerPort), StringComparison.Ordinal)
                .Replace(AddressOf(FirstUserPort + i), AddressOf(node.UserPort), StringComparison.Ordinal);
        }

        return example;
    }

    private static string AddressOf(int port) => string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{port}");
}
