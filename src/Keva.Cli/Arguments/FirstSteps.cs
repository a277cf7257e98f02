namespace Keva.Cli.Arguments;

/// <summary>What the program tells somebody who runs it for the first time.</summary>
internal static class FirstSteps
{
    public const string Heading = "To try Keva, run the first command, and the others in a second terminal";

    public const string FurtherHelp =
        "'keva <command> --help' explains a command, with examples. Without a command, keva starts a node, and takes the options of "
        + "'keva start'.";

    public const string NoCommandNotice =
        "no command was given, so a single node starts. 'keva --help' lists the commands, and 'keva dev' runs a cluster to try";

    public static IReadOnlyList<(string Line, string Effect)> Commands { get; } =
    [
        ("keva dev", "Runs a cluster of three nodes on this machine"),
        ("keva kv set greeting hello", "Writes a key"),
        ("keva kv get greeting", "Reads the key"),
        ("keva cluster status", "Shows the nodes, and whether all is well"),
    ];
}
