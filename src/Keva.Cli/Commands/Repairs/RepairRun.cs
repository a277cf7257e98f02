using Keva.Cli.Commands.Backups;
using Keva.Cli.Commands.Spaces;
using Keva.Cli.Connection;
using Keva.Cli.Printing;
using Keva.Node.Backups.Files;
using Keva.Node.Hosting;
using Keva.Node.Recovery.Executor;
using Keva.Node.Recovery.Repairs;

namespace Keva.Cli.Commands.Repairs;

/// <summary>The terminal of a <see cref="ClusterRepair"/>: checks the options, shows the plan, asks, and reports each step.</summary>
/// <param name="connection">The nodes that the user has named.</param>
internal sealed class RepairRun(NodeConnection connection, RepairRequest request)
{
    /// <summary>Whether the command line names the nodes. Otherwise they come from the environment, or are the default.</summary>
    public required bool IsAddressTyped { get; init; }

    public async Task<int> RunAsync(bool isConfirmed, CancellationToken cancellation)
    {
        if (request.Backups.Contains("-", StringComparer.Ordinal) || request.Directories.Any(string.IsNullOrWhiteSpace))
        {
            Terminal.Error("--backup takes a file, which is read several times, and --working-directory takes a directory");
            return ExitCode.Usage;
        }

        var namesFiles = request.Directories.Count > 0 || request.Backups.Count > 0;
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

            using var progress = new ProgressLine();
            using var machine = new OperatorMachine(connection.Node, progress);
            using var repair = new ClusterRepair(request, machine, RandomId.Next, TimeProvider.System);
            await Progress.ShowAsync("reading the directories", repair.ReadDirectoriesAsync);
            if (namesFiles && !IsAddressTyped)
            {
                AnnounceAddress();
            }

            return await RepairAsync(repair, machine, progress, isConfirmed, cancellation);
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
        if (request.PreferredCluster is not { } preferredCluster)
        {
            return null;
        }

        if (request.Backups.Count == 0)
        {
            return "--prefer-backup-of needs --backup";
        }

        var ids = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var path in request.Backups)
        {
            await using var file = BackupFile.Open(path);
            using var reader = new BackupReader(file, path);
            ids.Add((await reader.BeginAsync(cancellation)).ClusterId);
        }

        return ids.Contains(preferredCluster) ? null : Terminal.OneLine(
            $"--prefer-backup-of names {preferredCluster}, but the backup is of the cluster {string.Join(", ", ids)}; nothing was changed");
    }

    private async Task<int> RepairAsync(
        ClusterRepair repair, OperatorMachine machine, ProgressLine progress, bool isConfirmed, CancellationToken cancellation)
    {
        var text = new RepairText(request.Backups);
        var plan = await repair.PlanAsync(cancellation);
        progress.Clear();
        Terminal.Line(text.Format(plan, isConfirmed));
        if (plan.Steps.All(step => step is RepairStep.Manual))
        {
            return plan.Steps.Count == 0 ? ExitCode.Ok : ExitCode.Failure;
        }

        if (!isConfirmed && !Confirm())
        {
            Terminal.Error("nothing was changed. If the lost nodes are stopped, give the same command with --yes");
            return ExitCode.Usage;
        }

        Terminal.Line("");
        foreach (var step in plan.Steps.OfType<RepairStep.InDirectory>())
        {
            var outcome = await Progress.ShowAsync($"changing the directory of {step.Node.Name}", () => repair.TakeAsync(step));
            Terminal.Line(RepairText.FormatDone(step, outcome));
        }

        foreach (var step in plan.Steps.OfType<RepairStep.InCluster>())
        {
            var source = await repair.TakeAsync(step, cancellation);
            progress.Clear();
            Terminal.Line(text.FormatDone(step, source));
        }

        var rest = await repair.FindRemainingAsync(plan, cancellation);
        progress.Clear();
        if (rest.Count == 0 && repair.Leader is { } leader)
        {
            await new SpaceClient(machine.ConnectionTo(leader)).AwaitAllReplicasAsync(cancellation);
        }

        Terminal.Line(text.FormatRemaining(rest));
        return rest.Count == 0 ? ExitCode.Ok : ExitCode.Failure;
    }
}
