using System.CommandLine;
using System.Globalization;
using Keva.Cli.Commands.Shell;
using Keva.Node.Base;
using Keva.Node.Copies;
using Keva.Node.Hosting;
using Keva.Node.Offline;
using Keva.Node.Remoting;
using Keva.Raft;
using Keva.Store.Commands;

namespace Keva.Cli.Commands.Backups;

/// <summary>
/// <c>keva restore</c>: creates the first node of a new cluster from a backup, or restores the keys of a space into a running cluster.
/// </summary>
internal static class RestoreCommand
{
    private const string Description = """
        Makes the first node of a new cluster from a backup. Afterwards, start this node. Then start the other nodes with --join and empty
        working directories. They get all data from the first node.

        Keys keep their revisions. New revisions are higher than all revisions of the old cluster. The working directory must be new or
        empty. If the command is interrupted, run it again.

        The new cluster has the spaces (see 'keva space') of the backup. Their replicas spread out as the other nodes join. If one node
        cannot hold all keys, leave spaces out with --without. Such a space refuses all requests until you restore it with --space.

        With --space, the command makes no new cluster. Instead, it restores one space into a running cluster. That space must be missing,
        empty or lost for good, or must wait for its keys. It serves nothing until all its keys are there. --space also takes a lost part
        of the spread keys, such as part:3.

        With --spread, the command fills a running cluster that has no keys, and spreads the keys over its nodes (see 'keva spread'). So
        the backup may be larger than one node. The cluster serves no key until it has all keys.

        With --missing, the command only writes the keys that a running cluster lacks: all of them, those with the --prefix, or those of the
        --space. Keys that clients have deleted since the backup return, too. With --prefix, the token needs only the right to write
        these keys.

        With --prefix and --replace, the command makes the keys with that prefix what they were: it also overwrites and deletes keys. It
        shows how many, asks, and first saves the present keys to a file. Stop the programs that write these keys before.

        With --until, the command takes a backup directory instead of a file, and restores any moment that the directory has (see
        'keva backup list').

        Example:
          keva restore nightly.backup --working-directory ./restored1 --node-identity host1
          keva restore nightly.backup --space cache/
          keva restore /backup/keva --until 10m --prefix settings/ --replace --yes
          keva restore /backup/keva --until latest --working-directory ./restored2 --node-identity host1
        """;

    public static Command Create()
    {
        var options = new RestoreOptions();
        var node = new NodeOptions(printsNothing: true);
        var restore = new Command("restore", Description);
        options.AddTo(restore);
        node.AddTo(restore);
        restore.SetAction((parsed, cancellation) => RunAsync(parsed, options, node, cancellation));
        return restore;
    }

    private static Task<int> RunAsync(ParseResult parsed, RestoreOptions options, NodeOptions node, CancellationToken cancellation)
    {
        if (parsed.GetRequiredValue(options.File) is not [var path])
        {
            var second = Terminal.OneLine(parsed.GetRequiredValue(options.File)[1]);
            Terminal.Error(parsed.GetValue(options.Moment.Until) is null
                ? $"unexpected argument '{second}': only one backup file can be restored"
                : $"unexpected argument '{second}': name one directory, and put a moment with spaces in quotes");
            return Task.FromResult(ExitCode.Usage);
        }

        var until = parsed.GetValue(options.Moment.Until);
        if (until is null && Directory.Exists(path))
        {
            Terminal.Error($"{path} is a directory, and no backup. To restore its newest state, add --until latest");
            return Task.FromResult(ExitCode.Failure);
        }

        var input = new BackupInput(path, until, parsed.GetValue(options.Moment.Cluster));
        var leftOut = parsed.GetRequiredValue(options.Without);
        var (force, isMissing) = (parsed.GetValue(options.Yes), parsed.GetValue(options.Missing));
        var (keys, replaces) = (parsed.GetValue(options.Prefix), parsed.GetValue(options.Replace));
        return (parsed.GetValue(options.Directory), parsed.GetValue(options.Space), parsed.GetValue(options.Spread)) switch
        {
            (null, null, false) when replaces && leftOut is [] => node.RunAsync(parsed, (connection, _) =>
                new PrefixReplacement(connection, input, keys!, force)
                {
                    SavePath = parsed.GetValue(options.Save),
                    NodeArguments = node.ArgumentsOf(parsed),
                }.RunAsync(cancellation)),
            (null, null, false) when keys is not null && leftOut is [] => node.RunAsync(
                parsed, (connection, _) => new PrefixRestore(connection, input, keys).RunAsync(cancellation)),
            (null, var group, false) when isMissing && leftOut is [] => node.RunAsync(
                parsed, (connection, _) => MissingKeysRestore.RunAsync(connection, input, group, cancellation)),
            _ when isMissing || replaces => Task.FromResult(RefuseTarget()),
            ({ } target, null, false) => RunAsync(
                input, target, parsed.GetRequiredValue(options.Identity), leftOut, parsed.GetValue(options.Version), force, cancellation),
            (null, { } prefix, false) when leftOut is [] => node.RunAsync(
                parsed, (connection, _) => new SpaceRestore(connection, input, prefix, force).RunAsync(cancellation)),
            (null, null, true) when leftOut is [] => node.RunAsync(
                parsed, (connection, _) => new RestoreIntoCluster(connection, input, force).RunAsync(cancellation)),
            _ => Task.FromResult(RefuseTarget()),
        };
    }

