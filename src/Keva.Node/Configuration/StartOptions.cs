using System.Collections.Immutable;
using Keva.Node.Hosting.Settings;

namespace Keva.Node.Configuration;

/// <summary>The options of the command line. <see cref="SettingsLoader"/> reads these, and the files that they name.</summary>
public sealed record StartOptions
{
    private readonly IReadOnlyDictionary<string, string>? environment;

    /// <summary><c>--config-file</c>: the path of a keva.toml, or null.</summary>
    public string? ConfigFile { get; init; }

    /// <summary>
    /// <c>--node-identity</c>: the name of the node. It selects a <c>[[node]]</c> of keva.toml, or names a node that no file lists.
    /// </summary>
    public string? NodeIdentity { get; init; }

    /// <summary><c>--working-directory</c>.</summary>
    public string? WorkingDirectory { get; init; }

    /// <summary><c>--keva-address</c>, <c>host:port</c>: the address for other nodes, if no file lists the node.</summary>
    public string? KevaAddress { get; init; }

    /// <summary><c>--user-address</c>, <c>host:port</c>: the address for users, if no file lists the node.</summary>
    public string? UserAddress { get; init; }

    /// <summary>
    /// <c>--join</c>: addresses of nodes in an existing cluster. Each element is one <c>host:port</c>, or several with commas between them.
    /// </summary>
    public IReadOnlyList<string> Join { get; init; } = [];

    /// <summary>
    /// <c>--new-cluster</c>: a node without data founds its cluster at once. It does not listen for the members of a former cluster, and
    /// ignores backups. A node with data keeps its cluster. Set this for a first start, or for a test.
    /// </summary>
    public bool NewCluster { get; init; }

    /// <summary><c>--hocon</c>: paths of files, or names of profiles (local, lan, wan). Later ones override earlier ones.</summary>
    public IReadOnlyList<string> Hocon { get; init; } = [];

    /// <summary><c>--set</c>: <c>path=value</c>. Later ones override earlier ones.</summary>
    public IReadOnlyList<string> Set { get; init; } = [];

    /// <summary>
    /// The environment variables. Variables that begin with <c>KEVA__</c> are settings. Substitutions in HOCON can use all variables.
    /// If you do not set this property, <c>AddKeva</c> and <c>WithKeva</c> use the variables of the process.
    /// </summary>
    public IReadOnlyDictionary<string, string> Environment
    {
        get => environment ?? ImmutableDictionary<string, string>.Empty;
        init => environment = value;
    }

    /// <summary><c>--etcd-address</c>, <c>host:port</c>. Only the keva program serves etcd's protocol.</summary>
    internal string? EtcdAddress { get; init; }

    /// <summary>Whether the node saves backups even without <c>backup.directory</c>. Only the keva program does that.</summary>
    internal bool BacksUpByDefault { get; init; }

    internal bool HasEnvironment => environment is not null;
}
