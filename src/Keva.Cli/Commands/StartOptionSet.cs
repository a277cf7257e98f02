using System.Collections;
using System.CommandLine;
using Keva.Cli.Hosting;
using Keva.Cli.Printing;
using Keva.Node.Configuration;
using Keva.Node.Hosting.Settings;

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
        Description = "where the node keeps its data (default ./keva-data, or ./keva-data/NAME for a named node)",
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
    private readonly Option<string?> etcdAddress = new("--etcd-address")
    {
        HelpName = "host:port",
        Description = "host:port at which etcd's clients reach this node; without it, or etcd_port, the node does not serve them",
    };
    private readonly Option<string[]> join = new("--join")
    {
        HelpName = "host:port",
        Description =
            "the --keva-address of nodes through which to find the cluster, separated by commas; the default port is 3700. "
            + "With this option, the node can derive its own addresses and its name",
    };
    private readonly Option<int?> expect = new("--expect")
    {
        HelpName = "n",
        Description = "with --join: if no cluster exists yet, form one as soon as this many nodes have found each other",
    };
    private readonly Option<bool> newCluster = new("--new-cluster")
    {
        Description =
            "without data, found a cluster at once, even beside backups or the members of a former cluster. Give it for one start only",
    };
    private readonly Option<string[]> allow = new("--allow")
    {
        HelpName = "network",
        Description =
            "further networks and hosts whose nodes and applications may use this node without certificates and tokens, separated by "
            + "commas, as in --allow 10.0.0.0/24. This machine, the members, and the hosts in --join or keva.toml need no entry",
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

    /// <summary>Reads the options of another process's <c>keva start</c>.</summary>
    /// <exception cref="InputException">The options are not valid.</exception>
    public static StartOptions Parse(IReadOnlyList<string> arguments)
    {
        var options = new StartOptionSet();
        var command = new RootCommand();
        options.AddTo(command);
        var parsed = command.Parse(arguments, CommandRunner.ParserOptions);
        return parsed.Errors is [var error, ..] ? throw new InputException(error.Message) : options.Read(parsed);
    }

    public void AddTo(Command command)
    {
        Option[] options =
            [configFile, identity, directory, kevaAddress, userAddress, etcdAddress, join, expect, allow, newCluster, hocon, set];
        foreach (var option in options)
        {
            command.Options.Add(option);
        }
    }

    /// <exception cref="InputException">The options contradict each other, or the node's address is not clear.</exception>
    public StartOptions Read(ParseResult parsed) => SeedList.Complete(ReadGiven(parsed), parsed.GetValue(expect), new LocalNetwork());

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

    private string[] AllowSetting(ParseResult parsed) =>
        parsed.GetValue(allow) is [_, ..] networks ? [$"security.allow={string.Join(',', networks)}"] : [];

    private StartOptions ReadGiven(ParseResult parsed) => new()
    {
        ConfigFile = parsed.GetValue(configFile),
        NodeIdentity = parsed.GetValue(identity),
        WorkingDirectory = parsed.GetValue(directory),
        KevaAddress = parsed.GetValue(kevaAddress),
        UserAddress = parsed.GetValue(userAddress),
        EtcdAddress = parsed.GetValue(etcdAddress),
        Join = parsed.GetValue(join) ?? [],
        NewCluster = parsed.GetValue(newCluster),
        Hocon = parsed.GetValue(hocon) ?? [],
        Set = [.. AllowSetting(parsed), .. parsed.GetValue(set) ?? []],
        BacksUpByDefault = true,
        Environment = Environment.GetEnvironmentVariables()
            .Cast<DictionaryEntry>()
            .ToDictionary(entry => (string)entry.Key, entry => (string?)entry.Value ?? "", StringComparer.Ordinal),
    };
}