    private static int RefuseTarget()
    {
        Terminal.Error(
            "where to restore the backup? Give --working-directory, and perhaps --without, for the first node of a new cluster, "
            + "or only --space, --spread, --missing or --replace for a running cluster");
        return ExitCode.Usage;
    }

    /// <summary>The keys of a part have no prefix that could wait for them, so clients would take them for deleted.</summary>
    private static void CheckParts(BackupDescription description, string name, bool force)
    {
        if (description.MissingParts.Any())
        {
            var lack = $"{name} lacks the spread keys of {string.Join(", ", description.MissingParts)}";
            Terminal.Error(force
                ? $"{lack}. Clients will take these keys for deleted"
                : throw new IOException($"{lack}. Nothing was restored. Use another backup, or add --yes to do without these keys"));
        }
    }

    private static async Task<int> RunAsync(
        BackupInput input, string directory, string identity, string[] without, int? version, bool force, CancellationToken cancellation)
    {
        if (NodeName.Validate(identity) is { } problem)
        {
            Terminal.Error($"--node-identity: {problem}");
            return ExitCode.Usage;
        }

        if (string.IsNullOrWhiteSpace(directory))
        {
            Terminal.Error("--working-directory: the path is empty");
            return ExitCode.Usage;
        }

        using var stop = new StopSignals(cancellation);
        try
        {
            await using var stream = await input.OpenAsync(stop.Token);
            using var reader = new BackupReader(stream, input.Name);
            var description = await reader.BeginAsync(stop.Token);
            CheckParts(description, input.Name, force);
            var node = new RestoredNode(
                identity, new NodeId(RandomId.Next()), new ClusterId(RandomId.Next()), TimeProvider.System.GetUtcNow());
            var restore = new ClusterRestore(reader, description, node, version ?? CommandVersions.Latest) { Without = without };
            using (var progress = new ProgressLine())
            {
                await restore.RunAsync(directory, () => progress.Print(() => BackupFile.ProgressOf(reader, stream)), stop.Token);
            }

            Terminal.Line(Describe(node, description, restore.Revision, restore.Keys, ShellWords.Quote(directory)));
            foreach (var prefix in restore.WaitingSpaces)
            {
                var isMissing = description.MissingSpaces.Contains(prefix, StringComparer.Ordinal);
                var source = isMissing ? "ANOTHER-BACKUP" : input.Arguments;
                Terminal.Error(
                    $"the space '{Terminal.OneLine(prefix)}' has no keys yet, and will refuse all requests. When the nodes have joined, "
                    + $"run: keva restore {source} --space {Terminal.OneLine(ShellWords.Quote(prefix))}");
            }

            if (SpreadAdvice.CommandsFor(description).ToArray() is [_, ..] commands)
            {
                Terminal.Line("The keys were spread, and are now all on this node. When the nodes have joined, spread them as before:");
                Array.ForEach(commands, command => Terminal.Line($"    {command}"));
                Terminal.Line("If one node cannot hold all keys, start an empty cluster instead, and use 'keva restore FILE --spread'.");
            }

            return ExitCode.Ok;
        }
        catch (OperationCanceledException) when (stop.Token.IsCancellationRequested)
        {
            Terminal.Error("stopped; nothing was restored, and the directory is as it was");
            return ExitCode.Failure;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            Terminal.Error(exception.Message);
            return ExitCode.Failure;
        }
    }

    private static string Describe(RestoredNode node, BackupDescription description, long revision, long keys, string place) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"""
            '{node.Name}' has {keys} keys as they were at revision {description.Revision}, on {description.Time:yyyy-MM-dd HH:mm:ss} UTC. New revisions will be higher than {revision}.
            Start it with its keva.toml or with its addresses:
                keva start --config-file FILE --node-identity {node.Name} --working-directory {place}
                keva start --node-identity {node.Name} --working-directory {place} --keva-address HOST:PORT --user-address HOST:PORT
            Then start the others with empty directories and --join.
            """);
}
