using System.Diagnostics;
using System.Globalization;
using Keva.Cli.Commands.Backups;
using Keva.Cli.Commands.Cluster;
using Keva.Cli.Commands.Spaces;
using Keva.Cli.Connection;
using Keva.Cli.Printing;
using Keva.Node.Backups.Files;
using Keva.Node.Contracts;
using Keva.Node.Recovery.Offline;
using Keva.Node.Recovery.Repairs;

namespace Keva.Cli.Commands.Repairs;

/// <summary>Collects what is left of a cluster, shows the <see cref="RepairPlan"/>, and takes the steps that Keva can take.</summary>
/// <param name="connection">The nodes that the user has named.</param>
/// <param name="directories">The directories of stopped nodes.</param>
/// <param name="preferredCluster">The id of another cluster whose backup may replace replicas; null for none.</param>
internal sealed class RepairRun(NodeConnection connection, string[] directories, string[] backupPaths, string? preferredCluster)
{
    /// <summary>The time in which nodes notice a loss, join a cluster, and elect their leaders.</summary>
    private static readonly TimeSpan SettleTimeout = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    private readonly RunningSurvivors running = new(connection.Node);
    private readonly List<SurvivingNode> stopped = [];
    private readonly List<BackupInventory> backups = [];
    private SurvivingNode? leader;
    private ClusterId recovered;

    /// <summary>Whether the command line names the nodes. Otherwise they come from the environment, or are the default.</summary>
    public required bool IsAddressTyped { get; init; }

    public async Task<int> RunAsync(bool isConfirmed, CancellationToken cancellation)
    {
        if (backupPaths.Contains("-", StringComparer.Ordinal) || directories.Any(string.IsNullOrWhiteSpace))
        {
            Terminal.Error("--backup takes a file, which is read several times, and --working-directory takes a directory");
            return ExitCode.Usage;
        }

        var namesFiles = directories.Length > 0 || backupPaths.Length > 0;
        if (!namesFiles)
        {
            // Only running nodes can help, so a wrong address must be reported as such.
            await connection.CheckAsync(cancellation);
        }

        try
        {
            if (await ValidatePreferenceAsync(cancellation) is { } problem)
            {
                Terminal.Error(problem);
                return ExitCode.Usage;
            }

            foreach (var directory in directories)
            {
                var held = StoppedDirectory.Open(directory);
                stopped.Add(await Progress.ShowAsync("reading a directory", () => SurvivingNode.ReadAsync(held)));
            }

            if (namesFiles && !IsAddressTyped)
            {
                AnnounceAddress();
            }

            return await RepairAsync(await PlanAsync(cancellation), isConfirmed, cancellation);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            Terminal.Error(exception.Message);
            return ExitCode.Failure;
        }
    }

    private static bool Confirm()
    {
        if (Console.IsInputRedirected || Console.IsErrorRedirected)
        {
            return false;
        }

        Console.Error.Write("All lost nodes must be stopped. To repair now, type yes: ");
        return Console.ReadLine()?.Trim() is "yes";
    }

    /// <summary>A user who names only files does not expect that a running node, perhaps of another cluster, enters the plan.</summary>
    private void AnnounceAddress()
    {
        var node = connection.Node;
        var urls = string.Join(", ", node.Others.Prepend(node.Url));
        var source = node.Source == NodeAddress.Variable ? $"from {NodeAddress.Variable}" : "the default";
        Terminal.Error($"also looking for running survivors at {urls} ({source}); to look elsewhere, add --address");
    }

    private async Task<string?> ValidatePreferenceAsync(CancellationToken cancellation)
    {
        if (preferredCluster is null)
        {
            return null;
        }

        if (backupPaths.Length == 0)
        {
            return "--prefer-backup-of needs --backup";
        }

        var ids = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var path in backupPaths)
        {
            await using var file = BackupFile.Open(path);
            using var reader = new BackupReader(file, path);
            ids.Add((await reader.BeginAsync(cancellation)).ClusterId);
        }

