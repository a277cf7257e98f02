using System.Collections.Immutable;
using Keva.Node.Base;
using Keva.Node.Base.Network;
using Keva.Node.Base.Text;
using Keva.Node.Configuration.KevaToml;

namespace Keva.Node.Configuration;

/// <summary>
/// Determines which node to start: either a node that keva.toml lists, or one that the command line describes. Without any options, the
/// node forms a cluster on its own.
/// </summary>
internal sealed class NodeResolver
{
    private const string DefaultIdentity = "keva";
    private const string DefaultWorkingDirectory = "keva-data";
    private static readonly HostAndPort DefaultPeerEndpoint = new("127.0.0.1", 3700);
    private static readonly HostAndPort DefaultHttpEndpoint = new("127.0.0.1", 3800);
    private static readonly ConfigurationOrigin Default = new(OriginKind.Reference, "default");

    private readonly StartOptions options;
    private readonly List<ConfigurationProblem> problems;
    private readonly HostAndPort? kevaAddress;
    private readonly HostAndPort? userAddress;
    private readonly ImmutableArray<HostAndPort> join;

    private NodeResolver(StartOptions options, List<ConfigurationProblem> problems)
    {
        this.options = options;
        this.problems = problems;
        kevaAddress = ParseAddress("--keva-address", options.KevaAddress);
        userAddress = ParseAddress("--user-address", options.UserAddress);
        var seeds = options.Join.SelectMany(list => list.Split(','));
        join = [.. seeds.Select(address => ParseAddress("--join", address)).OfType<HostAndPort>()];
    }

    private bool HasAddresses => options.KevaAddress is not null && options.UserAddress is not null;

    /// <summary>Returns the node to start. If the options do not say which node, reports the reason and returns null.</summary>
    public static ResolvedNode? Resolve(StartOptions options, KevaTomlFile? file, List<ConfigurationProblem> problems)
    {
        var before = problems.Count;
        var resolver = new NodeResolver(options, problems);
        resolver.CheckOptions();
        if (problems.Count > before)
        {
            return null;
        }

        var resolved = file is null ? resolver.ResolveWithoutFile() : resolver.ResolveWithFile(file);
        resolved = resolved is null ? null : resolver.AddEtcd(resolved, file?.Nodes.FirstOrDefault(node => node.Member == resolved.Self));
        return problems.Count > before || resolved is null ? null : resolved with { IsNewCluster = options.NewCluster };
    }

    private void CheckOptions()
    {
        if (options.NodeIdentity is { } identity && NodeName.Validate(identity) is { } problem)
        {
            Report("--node-identity", problem);
        }

        if (options.WorkingDirectory is { } directory && string.IsNullOrWhiteSpace(directory))
        {
            Report("--working-directory", "the path is empty");
        }

        if (options.KevaAddress is null != options.UserAddress is null)
        {
            var missing = options.KevaAddress is null ? "--keva-address" : "--user-address";
            Report(missing, "--keva-address and --user-address belong together; give both, each as host:port");
        }

        if (kevaAddress is not null && string.Equals(kevaAddress.SocketName, userAddress?.SocketName, StringComparison.Ordinal))
        {
            Report("--user-address", $"{userAddress} is the --keva-address, too; nodes and users need different ports");
        }

        if (options.Join.Count > 0 && options.NodeIdentity is null)
        {
            Report("--join", "a node that joins needs a name of its own: --node-identity NAME");
        }
    }

    private ResolvedNode AddEtcd(ResolvedNode resolved, ConfiguredNode? listed)
    {
        const string Name = "--etcd-address";
        var given = ParseAddress(Name, options.EtcdAddress);
        if (given is not null && listed?.Etcd is not null)
        {
            Report(Name, $"{listed.Origin} has an etcd_port already; leave out {Name}, or change the file");
        }

        if (given?.SocketName == resolved.Self.PeerEndpoint.SocketName || given?.SocketName == resolved.Self.HttpEndpoint.SocketName)
        {
            Report(Name, $"the node uses {given} already; etcd's clients need a port of their own");
        }

        return (given ?? listed?.Etcd) is not { } endpoint ? resolved : resolved with
        {
            EtcdEndpoint = endpoint,
            Values = resolved.Values.Add(new("node.etcd-address", endpoint.ToString(), given is null ? listed!.Origin : Option(Name))),
        };
    }

    private ResolvedNode? ResolveWithFile(KevaTomlFile file)
    {
        var only = file.Nodes.Count == 1 ? file.Nodes[0] : null;
        var listed = options.NodeIdentity is { } wanted
            ? file.Nodes.FirstOrDefault(node => string.Equals(node.Member.Name, wanted, StringComparison.Ordinal))
            : only;
        if (listed is not null)
        {
            return ResolveListed(file, listed);
        }

        if (HasAddresses && (join.Length > 0 || file.Nodes.Count == 0))
        {
            return ResolveFromOptions();
        }

        ReportNotListed(file);
        return null;
    }

