using System.Diagnostics;
using System.Globalization;
using System.Text;
using Keva.Cli.Connection;
using Keva.Cli.Printing;
using Keva.Client;
using Keva.Journal.Directories;
using Keva.Journal.Storage;
using Keva.Node.Http.Answers;

namespace Keva.Cli.Hosting;

/// <summary>
/// Represents one node of a local cluster, and controls the node's process. Closing the standard input of the process tells the node to
/// stop. That input also closes if the parent process dies, so no node outlives its parent.
/// </summary>
/// <param name="name">The node's name.</param>
/// <param name="peerPort">The port for other nodes.</param>
/// <param name="userPort">The port for clients.</param>
/// <param name="directory">The directory for the node's data.</param>
/// <param name="nodeCount">How many nodes share the machine's memory.</param>
internal sealed class DevNode(string name, int peerPort, int userPort, string directory, int nodeCount) : IDisposable
{
    private const string HeapLimitVariable = "DOTNET_GCHeapHardLimit";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private Process? process;
    private bool shouldJoin;

    public string Name => name;

    public int PeerPort => peerPort;

    public int UserPort => userPort;

    /// <summary>The port for etcd's clients; null if the node does not serve them.</summary>
    public int? EtcdPort { get; init; }

    public string Url => string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{userPort}");

    /// <summary>Null until <see cref="CheckReadyAsync"/> has found the node ready.</summary>
    public string? ClusterId { get; private set; }

    public string LogFile => directory + ".log";

    public int ProcessId => process!.Id;

    /// <summary>
    /// Whether the node ignores Ctrl-C. A terminal sends the resulting SIGINT not only to the running command, but also to its child
    /// processes.
    /// </summary>
    public bool IgnoresInterrupt { get; set; }

    public bool IsRunning => process is { HasExited: false };

    /// <summary>A human-readable description of how the process ended.</summary>
    public string ExitReason => process!.ExitCode switch
    {
        0 => "normally: it was stopped, or has left the cluster",
        > 128 and var code when !OperatingSystem.IsWindows() => string.Create(CultureInfo.InvariantCulture, $"by signal {code - 128}"),
        var code => string.Create(CultureInfo.InvariantCulture, $"with exit code {code}: {LastError ?? "see its log"}"),
    };

    private string? LastError => File.Exists(LogFile)
        ? File.ReadLines(LogFile).LastOrDefault(line => line.StartsWith("keva: ", StringComparison.Ordinal))?["keva: ".Length..]
        : null;

    /// <summary>Reads the data that the node stored in an earlier run, if there is any.</summary>
    /// <exception cref="WorkingDirectoryException">The data cannot be used, perhaps because the node is running.</exception>
    public void Inspect()
    {
        if (File.Exists(Path.Combine(directory, "node.json")))
        {
            using var data = WorkingDirectory.OpenExisting(directory);

            // If the node has ever been in a cluster, start it with the option to join. A node that has left the cluster needs that option
            // to rejoin, and a node that is still a member ignores the option.
            shouldJoin = data.Identity.IsFormed;
        }
    }

    public void Start(string configFile, IEnumerable<DevNode> others)
    {
        process?.Dispose();
        WorkingDirectory.Create(directory);
        var start = new ProcessStartInfo(Environment.ProcessPath!)
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardError = true,
            StandardErrorEncoding = Encoding.UTF8,
            Environment = { [NodeProcess.StopWithInputVariable] = "1" },
        };

        // Each node would otherwise plan with all memory of the machine.
        var share = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / nodeCount;
        if (!start.Environment.Keys.Any(variable => variable.StartsWith(HeapLimitVariable, StringComparison.Ordinal)))
        {
            start.Environment[HeapLimitVariable] = share.ToString("x", CultureInfo.InvariantCulture);
        }

        if (IgnoresInterrupt)
        {
            start.Environment[NodeProcess.IgnoreInterruptVariable] = "1";
        }

        // If this process was started as 'dotnet keva.dll', its program is dotnet, which needs the path of keva.dll.
        if (Path.GetFileNameWithoutExtension(Environment.ProcessPath) == "dotnet")
        {
            start.ArgumentList.Add(Environment.GetCommandLineArgs()[0]);
        }

        string[] seeds = shouldJoin
            ? [.. others.Select(other => string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{other.PeerPort}"))]
            : [];
        string[] join = seeds.Length > 0 ? ["--join", string.Join(',', seeds)] : ["--new-cluster"];
        foreach (var argument in new[] { "start", "--config-file", configFile, "--node-identity", name, "--working-directory", directory }
            .Concat(join))
        {
            start.ArgumentList.Add(argument);
        }

        process = Process.Start(start) ?? throw new InvalidOperationException($"{name} could not be started");
        CopyLog(process);
    }

    /// <summary>Waits until the process has ended and its log is complete.</summary>
    public Task WaitForExitAsync(CancellationToken cancellation) => process!.WaitForExitAsync(cancellation);

    /// <summary>If the node is ready, returns the leader that it knows. Otherwise, returns what the node is waiting for.</summary>
    public async Task<(string? Leader, string Reason)> CheckReadyAsync(CancellationToken cancellation)
    {
        using var connection = new NodeConnection(new NodeAddress(new Uri(Url), Url), Timeout);
        try
        {
            // This route needs no token, so it also works if the cluster requires tokens.
            using var response = await connection.OpenAsync(HttpMethod.Get, "/health/ready", cancellation);
            ClusterId = response.Headers.TryGetValues(KevaHeaders.Cluster, out var ids) ? ids.First() : null;
            return response.Headers.TryGetValues(KevaHeaders.Leader, out var leader)
                ? (Uri.UnescapeDataString(leader.First()), "")
                : (null, "nobody leads");
        }
        catch (KevaException exception)
        {
            return (null, exception.Code == KevaException.NoAnswer ? "it does not answer yet" : exception.Message);
        }
    }

    /// <summary>Sends one of the signals in <see cref="ProcessSignal"/> to the node's process, unless that process has ended.</summary>
    public void Send(int signal) => ProcessSignal.Send(process!, signal);

    public void RequestStop() => process?.StandardInput.Close();

    public void WaitUntilStopped(TimeSpan timeout)
    {
        if (process?.WaitForExit(timeout) == false)
        {
            Terminal.Error($"{name} did not stop in {timeout.TotalSeconds} s and was killed");
            process.Kill();
        }
    }

    public void Dispose() => process?.Dispose();

    private void CopyLog(Process source)
    {
        var file = PrivateFile.Open(LogFile, new() { Mode = FileMode.Append, Access = FileAccess.Write });
        var log = new StreamWriter(file) { AutoFlush = true };
        source.ErrorDataReceived += (_, line) =>
        {
            try
            {
                if (line.Data is null)
                {
                    log.Dispose();
                }
                else
                {
                    log.WriteLine(line.Data);
                }
            }
            catch (IOException)
            {
                // The disk may be full. A failure to write the log must stop neither the node nor this process.
            }
        };
        source.BeginErrorReadLine();
    }
}
