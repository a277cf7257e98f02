using Keva.Cli.Printing;
using Keva.Node.Base.Network;
using Keva.Node.Configuration;
using Keva.Node.Configuration.KevaToml;
using Keva.Node.Hosting.Settings;
using Keva.Node.Security;

namespace Keva.Cli.Commands.Setup;

/// <summary>Writes the folders of <c>keva init</c>, completely or not at all.</summary>
internal static class ClusterFolders
{
    // The operator's keva.toml lists only the founders, so each added node leaves its address in a file of its own.
    private const string AddedSuffix = ".added.toml";

    public static void Create(string directory, string cluster, IReadOnlyList<PlannedNode> nodes, int? etcdPort)
    {
        using var staged = new StagedDirectory(directory);
        var home = new OperatorFolder(Path.Combine(staged.Root, OperatorFolder.Name));
        var secret = TokenSecret.Create();
        staged.Write(home.SecretFile, secret + "\n");
        var settings = SetupTexts.Settings(cluster, home.Certificates.GetOrCreateGossipKey(), TokenSecret.HashOf(secret))
            + string.Concat(nodes.Select(node => SetupTexts.NodeTable(node, etcdPort)));
        staged.Write(home.SettingsFile, settings);
        staged.Write(home.EnvironmentFile, SetupTexts.ShellVariables(nodes), isSecret: false);
        staged.Write(home.PathOf("prometheus.yml"), SetupTexts.Prometheus(nodes), isSecret: false);
        foreach (var node in nodes)
        {
            var certificate = WriteNode(staged, Path.Combine(staged.Root, node.Name), home, node, settings, seeds: []);
            staged.Write(home.PathOf(node.Name + ".pem"), certificate, isSecret: false);
        }

        staged.MoveIntoPlace();
        staged.Keep();
    }

    public static void Add(string directory, PlannedNode node, int? etcdPort)
    {
        var home = new OperatorFolder(Path.Combine(directory, OperatorFolder.Name));
        var founders = home.ListNodes();
        if (!File.Exists(home.Certificates.AuthorityKeyFile))
        {
            throw new IOException($"{home.Certificates.AuthorityKeyFile} is missing, so the node cannot get a certificate");
        }

        var copy = home.PathOf(node.Name + ".pem");
        if (home.Certificates.Nodes.Contains(node.Name, StringComparer.OrdinalIgnoreCase))
        {
            throw new IOException($"{copy} exists already; give the new node another name");
        }

        RequireFreeAddress(directory, home, node);

        // The node only joins. If all nodes were empty, its longer list of founders would otherwise make a second cluster.
        HostAndPort[] seeds = [.. founders.Select(founder => founder.Member.PeerEndpoint)];
        var table = SetupTexts.NodeTable(node, etcdPort ?? founders[0].Etcd?.Port);
        var settings = File.ReadAllText(home.SettingsFile) + table;
        var record = home.PathOf(node.Name + AddedSuffix);
        using var staged = new StagedDirectory(Path.Combine(directory, node.Name));
        var certificate = WriteNode(staged, staged.Root, home, node, settings, seeds);
        staged.MoveIntoPlace();
        try
        {
            staged.Write(copy, certificate, isSecret: false);
            staged.Write(record, table.TrimStart(), isSecret: false);
            staged.Keep();
        }
        catch (IOException)
        {
            File.Delete(copy);
            throw;
        }
    }

    /// <summary>Release 1.0.0 recorded an added node only in that node's folder.</summary>
    private static void RequireFreeAddress(string directory, OperatorFolder home, PlannedNode node)
    {
        var files = Directory.GetFiles(home.PathOf(""), "*" + AddedSuffix)
            .Concat(home.Certificates.Nodes.Select(name => Path.Combine(directory, name, "keva.toml")).Where(File.Exists));
        var founders = home.ListNodes().Select(founder => founder.Member).ToArray();
        foreach (var file in files)
        {
            var added = (KevaTomlReader.Read(file, [])?.Nodes ?? []).Select(other => other.Member).Except(founders);
            if (added.FirstOrDefault(other => IsUsed(other.PeerEndpoint) || IsUsed(other.HttpEndpoint)) is { } owner)
            {
                throw new InputException(
                    $"{owner.Name} was added at {owner.PeerEndpoint}; give the new node another address or port. "
                    + $"If {owner.Name} has left the cluster, delete {file}");
            }
        }

        bool IsUsed(HostAndPort address) => string.Equals(address.Host, node.Peer.Host, StringComparison.OrdinalIgnoreCase)
            && (address.Port == node.Peer.Port || address.Port == node.User.Port);
    }

    /// <returns>The node's certificate. The operator keeps a copy, from which a renewal takes the node's addresses.</returns>
    private static string WriteNode(
        StagedDirectory staged, string folder, OperatorFolder home, PlannedNode node, string settings, IReadOnlyList<HostAndPort> seeds)
    {
        var file = Path.Combine(folder, "keva.toml");
        staged.Write(file, settings);
        if (SettingsLoader.Check(new StartOptions { ConfigFile = file, NodeIdentity = node.Name }) is [var problem, ..])
        {
            throw new InputException($"these nodes could not start: {problem.Message}");
        }

        var issued = home.Certificates.IssueUnsaved(node.Name, node.Hosts, TimeSpan.FromDays(CertCommand.DefaultDays));
        staged.Write(Path.Combine(folder, node.Name + ".key"), issued.Key);
        staged.Write(Path.Combine(folder, node.Name + ".pem"), issued.Certificate, isSecret: false);
        staged.Write(Path.Combine(folder, "ca.pem"), AuthoritiesOf(home), isSecret: false);
        staged.Write(Path.Combine(folder, "keva.service"), SetupTexts.Unit(node.Name, seeds), isSecret: false);
        staged.Write(Path.Combine(folder, "install.sh"), SetupTexts.InstallScript, isSecret: false);
        return issued.Certificate;
    }

    // Not a copy of the file, because a PEM file may also contain the authority's key.
    private static string AuthoritiesOf(OperatorFolder home) =>
        PemFile.Read("the authority", home.Certificates.AuthorityFile).LoadCertificates().ExportCertificatePems() + "\n";
}
