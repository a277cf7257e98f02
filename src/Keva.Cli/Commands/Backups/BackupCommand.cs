using System.CommandLine;
using System.Globalization;
using System.Net.Sockets;
using Keva.Cli.Commands.Following;
using Keva.Cli.Connection;
using Keva.Cli.Files;
using Keva.Cli.Printing;
using Keva.Client.Operations;
using Keva.Client.Requests;
using Keva.Node.Backups.Files;
using Keva.Node.Base.Text;
using Keva.Node.Recovery.Offline;

namespace Keva.Cli.Commands.Backups;

/// <summary><c>keva backup</c>: copies the whole store of a running cluster, or the data of a stopped node, to a file.</summary>
internal static class BackupCommand
{
    private const string Description = """
        Writes a backup file with all data. The cluster keeps serving requests meanwhile. The backup includes every write that was
        acknowledged before the backup began. It shows all data at one revision.
        The backup contains the access tokens, and the keys with their revisions and times to live. It contains no sessions, and no keys
        that are bound to a session. An existing file is replaced only when the new backup is complete. 'keva restore' makes a new cluster
        from a backup. If a space or a part of the spread keys does not serve, the backup fails, unless you add --skip-unavailable.

        With --working-directory, the command reads the data of a stopped node, instead of asking a running node. The cluster need not be
        running. Such a backup contains a space or a part (see 'keva space') only if that node has a replica of it.

        Example:
          keva backup nightly.backup
          keva backup - | gzip > nightly.backup.gz
        """;

    private const int MaxAttempts = 3;

    public static Command Create()
    {
        var file = new Argument<string>("file") { Description = "the backup file, or '-' for standard output" };
        var directory = new Option<string?>("--working-directory")
        {
            HelpName = "directory",
            Description = "the working directory of a stopped node, to read instead of asking a running node",
        };
        var skip = new Option<bool>("--skip-unavailable") { Description = "leave out spaces and parts that do not serve" };
        var node = new NodeOptions();
        var backup = new Command("backup", Description) { file, directory, skip };
        node.AddTo(backup);
        backup.SetAction((parsed, cancellation) =>
        {
            var path = parsed.GetRequiredValue(file);
            return parsed.GetValue(directory) is { } stopped
                ? RunAsync(path, node.OutputOf(parsed), (target, stop) => CopyAsync(stopped, target, stop), cancellation)
                : node.RunAsync(
                    parsed,
                    async (connection, output) =>
                    {
                        // Learn the other members first, because this node may be unable to send a backup.
                        await connection.CheckAsync(cancellation);
                        var nodes = connection.ForCluster(KevaOperations.BackupTimeout, asksOnce: true);
                        var route = parsed.GetValue(skip) ? "/v1/backup?skip-unavailable=true" : "/v1/backup";
                        return await RunAsync(path, output, (target, stop) => CopyAsync(nodes, route, target, stop), cancellation);
                    },
                    KevaOperations.BackupTimeout);
        });
        backup.Subcommands.Add(BackupCheckCommand.Create());
        backup.Subcommands.Add(BackupListCommand.Create());
        backup.Subcommands.Add(BackupBuildCommand.Create());
        backup.Subcommands.Add(BackupHistoryCommand.Create());
        backup.Subcommands.Add(FollowCommand.Create());
        backup.Subcommands.Add(RetireCommand.Create());
        return backup;
    }

    private static async Task<int> RunAsync(
        string path,
        CommandOutput output,
        Func<AtomicOutputFile, CancellationToken, Task<BackupSummary>> copyAsync,
        CancellationToken cancellation)
    {
        var isOutput = path is "-" or "/dev/stdout" or "/dev/fd/1" or "/proc/self/fd/1";
        if (isOutput && !Console.IsOutputRedirected)
        {
            Terminal.Error(
                "a backup is not text, so a terminal cannot show it: name a file, or use a pipe, as in 'keva backup - | gzip > FILE'");
            return ExitCode.Usage;
        }

        using var stop = new StopSignals(cancellation);
        try
        {
            using var file = isOutput ? AtomicOutputFile.ForStandardOutput() : AtomicOutputFile.Create(path);
            var copy = await copyAsync(file, stop.Token);
            file.Complete();
            if (!isOutput)
            {
                output.Print(copy.ToOutput(path), CliJson.Default.BackupOutput, copy.ToText());
            }

            return ExitCode.Ok;
        }
        catch (OperationCanceledException) when (stop.Token.IsCancellationRequested)
        {
            Terminal.Error("stopped; there is no new backup");
            return ExitCode.Failure;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            Terminal.Error(exception.Message);
            return ExitCode.Failure;
        }
    }

    /// <summary>Takes the backup from the directory of a stopped node. Tells the user which spaces are missing from the backup.</summary>
    private static async Task<BackupSummary> CopyAsync(string directory, AtomicOutputFile file, CancellationToken cancellation)
    {
        using var node = await Progress.ShowAsync("reading the node's log and checkpoint", () => StoppedNode.OpenAsync(directory));
        if (node.IsRestoring)
        {
            throw new IOException("a backup was being restored into this node's cluster, so the node does not have all its keys");
        }

        var copy = await DirectoryBackup.WriteAsync(node, file.Content, cancellation);
        copy.WarnOfMissingSpaces($"{node.Survivor.Name} has no replica of it");
        return copy;
    }

    /// <summary>Takes the backup from one node. If the connection breaks, starts over with the next node.</summary>
    private static async Task<BackupSummary> CopyAsync(Requester nodes, string route, AtomicOutputFile file, CancellationToken cancellation)
    {
        for (var left = MaxAttempts; ; left--)
        {
            try
            {
                using var response = await nodes.OpenAsync(new NodeRequest("backup", HttpMethod.Get, route), cancellation);
                await using var content = await response.Content.ReadAsStreamAsync(cancellation);
                var copy = await CopyAsync(content, file.Content, cancellation);
                copy.WarnOfMissingSpaces("the space does not serve", "the part does not serve");
                return copy;
            }
            catch (Exception exception)
                when (exception is HttpIOException or HttpRequestException or IOException { InnerException: SocketException })
            {
                var isForgotten = file.TryRestart();
                if (!isForgotten || left == 1)
                {
                    var result = isForgotten ? "there is no new backup" : "the output is not a whole backup";
                    throw new IOException(
                        $"the node broke off the backup ({exception.Message}), and {result}; the node's log says why", exception);
                }

                Terminal.Error($"the node broke off the backup ({exception.Message}); starting again");
                nodes.FailOver();
            }
        }
    }

    /// <summary>Writes the backup, and checks it at the same time. So an incomplete backup is noticed at once.</summary>
    internal static async Task<BackupSummary> CopyAsync(Stream content, Stream target, CancellationToken cancellation)
    {
        await using var copying = new TeeStream(content, target);
        using var reader = new BackupReader(copying, "what the node sent");
        using var progress = new ProgressLine();
        var description = await reader.BeginAsync(cancellation);
        while (await reader.ReadAsync(cancellation) is not null)
        {
            progress.Print(() => string.Create(CultureInfo.InvariantCulture, $"{reader.Keys} keys, {SizeText.Short(reader.Length)}"));
        }

        return new BackupSummary(description, reader.Keys, reader.Length);
    }
}