        return ids.Contains(preferredCluster) ? null : Terminal.OneLine(
            $"--prefer-backup-of names {preferredCluster}, but the backup is of the cluster {string.Join(", ", ids)}; nothing was changed");
    }

    private async Task<int> RepairAsync(RepairPlan plan, bool isConfirmed, CancellationToken cancellation)
    {
        var text = new RepairText(backupPaths);
        Terminal.Line(text.Format(plan));
        var own = plan.Steps.Where(step => step is not RepairStep.Manual).ToArray();
        if (own.Length == 0)
        {
            return plan.Steps.Count == 0 ? ExitCode.Ok : ExitCode.Failure;
        }

        if (!isConfirmed && !Confirm())
        {
            Terminal.Error("nothing was changed. If the lost nodes are stopped, give the same command with --yes");
            return ExitCode.Usage;
        }

        Terminal.Line("");
        foreach (var step in own)
        {
            if (await RunStepAsync(step, cancellation) is not ExitCode.Ok and var exitCode)
            {
                return exitCode;
            }
        }

        // A running cluster can tell whether the steps were enough. Stopped nodes must be started first.
        var rest = leader is not null && stopped.Count == 0 ? (await PlanAsync(cancellation)).Steps : [.. plan.Steps.Except(own)];
        if (rest.Count == 0 && leader is not null)
        {
            using var cluster = ConnectToLeader();
            await new SpaceClient(cluster).AwaitAllReplicasAsync(cancellation);
        }

        Terminal.Line(text.FormatRemaining(rest));
        return rest.Count == 0 ? ExitCode.Ok : ExitCode.Failure;
    }

    private async Task<RepairPlan> PlanAsync(CancellationToken cancellation)
    {
        using var progress = new ProgressLine();
        var waited = Stopwatch.StartNew();
        while (true)
        {
            var planner = new RepairPlanner([.. stopped, .. await running.FindAsync(stopped, cancellation)]);
            leader = planner.Leader;
            if (backups.Count == 0 && !planner.LacksMembers)
            {
                await ReadBackupsAsync(planner, cancellation);
            }

            var plan = planner.Plan(backups);
            if (plan.Steps.OfType<RepairStep.Wait>().FirstOrDefault() is not { } wait || waited.Elapsed > SettleTimeout)
            {
                return plan;
            }

            progress.Print(() => $"waiting until {wait.Until}");
            await Task.Delay(PollInterval, cancellation);
        }
    }

    private async Task ReadBackupsAsync(RepairPlanner planner, CancellationToken cancellation)
    {
        foreach (var path in backupPaths)
        {
            await using var file = BackupFile.Open(path);
            using var reader = new BackupReader(file, path);
            var backup = await BackupInventory.ReadAsync(reader, planner, cancellation);
            backups.Add(backup with { Place = path, IsPreferred = backup.Description.ClusterId == preferredCluster });
        }
    }

    private async Task<int> RunStepAsync(RepairStep step, CancellationToken cancellation)
    {
        switch (step)
        {
            case RepairStep.Recover { Node: var node }:
                using (var survivor = await SurvivorSteps.OpenAsync(node.Directory!))
                {
                    (recovered, _) = await SurvivorSteps.RecoverAsync(survivor);
                }

                Terminal.Line($"{node.Name} is now the cluster {recovered}");
                return ExitCode.Ok;
            case RepairStep.RestoreMain { Node: var node, Backup: var backup }:
                using (var survivor = await SurvivorSteps.OpenAsync(node.Directory!))
                {
                    recovered = await SurvivorSteps.RestoreMainAsync(survivor, backup.Place);
                }

                Terminal.Line($"{node.Name} is now the cluster {recovered}");
                return ExitCode.Ok;
            case RepairStep.Adopt { Node: var node, ClusterId: var known }:
                var id = known is null ? recovered : new(ulong.Parse(known, NumberStyles.HexNumber, CultureInfo.InvariantCulture));
                var former = await SurvivorSteps.AdoptAsync(node.Directory!, id);
                Terminal.Line($"{node.Name} can now join{(former is null ? "" : $"; its former data is in {former}")}");
                return ExitCode.Ok;
            default:
                using (var cluster = ConnectToLeader())
                {
                    return await RunClusterStepAsync(step, cluster, cancellation);
                }
        }
    }

    /// <summary>The leader answers a removal a moment before it shows the new members, and would refuse a rebuild until then.</summary>
    private async Task AwaitRemovalsAsync(CancellationToken cancellation)
    {
        var waited = Stopwatch.StartNew();
        while (waited.Elapsed < SettleTimeout)
        {
            var nodes = await running.FindAsync(stopped, cancellation);
            var members = nodes.Find(node => node.Id == leader!.Id)?.Replicas.Members ?? [];
            if (!members.Any(member => member is { Silent: true, Joining: false }))
            {
                return;
            }

            await Task.Delay(PollInterval, cancellation);
        }
    }

    private NodeConnection ConnectToLeader() => new(running.AddressOf(leader!), SettleTimeout * 2);

    private async Task<int> RunClusterStepAsync(RepairStep step, NodeConnection cluster, CancellationToken cancellation)
    {
        switch (step)
        {
            case RepairStep.RemoveLost { Members: var members }:
                foreach (var member in members)
                {
                    await new ClusterClient(cluster).DownAsync(member, force: true, abandonsSpaces: true, cancellation);
                    Terminal.Line($"{member} is no longer a member");
                }

                await AwaitRemovalsAsync(cancellation);
                return ExitCode.Ok;
            case RepairStep.Rebuild { Group: var group }:
                var spaces = new SpaceClient(cluster);
                var rebuilt = await spaces.RebuildAsync(group, nodesAreStopped: true, mayBeEmpty: false, cancellation);
                await spaces.AwaitKeysAsync(group, cancellation);
                Terminal.Line($"{Terminal.OneLine(group)} serves again, from {rebuilt.From}");
                return ExitCode.Ok;
            case RepairStep.Restore { Group: var group, Backup: var backup, Force: var force }:
                return await new RestorePipeline(new BackupInput(backup.Place), cluster, force)
                    .RunAsync(new SpaceRestore(cluster, group, force) { AwaitsReplicas = false }, cancellation);
            default:
                throw new UnreachableException($"Keva cannot take the step {step}");
        }
    }
}
