using System.Diagnostics;
using System.Threading.Channels;
using Keva.Cli.Connection;
using Keva.Cli.Printing;
using Keva.Journal.Directories;
using Keva.Node.Base;

namespace Keva.Cli.Hosting;

/// <summary>
/// Runs a local cluster for experiments, with each node in a separate process. The cluster keeps running when one of its processes ends.
/// </summary>
internal sealed class DevCluster : IDisposable
{
    /// <summary>A cluster needs this many nodes to stay available when one of them is killed.</summary>
    private const int MinNodesForFailover = 3;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan BackupTimeout = TimeSpan.FromSeconds(15);

    /// <summary>The command prints what it is waiting for only after it has waited this long.</summary>
    private static readonly TimeSpan ReportDelay = TimeSpan.FromSeconds(5);

    private readonly DevWorkspace workspace;
    private readonly DevNode[] nodes;

    /// <summary>
    /// Receives a node whenever that node's process ends. Receives null when the user presses Enter to restart the nodes that have exited.
    /// </summary>
    private readonly Channel<DevNode?> events = Channel.CreateUnbounded<DevNode?>();

    private DevRecord? record;

    private DevCluster(DevWorkspace workspace, int count, int basePort)
    {
        this.workspace = workspace;
        nodes = [.. Enumerable.Range(0, count)
            .Select(i => $"host{i + 1}")
            .Select((name, i) => new DevNode(name, basePort + i, basePort + 100 + i, Path.Combine(workspace.Directory, name), count)
            {
                EtcdPort = workspace.ServesEtcd ? basePort + 200 + i : null,
            })];
    }

    public IReadOnlyList<DevNode> Nodes => nodes;

    /// <summary>Runs a cluster until it is stopped, or until <paramref name="work"/> returns.</summary>
    /// <param name="workspace">The directory and the ports.</param>
    /// <param name="count">How many nodes there are.</param>
    /// <param name="basePort">The port on which the first node listens for other nodes.</param>
    /// <param name="work">
    /// A function to run against the cluster. The function returns the exit code, and may continue for a while after Ctrl-C. If this is
    /// null, the cluster runs until the user stops it.
    /// </param>
    /// <param name="cancellation">Stops the cluster.</param>
    public static async Task<int> RunAsync(
        DevWorkspace workspace,
        int count,
        int basePort,
        Func<DevCluster, CancellationToken, Task<int>>? work,
        CancellationToken cancellation)
    {
        using var signals = new StopSignals(cancellation);
        using var cluster = new DevCluster(workspace, count, basePort);
        Array.ForEach(cluster.nodes, node => node.IgnoresInterrupt = work is not null);
        try
        {
            return await cluster.workspace.PrepareAsync(cluster.nodes, signals.Token) ?? await cluster.ServeAsync(work, signals.Token);
        }
        catch (OperationCanceledException) when (signals.Token.IsCancellationRequested)
        {
            if (work is null)
            {
                return ExitCode.Ok;
            }

            Terminal.Error("stopped before the cluster was ready");
            return ExitCode.Undecided;
        }
        finally
        {
            cluster.Stop();
        }
    }

    public void Dispose() => Array.ForEach(nodes, node => node.Dispose());

    /// <summary>Restarts a node whose process has ended.</summary>
    /// <exception cref="WorkingDirectoryException">The node's data cannot be used.</exception>
    public void Restart(DevNode node, CancellationToken stop)
    {
        node.Inspect();
        Start(node, stop);
    }

    private async Task<int> ServeAsync(Func<DevCluster, CancellationToken, Task<int>>? work, CancellationToken stop)
    {
        Terminal.Line($"Starting a cluster of {nodes.Length}; its data and logs are in {workspace.Directory}.");
        Array.ForEach(nodes, node => Start(node, stop));
        var leader = await WaitForLeaderAsync(stop);
        if (leader is not null && work is null)
        {
            await WaitForBackupAsync(stop);

            // Another node may lead by now.
            leader = await WaitForLeaderAsync(stop);
        }

        if (leader is null)
        {
            return ExitCode.Failure;
        }

        Announce();
        DescribeNodes(leader);
        if (work is not null)
        {
            return await work(this, stop);
        }

        DescribeUsage(leader);
        var enter = new EnterKeyListener(() => events.Writer.TryWrite(null));
        await foreach (var ended in events.Reader.ReadAllAsync(stop))
        {
            if (ended is null)
            {
                Restart(stop);
            }
            else if (nodes.Any(node => node.IsRunning))
            {
                Terminal.Error(
                    $"{ended.Name} ended {ended.ExitReason}{(enter.IsAvailable ? "; Enter starts it again" : "")} (log: {ended.LogFile})");
            }
            else
            {
                Terminal.Error($"{ended.Name} ended {ended.ExitReason}; no node is left (log: {ended.LogFile})");
                break;
            }
        }

        return ExitCode.Failure;
    }

    private void Start(DevNode node, CancellationToken stop)
    {
        node.Start(workspace.ConfigFile, nodes.Where(other => other != node));
        _ = NotifyExitAsync();

        async Task NotifyExitAsync()
        {
            await node.WaitForExitAsync(CancellationToken.None);
            if (!stop.IsCancellationRequested)
            {
                events.Writer.TryWrite(node);
            }
        }
    }

