using Keva.Api;
using Keva.Node.Recovery.Executor;
using Keva.Node.Recovery.Repairs;
using Keva.Node.Recovery.Replicas;
using Keva.Node.Services.Operations;
using Keva.Simulator.World;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Losses;

/// <summary>The machine on which the operator gives the commands of a repair. A directory's path is the name of its machine.</summary>
/// <param name="known">The machines of which the operator thinks.</param>
/// <param name="backup">The only backup file; null if there is none.</param>
internal sealed class SimulatedOperatorMachine(SimulatedCluster cluster, IReadOnlyList<SimulatedMachine> known, byte[]? backup)
    : IRepairMachine
{
    private readonly List<SimulatedRepairDirectory> directories = [];

    /// <summary>The running nodes, as they were last found.</summary>
    public IReadOnlyList<SurvivingNode> Running { get; private set; } = [];

    /// <summary>Reaches the node as a command does over HTTP.</summary>
    public static IRepairCluster ClusterOf(SimulatedProcess node) => new RemoteCluster(node);

    public IRepairDirectory DirectoryAt(string path)
    {
        directories.Add(new SimulatedRepairDirectory(cluster, known.Single(machine => machine.Name == path)));
        return directories[^1];
    }

    public Stream OpenBackup(string path) => new MemoryStream(backup!);

    public async Task<IReadOnlyList<SurvivingNode>> FindRunningAsync(IReadOnlyList<SurvivingNode> stopped, CancellationToken cancellation)
    {
        List<SurvivingNode> found = [];
        foreach (var process in known.Select(machine => machine.Process).OfType<SimulatedProcess>())
        {
            found.Add(new SurvivingNode(await DescribeAsync(process), Directory: null));
        }

        Running = found;
        return found;
    }

    public IRepairCluster ClusterOf(SurvivingNode leader) => ClusterOf(known.Single(machine => machine.Name == leader.Name).Process!);

    // Nobody looks at this terminal.
    public void ShowWait(string until)
    {
    }

    /// <summary>Kills the command, if it works in a directory.</summary>
    public void Crash()
    {
        directories.ForEach(directory => directory.Crash());
        directories.Clear();
    }

    private static async Task<T> CallAsync<T>(SimulatedProcess node, Func<OperatorServices, Task<T>> call)
    {
        var answer = new TaskCompletionSource<(T? Result, ClusterRecoveryException? Refusal)>();
        Require(node.TryOperate(TryAsync, answer.SetResult), "a repair ends", $"{node} takes no requests");
        var (result, refusal) = await answer.Task;
        return refusal is null ? result! : throw refusal;

        async Task<(T?, ClusterRecoveryException?)> TryAsync(OperatorServices services)
        {
            try
            {
                return (await call(services), null);
            }
            catch (ClusterRecoveryException exception)
            {
                return (default, exception);
            }
        }
    }

    private static async Task<ReplicasModel> DescribeAsync(SimulatedProcess process)
    {
        for (var attempt = 0; ; attempt++)
        {
            var (replicas, failure) = await CallAsync(process, services => services.Replicas.DescribeAsync());
            if (replicas is not null)
            {
                return replicas;
            }

            Require(attempt < 3, "a repair ends", $"{process} does not describe its replicas: {failure!.Message}");
        }
    }

    private sealed class RemoteCluster(SimulatedProcess node) : IRepairCluster
    {
        public Task<bool> IsDownAsync(string group, CancellationToken cancellation) =>
            CallAsync(node, services => services.Repairs.IsDownAsync(group, cancellation));

        public Task RemoveAsync(string member, CancellationToken cancellation) =>
            SendAsync(repairs => repairs.RemoveAsync(member, cancellation));

        public Task<RebuildModel> RebuildAsync(string group, bool mayBeEmpty, CancellationToken cancellation) =>
            CallAsync(node, services => services.Repairs.RebuildAsync(group, mayBeEmpty, cancellation));

        public Task RestoreAsync(string group, Stream backup, string name, bool force, CancellationToken cancellation) =>
            SendAsync(repairs => repairs.RestoreAsync(group, backup, name, force, cancellation));

        private Task<bool> SendAsync(Func<IRepairCluster, Task> change) => CallAsync(node, async services =>
        {
            await change(services.Repairs);
            return true;
        });
    }
}
