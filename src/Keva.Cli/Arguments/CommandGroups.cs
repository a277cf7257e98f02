using System.CommandLine;

namespace Keva.Cli.Arguments;

/// <summary>Groups the program's commands by task, for the help.</summary>
internal static class CommandGroups
{
    private static readonly (string Heading, string[] Names)[] Groups =
    [
        ("Keys and locks", ["kv", "lock", "locks", "queue", "shell"]),
        ("Running nodes", ["dev", "init", "start", "restart", "config"]),
        ("The cluster", ["cluster", "top", "space", "spread", "unspread", "health", "verify", "actor"]),
        ("Copies of the data", ["backup", "restore", "export", "import"]),
        ("Security", ["login", "cert", "token"]),
        ("Gossip, as in Serf", ["members", "event", "query", "monitor", "reachability", "rtt", "force-leave", "info", "keys", "keygen"]),
    ];

    /// <summary>The visible subcommands, each in one group. A group may be empty.</summary>
    public static IEnumerable<(string Heading, Command[] Commands)> GroupsOf(Command parent)
    {
        Command[] all = [.. parent.Subcommands.Where(command => !command.Hidden)];
        if (parent is not RootCommand)
        {
            return [("Commands", all)];
        }

        (string Heading, Command[] Commands)[] grouped =
            [.. Groups.Select(group => (group.Heading, group.Names.SelectMany(name => all.Where(one => one.Name == name)).ToArray()))];
        return [.. grouped, ("Other commands", [.. all.Except(grouped.SelectMany(group => group.Commands))])];
    }
}