    private void Restart(CancellationToken stop)
    {
        foreach (var node in nodes.Where(node => !node.IsRunning))
        {
            try
            {
                Restart(node, stop);
                _ = ReportReadyAsync(node, stop);
            }
            catch (WorkingDirectoryException exception)
            {
                Terminal.Error(exception.Message);
            }
        }
    }

    private static async Task ReportReadyAsync(DevNode node, CancellationToken stop)
    {
        Terminal.Line($"{node.Name} starts again.");
        using var timer = new PeriodicTimer(PollInterval);
        while (!stop.IsCancellationRequested && node.IsRunning && (await node.CheckReadyAsync(CancellationToken.None)).Leader is null)
        {
            await timer.WaitForNextTickAsync(CancellationToken.None);
        }

        if (node.IsRunning)
        {
            Terminal.Line($"{node.Name} is ready.");
        }
    }

    /// <summary>Returns the leader's name once all nodes know it; null if a node's process exits before that.</summary>
    private async Task<string?> WaitForLeaderAsync(CancellationToken stop)
    {
        var reportedAt = Stopwatch.GetTimestamp();
        var reported = "";
        using var timer = new PeriodicTimer(PollInterval);
        while (await timer.WaitForNextTickAsync(stop))
        {
            if (events.Reader.TryRead(out var ended))
            {
                Terminal.Error($"{ended!.Name} ended {ended.ExitReason} (log: {ended.LogFile})");
                return null;
            }

            var answers = await Task.WhenAll(nodes.Select(node => node.CheckReadyAsync(stop)));
            if (answers[0].Leader is { } leader && answers.All(answer => answer.Leader == leader))
            {
                return leader;
            }

            var waiting = string.Join(
                ", ",
                nodes.Zip(answers).Where(pair => pair.Second.Leader is null).Select(pair => $"{pair.First.Name} ({pair.Second.Reason})"));
            if (waiting != reported && Stopwatch.GetElapsedTime(reportedAt) > ReportDelay)
            {
                Terminal.Line($"Waiting for {waiting}");
                reportedAt = Stopwatch.GetTimestamp();
                reported = waiting;
            }
        }

        return null;
    }

    /// <summary>A write from before the first backup could not be undone.</summary>
    private async Task WaitForBackupAsync(CancellationToken stop)
    {
        var hasBackup = await Polling.UntilAsync(
            () => Task.FromResult(workspace.HasBackupOf(nodes[0].ClusterId ?? "")), has => has, BackupTimeout, TimeProvider.System, stop);
        if (!hasBackup)
        {
            Terminal.Error("warning: the nodes have written no backup yet, so an undo cannot work. 'keva cluster status' says why");
        }
    }

    /// <summary>Lets the commands that use the default address find the other nodes.</summary>
    private void Announce()
    {
        if (nodes is not [{ Url: NodeAddress.Default, ClusterId: { } id }, _, ..])
        {
            return;
        }

        var own = new DevRecord(id, [.. nodes.Skip(1).Select(node => node.UserPort)]);
        record = own.TryWrite() ? own : null;
    }

    private void DescribeNodes(string leader)
    {
        Terminal.Line($"A cluster of {nodes.Length} is up:");
        Terminal.Line("");
        foreach (var node in nodes)
        {
            Terminal.Line($"  {node.Name}  {node.Url}{(leader == node.Name ? "  (leader)" : "")}");
        }

        Terminal.Line("");
    }

    private void DescribeUsage(string leader)
    {
        Terminal.Line($"Try:        curl -d hello {nodes[0].Url}/v1/storage/key/greeting");
        Terminal.Line($"            curl {nodes[^1].Url}/v1/storage/key/greeting");
        if (workspace.ServesEtcd)
        {
            var endpoints = nodes.Select(node => FormattableString.Invariant($"127.0.0.1:{node.EtcdPort}"));
            Terminal.Line($"            etcdctl --endpoints {string.Join(',', endpoints)} get greeting");
        }

        if (nodes[0].Url != NodeAddress.Default || (record is null && nodes.Length > 1))
        {
            var set = OperatingSystem.IsWindows() ? "set" : "export";
            Terminal.Line($"For keva:   {set} {NodeAddress.Variable}={string.Join(',', nodes.Select(node => node.Url))}");
        }

        Terminal.Line($"Dashboard:  {nodes[0].Url}/");
        if (nodes.Length >= MinNodesForFailover)
        {
            var kill = OperatingSystem.IsWindows() ? "taskkill /f /pid" : "kill -9";
            Terminal.Line(
                $"Kill one:   {kill} {nodes.First(node => node.Name == leader).ProcessId}    ({leader}, which leads: another takes over)");
        }

        Terminal.Line("Ctrl-C stops all nodes and keeps their data.");
    }

    private void Stop()
    {
        record?.Delete();
        Array.ForEach(nodes, node => node.RequestStop());
        Array.ForEach(nodes, node => node.WaitUntilStopped(StopTimeout));
    }
}
