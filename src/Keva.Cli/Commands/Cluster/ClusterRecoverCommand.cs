using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Keva.Cli.Commands.Repairs;
using Keva.Cli.Outputs;
using Keva.Cli.Printing;
using Keva.Node.Contracts;
using Keva.Node.Recovery.Executor;
using Keva.Node.Recovery.Offline;
using Keva.Node.Recovery.Repairs;

namespace Keva.Cli.Commands.Cluster;

/// <summary>
/// <c>keva cluster recover</c>: turns one surviving node into a new cluster after a majority of the voters is permanently lost.
/// </summary>
internal static class ClusterRecoverCommand
{
    private const string Description = """
        Makes a new cluster from one surviving node, if most voters are lost for good. Stop the surviving node first. The new cluster
        starts with the data from that node's disk. Without --yes, the command changes nothing: it only shows which data the node has,
        and what may be lost. If several nodes survive, run it without --yes on each, and choose the node whose last log entry has the
        highest term. If the terms are equal, choose the node whose last entry has the highest index.

        The new cluster keeps its spaces (see 'keva space'). Prepare each other survivor with --into and the id of the new cluster, and
        start it with --join. It keeps its replicas of spaces. A space whose majority has survived then serves again, and has lost nothing.
        For the other spaces, use 'keva space rebuild'. In a cluster with spaces, the command first writes a backup into the directory.

        'keva cluster repair' chooses the survivor for you, and takes all these steps in the right order.

        Example:
          keva cluster recover --working-directory ./workdir1
          keva cluster recover --working-directory ./workdir1 --yes
        """;

    public static Command Create()
    {
        var directory = new Option<string>("--working-directory")
        {
            Description = "where the stopped node keeps its data",
            Required = true,
        };
        var yes = new Option<bool>("--yes") { Description = "make the new cluster; without --yes, nothing changes" };
        var into = new Option<ClusterId?>("--into")
        {
            HelpName = "cluster id",
            Description = "make no new cluster, but prepare this survivor to join the recovered cluster that has this id",
            CustomParser = ParseClusterId,
        };
        var format = new OutputFormatOption();
        var command = new Command("recover", Description) { directory, yes, into };
        format.AddTo(command);
        command.SetAction((parsed, _) => RunAsync(
            parsed.GetRequiredValue(directory), parsed.GetValue(into), parsed.GetValue(yes), format.Read(parsed)));
        return command;
    }

    private static ClusterId? ParseClusterId(ArgumentResult result)
    {
        var text = result.Tokens[0].Value;
        _ = ulong.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var number);
        if (number == 0 || new ClusterId(number).ToString() != text)
        {
            result.AddError($"--into takes the id that 'keva cluster recover' has printed for the new cluster, not '{text}'");
        }

        return new ClusterId(number);
    }

    private static async Task<int> RunAsync(string directory, ClusterId? into, bool isConfirmed, CommandOutput output)
    {
        if (string.IsNullOrWhiteSpace(directory))
        {
            Terminal.Error("--working-directory: the path is empty");
            return ExitCode.Usage;
        }

        try
        {
            await (into is { } id ? AdoptAsync(directory, id, isConfirmed, output) : RecoverAsync(directory, isConfirmed, output));
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            Terminal.Error(exception.Message);
            return ExitCode.Failure;
        }

        if (!isConfirmed)
        {
            var goal = into is null ? "recover the cluster from this node" : "prepare this node";
            Terminal.Error($"nothing was changed; to {goal}, give the same command with --yes");
            return ExitCode.Usage;
        }

        return ExitCode.Ok;
    }

    private static async Task RecoverAsync(string directory, bool isConfirmed, CommandOutput output)
    {
        var report = isConfirmed ? await FoundAsync(directory) : await InspectAsync(directory);
        output.Print(report.ToOutput(), CliJson.Default.RecoveryOutput, report.ToText());
    }

    private static async Task<RecoveryReport> InspectAsync(string directory)
    {
        using var node = await Progress.ShowAsync("reading the node's log and checkpoint", () => StoppedNode.OpenAsync(directory));
        return new RecoveryReport(node.DirectoryPath, node.Survivor, ClusterId.None, backup: null);
    }

    private static async Task<RecoveryReport> FoundAsync(string directory)
    {
        RepairStep.Recover step;
        using (var held = StoppedDirectory.Open(directory))
        {
            step = new(new NodeDirectory(held.Identity.Name, held.Path), new ClusterId(held.Identity.Cluster).ToString());
        }

        var outcome = await TakeAsync(step, "making a cluster of one");
        return new RecoveryReport(step.Node.Path, outcome.Survivor!, outcome.Cluster, outcome.FormerData);
    }

    private static async Task<DirectoryOutcome> TakeAsync(RepairStep.InDirectory step, string activity)
    {
        using var executor = OperatorMachine.CreateExecutor();
        return await Progress.ShowAsync(activity, () => executor.TakeAsync(step, new RepairDirectory(step.Node.Path)));
    }

    private static async Task AdoptAsync(string directory, ClusterId cluster, bool isConfirmed, CommandOutput output)
    {
        var identity = SurvivorAdoption.Check(directory, cluster);
        var step = new RepairStep.Adopt(new NodeDirectory(identity.Name, directory), cluster.ToString());
        var backup = isConfirmed ? (await TakeAsync(step, "preparing the node")).FormerData : null;
        var text = isConfirmed
            ? $"'{identity.Name}' can now join the cluster {cluster}. Start it as always, and add --join with the recovered node."
                + (backup is null ? "" : $"\nIts former data is in {backup}.")
            : $"'{identity.Name}' would keep its replicas of spaces, and take all other data from the cluster {cluster}.\n"
                + "It gives up its copy of the main group, even a newer one, and its replicas of groups that the cluster has rebuilt or "
                + "does not know. 'keva cluster repair' compares these copies with the cluster, and names them.";
        output.Print(new AdoptionOutput(isConfirmed, identity.Name, cluster.ToString(), backup), CliJson.Default.AdoptionOutput, text);
    }
}