    private ResolvedNode? ResolveListed(KevaTomlFile file, ConfiguredNode listed)
    {
        var name = listed.Member.Name;
        if (HasAddresses)
        {
            Report(
                "--keva-address",
                $"{listed.Origin} has the addresses of '{name}' already; leave out --keva-address and --user-address, or change the file");
            return null;
        }

        var members = file.Nodes.OrderBy(node => node.Member.Name, StringComparer.Ordinal).ToList();
        var directory = options.WorkingDirectory ?? Path.Combine(DefaultWorkingDirectory, name);
        var identityOrigin = options.NodeIdentity is null ? listed.Origin : Option("--node-identity");
        return new ResolvedNode(
            listed.Member,
            directory,
            join.Length > 0 ? [] : [.. members.Select(node => node.Member)],
            join,
            listed.WaitTime,
            [
                .. Describe(listed.Member, identityOrigin, listed.Origin, directory),
                .. join.Length > 0 ? [] : members.SelectMany(DescribeMember),
            ]);
    }

    private void ReportNotListed(KevaTomlFile file)
    {
        if (file.Nodes.Count == 0)
        {
            problems.Add(new ConfigurationProblem(
                file.Origin,
                "the file lists no [[node]]; add one, or give --node-identity, --keva-address and --user-address"));
        }
        else if (options.NodeIdentity is { } identity)
        {
            var suggestion = NameSuggestion.Suggest(identity, file.Nodes.Select(node => node.Member.Name));
            Report(
                "--node-identity",
                $"'{identity}' is not in {file.Name}, which lists {file.Identities}{suggestion}");
        }
        else
        {
            problems.Add(new ConfigurationProblem(
                file.Origin,
                $"the file lists several nodes; choose one of them with --node-identity: {file.Identities}"));
        }
    }

    private ResolvedNode? ResolveWithoutFile()
    {
        if (HasAddresses || options.NodeIdentity is null)
        {
            return ResolveFromOptions();
        }

        Report(
            options.Join.Count > 0 ? "--join" : "--node-identity",
            $"the addresses of '{options.NodeIdentity}' are not known; "
            + "give --config-file with a file that lists this node, or --keva-address and --user-address");
        return null;
    }

    /// <summary>
    /// Takes the node's name and addresses from the command line, because no file lists the node. Without --join, the node forms a cluster
    /// on its own.
    /// </summary>
    private ResolvedNode ResolveFromOptions()
    {
        var self = new InitialMember(
            options.NodeIdentity ?? DefaultIdentity,
            kevaAddress ?? DefaultPeerEndpoint,
            userAddress ?? DefaultHttpEndpoint);
        var directory = options.WorkingDirectory
            ?? (options.NodeIdentity is null ? DefaultWorkingDirectory : Path.Combine(DefaultWorkingDirectory, self.Name));
        var values = Describe(
            self,
            options.NodeIdentity is null ? Default : Option("--node-identity"),
            HasAddresses ? Option("--keva-address, --user-address") : Default,
            directory);
        return new ResolvedNode(self, directory, join.Length > 0 ? [] : [self], join, WaitTime: null, [.. values]);
    }

    private IEnumerable<EffectiveValue> Describe(
        InitialMember self,
        ConfigurationOrigin identityOrigin,
        ConfigurationOrigin addressOrigin,
        string directory)
    {
        yield return new EffectiveValue("node.identity", self.Name, identityOrigin);
        yield return new EffectiveValue("node.keva-address", self.PeerEndpoint.ToString(), addressOrigin);
        yield return new EffectiveValue("node.user-address", self.HttpEndpoint.ToString(), addressOrigin);
        yield return new EffectiveValue(
            "node.working-directory",
            directory,
            options.WorkingDirectory is null ? Default : Option("--working-directory"));
        if (join.Length > 0)
        {
            yield return new EffectiveValue("node.join", string.Join(",", join), Option("--join"));
        }
    }

    private static IEnumerable<EffectiveValue> DescribeMember(ConfiguredNode node)
    {
        var path = $"members.{Hocon.HoconPath.Render([node.Member.Name])}";
        yield return new EffectiveValue($"{path}.keva-address", node.Member.PeerEndpoint.ToString(), node.Origin);
        yield return new EffectiveValue($"{path}.user-address", node.Member.HttpEndpoint.ToString(), node.Origin);
    }

    private HostAndPort? ParseAddress(string option, string? text)
    {
        if (text is null)
        {
            return null;
        }

        if (!HostAndPort.TryParse(text, out var address, out var problem))
        {
            Report(option, problem);
        }

        return address;
    }

    private void Report(string option, string message) => problems.Add(new ConfigurationProblem(Option(option), message));

    private static ConfigurationOrigin Option(string name) => new(OriginKind.CommandLine, name);
}
