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

        Example:
          keva restore nightly.backup --working-directory ./restored1 --node-identity host1
          keva restore nightly.backup --space cache/
        """;

    private const string DefaultIdentity = "keva";

    public static Command Create()
    {
        var file = new Argument<string[]>("file")
        {
            Description = "the backup file, or '-' to read standard input",
            Arity = ArgumentArity.OneOrMore,
        };
        var directory = new Option<string?>("--working-directory")
        {
            HelpName = "directory",
            Description = "a new or empty directory in which the new node will keep its data",
        };
        var identity = new Option<string>("--node-identity")
        {
            HelpName = "name",
            Description = "the name of the new node",
            DefaultValueFactory = _ => DefaultIdentity,
        };
        var space = PrefixOption("--space", "restore only the keys of this space, into a running cluster");
        var without = new Option<string[]>("--without")
        {
            HelpName = "prefix",
            Description = "do not restore keys that have this prefix; may be repeated",
            DefaultValueFactory = _ => [],
        };
        var spread = new Option<bool>("--spread") { Description = "restore all keys into an empty, running cluster, and spread them" };
        var yes = new Option<bool>("--yes")
        {
            Description = "accept a backup that lacks parts; with --space: give up a surviving replica that may be newer than the backup",
        };
        var missing = new Option<bool>("--missing") { Description = "write only the keys that the running cluster lacks" };
        var only = KeysOption(missing, space);
        var version = CommandVersionOption(directory);
        var node = new NodeOptions(printsNothing: true);
        var restore = new Command("restore", Description)
        {
            file, directory, identity, without, version, space, spread, missing, only, yes,
        };
        node.AddTo(restore);
        restore.SetAction((parsed, cancellation) =>
        {
            if (parsed.GetRequiredValue(file) is not [var path])
            {
                var second = Terminal.OneLine(parsed.GetRequiredValue(file)[1]);
                Terminal.Error($"unexpected argument '{second}': only one backup file can be restored");
                return Task.FromResult(ExitCode.Usage);
            }

            var leftOut = parsed.GetRequiredValue(without);
            var force = parsed.GetValue(yes);
            return (parsed.GetValue(directory), parsed.GetValue(space), parsed.GetValue(spread)) switch
            {
                (null, null, false) when parsed.GetValue(only) is { } keys && leftOut is [] => node.RunAsync(
                    parsed, (connection, _) => new PrefixRestore(connection, path, keys).RunAsync(cancellation)),
                (null, var group, false) when parsed.GetValue(missing) && leftOut is [] => node.RunAsync(
                    parsed, (connection, _) => MissingKeysRestore.RunAsync(connection, path, group, cancellation)),
                _ when parsed.GetValue(missing) => Task.FromResult(RefuseTarget()),
                ({ } target, null, false) => RunAsync(
                    path, target, parsed.GetRequiredValue(identity), leftOut, parsed.GetValue(version), force, cancellation),
                (null, { } prefix, false) when leftOut is [] => node.RunAsync(
                    parsed, (connection, _) => new SpaceRestore(connection, path, prefix, force).RunAsync(cancellation)),
                (null, null, true) when leftOut is [] => node.RunAsync(
                    parsed, (connection, _) => new RestoreIntoCluster(connection, path, force).RunAsync(cancellation)),
                _ => Task.FromResult(RefuseTarget()),
            };
        });
        return restore;
    }

    private static Option<string?> PrefixOption(string name, string description) =>
        new(name) { HelpName = "prefix", Description = description };

    private static Option<string?> KeysOption(Option<bool> missing, Option space)
    {
        var prefix = PrefixOption("--prefix", "with --missing: restore only the keys that have this prefix");
        prefix.Validators.Add(given =>
        {
            if (!given.GetValue(missing) || given.GetResult(space) is not null)
            {
                given.AddError("--prefix needs --missing, and cannot be combined with --space");
            }
            else if (given.Tokens is [{ Value: "" }])
            {
                given.AddError("--prefix is empty. To restore all missing keys, leave the option out");
            }
        });
        return prefix;
    }

    private static Option<int?> CommandVersionOption(Option directory)
    {
        var version = new Option<int?>("--command-version")
        {
            HelpName = "number",
            Description = "give the new cluster a lower command version than the latest, so that an older release can run it",
        };
        version.CustomParser = given =>
        {
            var (min, max) = (ClusterRestore.MinCommandVersion, CommandVersions.Latest);
            if (!int.TryParse(given.Tokens[^1].Value, CultureInfo.InvariantCulture, out var number) || number < min || number > max)
            {
                given.AddError(string.Create(CultureInfo.InvariantCulture, $"--command-version must be a number from {min} to {max}"));
            }
            else if (given.GetResult(directory) is null)
            {
                given.AddError("--command-version needs --working-directory, because a running cluster keeps its version");
            }

            return number;
        };
        return version;
    }

    private static int RefuseTarget()
    {
        Terminal.Error(
            "where to restore the backup? Give --working-directory, and perhaps --without, for the first node of a new cluster, "
            + "or only --space, --spread or --missing for a running cluster");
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
        string path, string directory, string identity, string[] without, int? version, bool force, CancellationToken cancellation)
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
            await using var stream = BackupFile.Open(path);
            using var reader = new BackupReader(stream, BackupFile.NameOf(path));
            var description = await reader.BeginAsync(stop.Token);
            CheckParts(description, BackupFile.NameOf(path), force);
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
                var source = isMissing ? "ANOTHER-BACKUP" : ShellWords.Quote(path);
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
