using Keva.Cli.Commands.Backups;
using Keva.Cli.Connection;
using Keva.Node.Hosting;
using Keva.Node.Recovery.Executor;
using Keva.Node.Recovery.Repairs;

namespace Keva.Cli.Commands.Repairs;

/// <summary>The real files, and the running nodes that a command finds.</summary>
/// <param name="given">The addresses that the user has named.</param>
internal sealed class OperatorMachine(NodeAddress given, ProgressLine progress) : IRepairMachine, IDisposable
{
    private readonly RunningSurvivors running = new(given);
    private readonly Dictionary<string, NodeConnection> connections = new(StringComparer.Ordinal);

    /// <summary>For a command that knows its steps without a plan.</summary>
    public static RepairExecutor CreateExecutor() =>
        new(RepairMode.ByHand, name => Task.FromResult(BackupFile.Open(name.Place)), RandomId.Next, TimeProvider.System);

    public IRepairDirectory DirectoryAt(string path) => new RepairDirectory(path);

    public Stream OpenBackup(string path) => BackupFile.Open(path);

    public async Task<IReadOnlyList<SurvivingNode>> FindRunningAsync(
        IReadOnlyList<SurvivingNode> stopped, CancellationToken cancellation) => await running.FindAsync(stopped, cancellation);

    public IRepairCluster ClusterOf(SurvivingNode leader) => new RemoteRepairCluster(ConnectionTo(leader));

    public void ShowWait(string until) => progress.Print(() => $"waiting until {until}");

    /// <summary>The connection stays open as long as this object.</summary>
    public NodeConnection ConnectionTo(SurvivingNode node)
    {
        if (!connections.TryGetValue(node.Id, out var connection))
        {
            connection = new NodeConnection(running.AddressOf(node), ClusterRepair.SettleTimeout * 2);
            connections.Add(node.Id, connection);
        }

        return connection;
    }

    public void Dispose()
    {
        foreach (var connection in connections.Values)
        {
            connection.Dispose();
        }
    }
}
