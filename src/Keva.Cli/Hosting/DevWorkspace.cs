using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Keva.Cli.Printing;
using Keva.Journal.Directories;
using Keva.Node.Backups.Schedule;
using Keva.Node.Base;

namespace Keva.Cli.Hosting;

/// <summary>The directory and the ports of a cluster on this machine.</summary>
internal sealed class DevWorkspace(string directory)
{
    // The first line of the configuration file. 'keva dev' rewrites that file at every start.
    private const string OwnFile = "# Written by 'keva dev' at every start.";
    private const string NodeHeading = "[[node]]";

    /// <summary>
    /// If a 'keva dev' process was killed, its nodes stop by themselves. This is how long the next 'keva dev' waits for them to stop.
    /// </summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    public string Directory => directory;

    public bool ServesEtcd { get; init; }

    public string ConfigFile => Path.Combine(directory, "keva.toml");

    /// <summary>All nodes share this directory.</summary>
    public string BackupDirectory => Path.Combine(directory, "backups");

    /// <summary>How many nodes the cluster in this directory has; null if the directory contains no cluster.</summary>
    public int? KnownNodes =>
        ReadConfiguration() is [OwnFile, ..] and var lines && lines.Count(line => line == NodeHeading) is > 0 and var count ? count : null;

    /// <summary>
    /// Creates the directory and the configuration file for these nodes. Changes nothing until it is certain that no other process uses the
    /// nodes' data or ports.
    /// </summary>
    /// <returns>Null on success. After a failure, the method prints the reason and returns an exit code.</returns>
    public async Task<int?> PrepareAsync(IReadOnlyList<DevNode> nodes, CancellationToken cancellation)
    {
        try
        {
            var before = ReadConfiguration();
            if (before is not (null or [OwnFile, ..]))
            {
                Terminal.Error($"{ConfigFile} is not from 'keva dev' and would be overwritten; choose another --directory");
                return ExitCode.Usage;
            }

            var wait = before is null ? TimeSpan.Zero : Timeout;
            var problem = await Polling.UntilAsync(
                () => Task.FromResult(ValidateNodes(nodes)), found => found is null, wait, TimeProvider.System, cancellation);
            if (problem is not null)
            {
                Terminal.Error(problem);
                return ExitCode.Failure;
            }

            System.IO.Directory.CreateDirectory(BackupDirectory);
            await File.WriteAllTextAsync(ConfigFile, ConfigurationOf(nodes), cancellation);
            return null;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            Terminal.Error($"{directory} cannot be used: {exception.Message}");
            return ExitCode.Failure;
        }
    }

    public bool HasBackupOf(string clusterId) =>
        System.IO.Directory.Exists(BackupDirectory)
        && System.IO.Directory.EnumerateFiles(BackupDirectory, $"*-{clusterId}-*{BackupName.Complete}").Any();

    private string[]? ReadConfiguration()
    {
        try
        {
            return File.ReadAllLines(ConfigFile);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // The file does not exist, or cannot be read. In the latter case, overwriting the file will fail later, and that error will
            // give the reason.
            return null;
        }
    }

    private static string? ValidateNodes(IReadOnlyList<DevNode> nodes)
    {
        try
        {
            foreach (var node in nodes)
            {
                node.Inspect();
            }
        }
        catch (WorkingDirectoryException exception)
        {
            return exception.Message;
        }

        // Check that the ports are free before any node starts. If another cluster used these ports, its nodes would answer instead of
        // ours.
        int[] ports = [.. nodes.SelectMany(node => new[] { node.PeerPort, node.UserPort, node.EtcdPort }).OfType<int>()];
        if (ports.Where(port => !IsFree(port)).Select(port => (int?)port).FirstOrDefault() is not { } taken)
        {
            return null;
        }

        var free = Enumerable.Range(1, 20)
            .Select(step => 10 * step)
            .FirstOrDefault(step => ports.All(port => port + step <= IPEndPoint.MaxPort && IsFree(port + step)));
        return string.Create(
            CultureInfo.InvariantCulture,
            $"port {taken} on 127.0.0.1 is in use, perhaps by another 'keva dev'; "
            + $"stop it, or choose other ports, as with --base-port {ports[0] + free}");
    }

    private static bool IsFree(int port)
    {
        using var probe = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            probe.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    /// <summary>A path may contain any character, so this is a basic string of TOML.</summary>
    private static string Quote(string path)
    {
        var characters = path.Select(one => one is '"' or '\\' || char.IsControl(one) ? $"\\u{(int)one:X4}" : one.ToString());
        return $"\"{string.Concat(characters)}\"";
    }

    private string ConfigurationOf(IReadOnlyList<DevNode> nodes)
    {
        var text = new StringBuilder(OwnFile).Append('\n');
        text.Append("\n[backup]\ndirectory = ").Append(Quote(BackupDirectory)).Append('\n');
        text.Append("interval = '1h'\nkeep = 4\nchanges = true\nchanges-max-bytes = '32MiB'\n");
        foreach (var node in nodes)
        {
            text.Append(
                CultureInfo.InvariantCulture,
                $"\n{NodeHeading}\nidentity = '{node.Name}'\naddress = '127.0.0.1'\nkeva_port = {node.PeerPort}\n"
                + $"user_port = {node.UserPort}\n");
            if (node.EtcdPort is { } port)
            {
                text.Append(CultureInfo.InvariantCulture, $"etcd_port = {port}\n");
            }
        }

        return text.ToString();
    }
}
