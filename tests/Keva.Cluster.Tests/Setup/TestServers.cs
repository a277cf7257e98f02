using System.Globalization;
using Keva.Benchmarks.Hosts;
using Keva.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Keva.Cluster.Tests.Setup;

/// <summary>
/// A workstation and servers, on test hosts. Each server also has its own users, processes and system directories. The scripts in
/// <c>Tools</c> stand in for SSH and systemd.
/// </summary>
internal sealed class TestServers : IAsyncDisposable
{
    /// <summary>Where a server sees the directory of the program under test.</summary>
    public const string BuildDirectory = "/srv";

    private readonly HostNetwork network = new();
    private readonly TemporaryDirectory root = new();
    private readonly Dictionary<string, KevaProcess> servers = new(StringComparer.Ordinal);
    private readonly ITestOutputHelper output;

    public TestServers(ITestOutputHelper output)
    {
        this.output = output;
        Workstation = Directory.CreateDirectory(root.Sub("workstation")).FullName;
        Directory.CreateDirectory(root.Sub("tools"));
        foreach (var tool in Directory.GetFiles(Repository.PathOf("tests/Keva.Cluster.Tests/Setup/Tools")))
        {
            File.Copy(tool, root.Sub($"tools/{Path.GetFileName(tool)}"));
        }
    }

    /// <summary>The directory of the workstation's shell.</summary>
    public string Workstation { get; }

    public TestHost Client => network.Client;

    /// <returns>The new server's address.</returns>
    public async Task<string> AddAsync(string name)
    {
        var host = network.Add();
        var directory = Directory.CreateDirectory(root.Sub(name)).FullName;
        string[] boot = [root.Sub("tools/boot"), directory, Path.GetDirectoryName(KevaProcess.ProgramPath)!];
        var first = servers[name] = KevaProcess.Start(["--mount-proc", "--pid", "--kill-child", .. boot], program: "unshare", host: host);
        await Eventually.BecomesTrueAsync(() => first.HasExited || first.Output.Length > 0, $"{name} has booted");
        Assert.True(first.Output.StartsWith("booted", StringComparison.Ordinal), first.Errors);

        // Without this file, no command can reach the server. So none runs in this machine's own system directories.
        root.WriteFile($"{name}/pid", first.Id.ToString(CultureInfo.InvariantCulture));
        return host.Address;
    }

    /// <summary>Runs commands on the workstation, up to the first failure. Exported variables last until the next call.</summary>
    public async Task<ProgramResult> TryRunAsync(string script)
    {
        var environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["PATH"] = $"{root.Sub("tools")}:{Environment.GetEnvironmentVariable("PATH")}",
            ["SERVERS"] = root.Path,
            ["no_proxy"] = "*",
        };
        var session = $"[ ! -f .exported ] || . ./.exported\n{script}\nexport -p >.exported";
        await using var shell = KevaProcess.Start(["-ec", $"exec </dev/null\n{session}"], environment, Workstation, null, "bash", Client);
        var result = await shell.WaitForEndAsync(3 * Eventually.Deadline);
        output.WriteLine($"$ {script}\n{result.Output}{result.Errors}");
        return result;
    }

    public async Task<string> RunAsync(string script)
    {
        var result = await TryRunAsync(script);
        Assert.True(result.ExitCode == 0, $"$ {script}\nexits with {result.ExitCode}: {result.Errors}");
        return result.Output;
    }

    public string LogOf(string name) => root.Sub($"{name}/home/keva.log") is var log && File.Exists(log) ? File.ReadAllText(log) : "";

    public async ValueTask DisposeAsync()
    {
        foreach (var (name, first) in servers)
        {
            await first.DisposeAsync();
            output.WriteLine($"--- {name}\n{LogOf(name)}");
        }

        network.Dispose();
        root.Dispose();
    }
}
