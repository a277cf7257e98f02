using System.Collections;
using System.CommandLine;
using Keva.Node.Configuration;

namespace Keva.Cli.Commands;

/// <summary>The options that describe a node. All commands that start a node or show its settings share these options.</summary>
internal sealed class StartOptionSet
{
    private readonly Option<string?> configFile = new("--config-file")
    {
        HelpName = "file",
        Description = "keva.toml with the nodes of the cluster",
    };
    private readonly Option<string?> identity = new("--node-identity")
    {
        HelpName = "name",
        Description = "the name of this node; with --config-file, one of the nodes in the file",
    };
    private readonly Option<string?> directory = new("--working-directory")
    {
        HelpName = "directory",
        Description = "where the node keeps its data (default ./keva-data)",
    };
    private readonly Option<string?> kevaAddress = new("--keva-address")
    {
        HelpName = "host:port",
        Description = "host:port at which other nodes reach this one, if no configuration file lists this node",
    };
    private readonly Option<string?> userAddress = new("--user-address")
    {
        HelpName = "host:port",
        Description = "host:port at which clients reach this node by HTTP, if no configuration file lists this node",
    };
    private readonly Option<string[]> join = new("--join")
    {
        HelpName = "host:port",
        Description =
            "join a cluster through one of its nodes, given by that node's --keva-address; "
            + "for several addresses, use commas or repeat the option",
    };
    private readonly Option<string[]> hocon = new("--hocon")
    {
        HelpName = "file",
        Description = "a file with settings, or the name of a built-in set of settings: local, lan, wan",
    };
    private readonly Option<string[]> set = new("--set")
    {
        HelpName = "path=value",
        Description = "one setting, as in --set raft.election-timeout=800ms",
    };

    public void AddTo(Command command)
    {
        foreach (var option in new Option[] { configFile, identity, directory, kevaAddress, userAddress, join, hocon, set })
        {
            command.Options.Add(option);
        }
    }

    public StartOptions Read(ParseResult parsed) => new()
    {
        ConfigFile = parsed.GetValue(configFile),
        NodeIdentity = parsed.GetValue(identity),
        WorkingDirectory = parsed.GetValue(directory),
        KevaAddress = parsed.GetValue(kevaAddress),
        UserAddress = parsed.GetValue(userAddress),
        Join = parsed.GetValue(join) ?? [],
        Hocon = parsed.GetValue(hocon) ?? [],
        Set = parsed.GetValue(set) ?? [],
        Environment = Environment.GetEnvironmentVariables()
            .Cast<DictionaryEntry>()
            .ToDictionary(entry => (string)entry.Key, entry => (string?)entry.Value ?? "", StringComparer.Ordinal),
    };

    /// <summary>Loads the settings. If there are problems, prints all of them and returns null.</summary>
    public NodeSettings? Load(ParseResult parsed)
    {
        var result = SettingsLoader.Load(Read(parsed));
        foreach (var problem in result.Problems)
        {
            Terminal.Error(problem.ToString());
        }

        return result.Settings;
    }
}
