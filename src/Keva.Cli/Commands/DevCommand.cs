using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Keva.Cli.Commands.Verification;
using Keva.Cli.Hosting;
using Keva.Cli.Printing;

namespace Keva.Cli.Commands;

/// <summary><c>keva dev</c>: runs a cluster on this machine until Ctrl-C, with a process for each node.</summary>
internal static class DevCommand
{
    private const int MaxNodes = 9;

    private const string Description = """
        Runs a cluster on this machine, one process per node, until Ctrl-C. Prints the nodes' addresses, and some commands to try. If
        a node has stopped, press Enter to start it again. The data stays on the disk for the next start.

        While the first node is down, commands that use the default address reach the other nodes. Each node keeps 4 hourly backups and
        32 MiB of changes, so you can try 'keva backup history' and 'keva restore --until'.

        With --verify, keva itself kills and pauses nodes, and at the end says whether writes were lost or reads were wrong. It writes test
        keys into all spaces, too, and exits with the same codes as 'keva verify'.

        Example:
          keva dev
          keva dev --verify 2m
          keva dev --nodes 1 --directory ./one --base-port 4700
        """;

    public static Command Create()
    {
        var nodes = new Option<int>("--nodes")
        {
            HelpName = "number",
            Description = "how many nodes; without this option, an existing cluster keeps its size",
            DefaultValueFactory = _ => 3,
            CustomParser = ParseNumber,
        };
        var directory = new Option<string>("--directory")
        {
            HelpName = "directory",
            Description = "where the nodes keep their data",
            DefaultValueFactory = _ => "./keva-dev",
        };
        var basePort = new Option<int>("--base-port")
        {
            HelpName = "port",
            Description = "the port at which other nodes reach the first node; that node's HTTP port is 100 higher",
            DefaultValueFactory = _ => 3700,
            CustomParser = ParseNumber,
        };
        var verify = new Option<string?>("--verify")
        {
            HelpName = "time",
            Description = "make nodes fail on purpose and verify the cluster, for the given time (such as 2m) or until Ctrl-C",
            Arity = ArgumentArity.ZeroOrOne,
        };
        verify.Validators.Add(VerifyCommand.CheckTime);
        var etcd = new Option<bool>("--etcd") { Description = "also serve etcd's clients, at ports 100 above the HTTP ports" };
        var command = new Command("dev", Description) { nodes, directory, basePort, etcd, verify };
        command.SetAction(async (parsed, cancellation) =>
        {
            var workspace = new DevWorkspace(Path.GetFullPath(parsed.GetValue(directory)!)) { ServesEtcd = parsed.GetValue(etcd) };
            var count = parsed.GetResult(nodes) is { Implicit: false }
                ? parsed.GetValue(nodes)
                : workspace.KnownNodes ?? parsed.GetValue(nodes);
            var port = parsed.GetValue(basePort);
            if (count is < 1 or > MaxNodes)
            {
                Terminal.Error($"--nodes must be from 1 to {MaxNodes}, not {count}");
                return ExitCode.Usage;
            }

            var maxPort = 65535 - (workspace.ServesEtcd ? 200 : 100) - MaxNodes;
            if (port < 1 || port > maxPort)
            {
                Terminal.Error($"--base-port must be from 1 to {maxPort}, not {port}");
                return ExitCode.Usage;
            }

            var duration = parsed.GetValue(verify) is { } text ? VerifyCommand.ReadTime(text) : null;
            return await DevCluster.RunAsync(
                workspace,
                count,
                port,
                parsed.GetResult(verify) is null ? null : (cluster, stop) => DevVerification.RunAsync(cluster, duration, stop),
                cancellation);
        });
        return command;
    }

    private static int ParseNumber(ArgumentResult result)
    {
        if (!int.TryParse(result.Tokens[0].Value, NumberStyles.None, CultureInfo.InvariantCulture, out var number))
        {
            result.AddError($"{((OptionResult)result.Parent!).Option.Name} is a number, not '{result.Tokens[0].Value}'");
        }

        return number;
    }
}
