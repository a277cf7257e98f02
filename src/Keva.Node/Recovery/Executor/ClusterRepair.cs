using Keva.Node.Backups.Files;
using Keva.Node.Base.Text;
using Keva.Node.Recovery.Repairs;

namespace Keva.Node.Recovery.Executor;

/// <summary>What <c>keva cluster repair</c> can reach from the operator's machine.</summary>
internal interface IRepairMachine
{
    IRepairDirectory DirectoryAt(string path);

    /// <summary>Returns a stream that can seek.</summary>
    Stream OpenBackup(string path);

    /// <param name="stopped">The stopped nodes, which know further members.</param>
    Task<IReadOnlyList<SurvivingNode>> FindRunningAsync(IReadOnlyList<SurvivingNode> stopped, CancellationToken cancellation);

    /// <param name="leader">A node from <see cref="FindRunningAsync"/>.</param>
    IRepairCluster ClusterOf(SurvivingNode leader);

    /// <param name="until">What must become true.</param>
    void ShowWait(string until);
}

/// <summary>What the operator has named.</summary>
/// <param name="Directories">The directories of stopped nodes.</param>
/// <param name="PreferredCluster">The id of another cluster whose backup may replace replicas; null for none.</param>
internal sealed record RepairRequest(IReadOnlyList<string> Directories, IReadOnlyList<string> Backups, string? PreferredCluster);

/// <summary>
/// One run of <c>keva cluster repair</c>, without its terminal. It collects what is left of a cluster, makes a plan, and hands the plan's
/// steps to the <see cref="RepairExecutor"/>.
/// </summary>
internal sealed class ClusterRepair(RepairRequest request, IRepairMachine machine, Func<ulong> newId, TimeProvider clock) : IDisposable
{
    /// <summary>The time in which nodes notice a loss, join a cluster, and elect their leaders.</summary>
    public static readonly TimeSpan SettleTimeout = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    private readonly RepairExecutor executor =
        new(RepairMode.ByHand, name => Task.FromResult(machine.OpenBackup(name.Place)), newId, clock);
    private readonly List<SurvivingNode> stopped = [];
    private readonly List<BackupInventory> backups = [];

    /// <summary>The node that led the cluster when the last plan was made; null if group 0 did not serve.</summary>
    public SurvivingNode? Leader { get; private set; }

    /// <summary>Call this first, and only once.</summary>
    /// <exception cref="IOException">A directory cannot be used. The message says why.</exception>
    public async Task ReadDirectoriesAsync()
    {
        foreach (var path in request.Directories)
        {
            stopped.Add(await SurvivingNode.ReadAsync(machine.DirectoryAt(path).Open()));
        }
    }

    /// <summary>If the plan has to wait for the nodes, gives them some time.</summary>
    /// <exception cref="IOException">A backup cannot be read, the nodes do not belong together, or nothing is left.</exception>
    public async Task<RepairPlan> PlanAsync(CancellationToken cancellation)
    {
        var began = clock.GetTimestamp();
        while (true)
        {
            var planner = new RepairPlanner([.. stopped, .. await machine.FindRunningAsync(stopped, cancellation)]);
            Leader = planner.Leader;
            if (backups.Count == 0 && !planner.LacksMembers)
            {
                await ReadBackupsAsync(planner, cancellation);
            }

            var plan = planner.Plan(backups);
            if (plan.Steps.OfType<RepairStep.Wait>().FirstOrDefault() is not { } wait || clock.GetElapsedTime(began) > SettleTimeout)
            {
                return plan;
            }

            await PauseAsync(wait.Until, cancellation);
        }
    }

    public Task<DirectoryOutcome> TakeAsync(RepairStep.InDirectory step) => executor.TakeAsync(step, machine.DirectoryAt(step.Node.Path));

    /// <summary>Takes the step, and waits until the cluster is ready for the next one. Returns the source of a rebuild, or null.</summary>
    public async Task<string?> TakeAsync(RepairStep.InCluster step, CancellationToken cancellation)
    {
        var cluster = machine.ClusterOf(Leader!);
        var rebuild = await executor.TakeAsync(step, cluster, cancellation);
        if (step is not RepairStep.ReplaceGroup { Group: var group })
        {
            await AwaitRemovalsAsync(cancellation);
            return null;
        }

        // The cluster may refuse a restore while another group is being rebuilt.
        while (await cluster.IsDownAsync(group, cancellation))
        {
            await PauseAsync($"{OneLine.Format(group)} serves", cancellation);
        }

        return rebuild?.From;
    }

    /// <summary>A running cluster can tell whether Keva's own steps were enough. Stopped nodes must be started first.</summary>
    public async Task<IReadOnlyList<RepairStep>> FindRemainingAsync(RepairPlan taken, CancellationToken cancellation) =>
        Leader is not null && stopped.Count == 0 ? (await PlanAsync(cancellation)).Steps : [.. taken.Steps.OfType<RepairStep.Manual>()];

    public void Dispose() => executor.Dispose();

    private async Task ReadBackupsAsync(RepairPlanner planner, CancellationToken cancellation)
    {
        foreach (var path in request.Backups)
        {
            await using var file = machine.OpenBackup(path);
            using var reader = new BackupReader(file, path);
            var backup = await BackupInventory.ReadAsync(reader, planner, cancellation);
            backups.Add(backup with { Place = path, IsPreferred = backup.Description.ClusterId == request.PreferredCluster });
        }
    }

    /// <summary>The leader answers a removal a moment before it shows the new members, and would refuse a rebuild until then.</summary>
    private async Task AwaitRemovalsAsync(CancellationToken cancellation)
    {
        var began = clock.GetTimestamp();
        while (clock.GetElapsedTime(began) < SettleTimeout)
        {
            var nodes = await machine.FindRunningAsync(stopped, cancellation);
            var members = nodes.FirstOrDefault(node => node.Id == Leader!.Id)?.Replicas.Members ?? [];
            if (!members.Any(member => member is { Silent: true, Joining: false }))
            {
                return;
            }

            await PauseAsync("the lost members are removed", cancellation);
        }
    }

    private Task PauseAsync(string until, CancellationToken cancellation)
    {
        machine.ShowWait(until);
        return Task.Delay(PollInterval, clock, cancellation);
    }
}
