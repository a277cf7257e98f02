using System.Globalization;
using Keva.Benchmarks.Hosts;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Setup;

/// <summary>
/// A workstation and servers, on test hosts. Each server also has its own users, processes and system directories. The scripts in
/// <c>Tools</c> stand in for SSH and systemd. With those in <c>SystemdTools</c>, each server boots Debian with the real systemd.
/// </summary>
internal sealed class TestServers : IAsyncDisposable
{
    /// <summary>Where a server sees the directory of the program under test.</summary>
    public const string BuildDirectory = "/srv";

    private readonly HostNetwork network = new();
    private readonly TemporaryDirectory root = new();
    private readonly Dictionary<string, KevaProcess> servers = new(StringComparer.Ordinal);
    private readonly ITestOutputHelper output;
    private readonly string? image;

    /// <param name="output">Receives all commands, and the logs of the nodes.</param>
    /// <param name="image">The directory that the servers boot; null for servers without systemd.</param>
    public TestServers(ITestOutputHelper output, string? image = null)
    {
        this.output = output;
        this.image = image;
        Workstation = Directory.CreateDirectory(root.Sub("workstation")).FullName;
        Directory.CreateDirectory(root.Sub("tools"));
        string[] folders = image is null ? ["Tools"] : ["Tools", "SystemdTools"];
        foreach (var tool in folders.SelectMany(folder => Directory.GetFiles(Repository.PathOf("tests/Keva.Cluster.Tests/Setup", folder))))
        {
            File.Copy(tool, root.Sub($"tools/{Path.GetFileName(tool)}"), overwrite: true);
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
        string[] boot = [root.Sub("tools/boot"), directory, image ?? Path.GetDirectoryName(KevaProcess.ProgramPath)!];
        var first = servers[name] = KevaProcess.Start(["--mount-proc", "--pid", "--kill-child", .. boot], program: "unshare", host: host);
        if (image is not null)
        {
            await Eventually.BecomesTrueAsync(
                async () => first.HasExited || (await AskAsync(name, "systemctl is-system-running")).Trim() == "running",
                $"{name} has booted",
                pause: Eventually.ProgramPollInterval);
            Assert.False(first.HasExited, first.Errors);
            return host.Address;
        }

        await Eventually.BecomesTrueAsync(() => first.HasExited || first.Output.Length > 0, $"{name} has booted");
        Assert.True(first.Output.StartsWith("booted", StringComparison.Ordinal), first.Errors);

        // Without this file, no command can reach the server. So none runs in this machine's own system directories.
        root.WriteFile($"{name}/pid", first.Id.ToString(CultureInfo.InvariantCulture));
        return host.Address;
    }

    /// <summary>Runs commands on the workstation, up to the first failure. Exported variables last until the next call.</summary>
    public async Task<ProgramResult> TryRunAsync(string script)
    {
        var session = $"[ ! -f .exported ] || . ./.exported\n{script}\nexport -p >.exported";
        await using var shell = StartShell($"exec </dev/null\n{session}");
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

    public Task<string> LogOfAsync(string name) => AskAsync(name, image is null ? "cat keva.log" : "journalctl --unit keva");

    public async ValueTask DisposeAsync()
    {
        foreach (var (name, first) in servers)
        {
            output.WriteLine($"--- {name}\n{await LogOfAsync(name)}");
            await first.DisposeAsync();
        }

        // A cgroup can be deleted only after its last process has ended.
        var lists = servers.Keys.Select(name => root.Sub($"{name}/cgroups")).Where(File.Exists);
        foreach (var cgroup in lists.SelectMany(File.ReadAllLines))
        {
            await Eventually.BecomesTrueAsync(() => DeleteCgroup(cgroup), $"{cgroup} is deleted");
        }

        network.Dispose();
        root.Dispose();
    }

    private static bool DeleteCgroup(string path)
    {
        Array.ForEach(Directory.GetDirectories(path), child => DeleteCgroup(child));
        Directory.Delete(path);
        return true;
    }

    /// <summary>Returns the output of a command on a server, even if the command fails. The test's output does not show it.</summary>
    private async Task<string> AskAsync(string name, string command)
    {
        await using var shell = StartShell($"ssh root@{name} '{command}' </dev/null");
        return (await shell.WaitForEndAsync()).Output;
    }

    private KevaProcess StartShell(string script)
    {
        var environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["PATH"] = $"{root.Sub("tools")}:{Environment.GetEnvironmentVariable("PATH")}",
            ["SERVERS"] = root.Path,
            ["no_proxy"] = "*",
        };
        return KevaProcess.Start(["-ec", script], environment, Workstation, null, "bash", Client);
    }
}
