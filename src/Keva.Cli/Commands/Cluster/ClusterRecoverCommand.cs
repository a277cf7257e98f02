using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Keva.Cli.Commands.Copies;
using Keva.Cli.Files;
using Keva.Cli.Outputs;
using Keva.Node.Hosting;
using Keva.Node.Offline;
using Keva.Node.Remoting;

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
        catch (IOException exception)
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
        using var node = await OpenAsync(directory);
        var cluster = isConfirmed ? new ClusterId(RandomIdentity.Draw()) : ClusterId.None;
        string? backup = null;
        if (isConfirmed)
        {
            backup = node.Survivor.Spaces.Any(space => space.Replica is { Keys: > 0 }) ? await BackUpAsync(node) : null;
            await Progress.ShowAsync("making a cluster of one", () => node.RecoverAsync(cluster, TimeProvider.System.GetUtcNow()));
        }

        var report = new RecoveryReport(node.DirectoryPath, node.Survivor, cluster, backup);
        output.Show(report.ToOutput(), CliJson.Default.RecoveryOutput, report.ToText());
    }

    private static async Task AdoptAsync(string directory, ClusterId cluster, bool isConfirmed, CommandOutput output)
    {
        var identity = SurvivorAdoption.Check(directory, cluster);
        string? backup = null;

        // A node that is not admitted has been through an adoption already, so its backup exists and must not be replaced.
        if (isConfirmed && identity.IsAdmitted)
        {
            using var node = await OpenAsync(directory);
            backup = await BackUpAsync(node);
        }

        if (isConfirmed)
        {
            using var held = StoppedDirectory.Open(directory);
            await SurvivorAdoption.RunAsync(held, cluster);
        }

        var text = isConfirmed
            ? $"'{identity.Name}' can now join the cluster {cluster}. Start it as always, and add --join with the recovered node."
                + (backup is null ? "" : $"\nIts former data is in {backup}.")
            : $"'{identity.Name}' would keep its replicas of spaces, and take all other data from the cluster {cluster}.";
        output.Show(new AdoptionOutput(isConfirmed, identity.Name, cluster.ToString(), backup), CliJson.Default.AdoptionOutput, text);
    }

    private static Task<StoppedNode> OpenAsync(string directory) =>
        Progress.ShowAsync("reading the node's log and checkpoint", () => StoppedNode.OpenAsync(directory));

    /// <summary>Writes a backup into the node's directory, as a way back if the operator has chosen the wrong node or cluster.</summary>
    private static async Task<string> BackUpAsync(StoppedNode node)
    {
        var path = Path.Combine(node.DirectoryPath, $"before-recovery-{node.Survivor.Cluster}.backup");
        using var file = NewFile.Create(path);
        await Progress.ShowAsync("writing a backup", () => DirectoryBackup.WriteAsync(node, file.Content, CancellationToken.None));
        file.Complete();
        return path;
    }
}
