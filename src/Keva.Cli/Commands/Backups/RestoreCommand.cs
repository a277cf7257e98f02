using System.CommandLine;
using Keva.Cli.Connection;
using Keva.Cli.Printing;

namespace Keva.Cli.Commands.Backups;

/// <summary><c>keva restore</c>: restores keys into a running cluster, or creates the first node of a new cluster.</summary>
internal static class RestoreCommand
{
    private const string Description = """
        Undoes a mistake, or makes a new cluster from a backup.

        To undo a mistake, name a moment with --until, and the keys with --key, or with --prefix and --replace. The command makes these
        keys what they were: it also overwrites and deletes keys. It shows which, asks, and first saves the present keys to a file. Stop
        the programs that write these keys before. It frees room first, so it also works at a quota and in a full store.
        'keva backup history' prints a revision and a time beside each value of a key, and either one selects that value. If another time
        is too close to a change of the keys, the command refuses, and offers the revisions.

        An undo fetches the backups and changes that it needs from the nodes, through any one address. The token needs the right 'backup',
        and the right to write these keys. If you name a backup directory or a backup file, the command reads that instead, and the right
        to write is enough. All other forms need a file, or a directory and --until (see 'keva backup list').

        With --missing, the command only writes the keys that a running cluster lacks: all of them, those with the --prefix, or those of the
        --space. Keys that clients have deleted since the backup return, too.

        With --working-directory, the command makes the first node of a new cluster. The directory must be new or empty. If the command is
        interrupted, run it again. Afterwards, start this node. Then start the other nodes with --join and empty working directories. They
        get all data from the first node. Keys keep their revisions. New revisions are higher than all revisions of the old cluster.

        The new cluster has the spaces (see 'keva space') of the backup. Their replicas spread out as the other nodes join. If one node
        cannot hold all keys, leave spaces out with --without. Such a space refuses all requests until you restore it with --space.

        With --space, the command restores one space into a running cluster. That space must be missing, empty or lost for good, or must
        wait for its keys. It serves nothing until all its keys are there. --space also takes a lost part of the spread keys, such as
        part:3.

        With --spread, the command fills a running cluster that has no keys, and spreads the keys over its nodes (see 'keva spread'). So
        the backup may be larger than one node. The cluster serves no key until it has all keys.

        Example:
          keva restore --until 10m --prefix settings/ --replace --yes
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
        if (options.FindMistakeInSource(parsed) is { } problem)
        {
            Terminal.Error(problem);
            return Task.FromResult(ExitCode.Usage);
        }

        var path = parsed.GetValue(options.File)?.FirstOrDefault();
        var until = parsed.GetValue(options.Moment.Until);
        if (until is null && Directory.Exists(path))
        {
            Terminal.Error($"{path} is a directory, and no backup. To restore its newest state, add --until latest");
            return Task.FromResult(ExitCode.Failure);
        }

        if (options.FindMistake(parsed) is { } mistake)
        {
            Terminal.Error(mistake);
            return Task.FromResult(ExitCode.Usage);
        }

        var input = new BackupInput(path, until, parsed.GetValue(options.Moment.Cluster))
        {
            // A file for the present keys can be used only once.
            Command = CommandText.Of(parsed, options.Moment.Until, options.Moment.Cluster, options.Save),
            Suggestion = CommandText.Of(parsed, options.Moment.Until, options.Moment.Cluster, options.Save, options.Yes),
        };
        var force = parsed.GetValue(options.Yes);
        if (parsed.GetValue(options.Directory) is { } directory)
        {
            var (identity, without) = (parsed.GetRequiredValue(options.Identity), parsed.GetRequiredValue(options.Without));
            return new RestorePipeline(input, connection: null, force).RunAsync(
                new NewNodeRestore(input, directory, identity, without), cancellation);
        }

        var (group, save) = (parsed.GetValue(options.Space), parsed.GetValue(options.Save));
        var keys = parsed.GetValue(options.Key) is { } key ? new KeySelection(key, IsOneKey: true)
            : parsed.GetValue(options.Prefix) is { } prefix ? new KeySelection(prefix)
            : KeySelection.OfGroup(group);
        return node.RunAsync(parsed, (cluster, _) => new RestorePipeline(input, cluster, force).RunAsync(Into(cluster), cancellation));

        RestoreDestination Into(NodeConnection cluster) =>
            options.Replaces(parsed) ? new PrefixReplacement(cluster, input, force) { Keys = keys, SavePath = save }
            : parsed.GetValue(options.Missing) ? new MissingKeysRestore(cluster) { Keys = keys, Group = group }
            : group is null ? new RestoreIntoCluster(cluster, force)
            : new SpaceRestore(cluster, group, force);
    }
}
