using System.CommandLine;
using System.Net;
using Keva.Cli.Commands.Shell;
using Keva.Cli.Printing;
using Keva.Node.Base;

namespace Keva.Cli.Commands.Setup;

/// <summary><c>keva init</c>: writes the files of a cluster with TLS, tokens and backups.</summary>
internal static class InitCommand
{
    private const string Description = """
        Prepares a cluster with TLS, tokens and backups. Writes a folder for each node, with its settings, its certificate and a systemd
        unit, and the folder 'operator' for you. Then prints the next commands. It contacts no host, and overwrites nothing.

        A host is ADDRESS or NAME,ADDRESS. After further commas, add other names by which clients reach that node. Nodes use port 3700,
        and clients use port 3800. With ADDRESS:PORT, nodes use PORT, and the port for clients is 100 higher.

        Example:
          keva init prod db1,10.0.0.1 db2,10.0.0.2 db3,10.0.0.3
          keva init prod db4,10.0.0.4 --add
        """;

    public static Command Create()
    {
        var directory = new Argument<string>("directory") { Description = "a new directory for the folders" };
        var hosts = new Argument<string[]>("host") { Description = "the nodes, with spaces between them", Arity = ArgumentArity.OneOrMore };
        var name = new Option<string?>("--name") { HelpName = "name", Description = "the name of the cluster (default: keva)" };
        var etcdPort = new Option<int?>("--etcd-port") { HelpName = "port", Description = "also serve etcd's clients, on this port" };
        var add = new Option<bool>("--add") { Description = "write the folder of one more node into an existing cluster's directory" };
        var command = new Command("init", Description) { directory, hosts, name, etcdPort, add };
        command.SetAction(parsed => Run(
            parsed.GetRequiredValue(directory),
            [.. parsed.GetRequiredValue(hosts).Select(PlannedNode.From)],
            parsed.GetValue(name),
            parsed.GetValue(etcdPort),
            parsed.GetValue(add)));
        return command;
    }

    private static int Run(string directory, PlannedNode[] nodes, string? cluster, int? etcdPort, bool adds)
    {
        if (Validate(directory, nodes, cluster, adds) is { } problem)
        {
            throw new InputException(problem);
        }

        try
        {
            if (adds)
            {
                ClusterFolders.Add(directory, nodes[0], etcdPort);
            }
            else
            {
                ClusterFolders.Create(directory, cluster ?? "keva", nodes, etcdPort);
            }
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            Terminal.Error($"{exception.Message.TrimEnd('.')}. Nothing was written");
            return ExitCode.Failure;
        }

        Terminal.Line(string.Join('\n', NextSteps(directory, nodes, adds)));
        return ExitCode.Ok;
    }

    private static string? Validate(string directory, PlannedNode[] nodes, string? cluster, bool adds)
    {
        if (string.IsNullOrWhiteSpace(directory))
        {
            return "the directory's path is empty";
        }

        if (adds && (nodes.Length > 1 || cluster is not null))
        {
            return "--add takes one host, and no --name";
        }

        // Certificates and some file systems ignore case.
        if (nodes.GroupBy(node => node.Name, StringComparer.OrdinalIgnoreCase).FirstOrDefault(same => same.Skip(1).Any()) is { } twins)
        {
            return $"two nodes have the name '{twins.Key}'; give each its own, as in db1,ADDRESS db2,ADDRESS";
        }

        return cluster is null ? null : NodeName.Validate(cluster);
    }

    private static IEnumerable<string> NextSteps(string directory, PlannedNode[] nodes, bool adds)
    {
        var home = Path.Combine(directory, OperatorFolder.Name);
        yield return "Install and start each node. Set the first line to the path of the release's archive for Linux:";
        yield return "    archive=$(ls keva-*-linux-x64.tar.gz)";
        foreach (var node in nodes)
        {
            var host = node.Peer.Host;
            var target = ShellWords.Quote(host.Contains(':', StringComparison.Ordinal) ? $"root@[{host}]:" : $"root@{host}:");
            yield return $"    scp -r {ShellWords.Quote(Path.Combine(directory, node.Name))} \"$archive\" {target} "
                + $"&& ssh root@{host} sh {node.Name}/install.sh \"${{archive##*/}}\"";
        }

        if (adds)
        {
            yield return $"The node joins by itself. Add {nodes[0].User} to your clients' addresses, and to the targets of Prometheus.";
        }
        else
        {
            yield return "Then create the first token. Until then, the cluster serves nobody:";
            yield return $"    keva login {ShellWords.Quote(home)}";
            yield return $"Keep {home} safe, and away from the nodes: it has the key of the certificate authority.";
        }

        if (!adds && nodes.Length < 3)
        {
            yield return "Note: with fewer than three nodes, the cluster stops when one node fails. Put spaces between hosts.";
        }

        if (Array.Find(nodes, node => !IPAddress.TryParse(node.Peer.Host, out _)) is { } named)
        {
            yield return $"Note: a node listens at its address. If /etc/hosts on {named.Peer.Host} maps that name to 127.0.1.1, change it.";
        }
    }
}
