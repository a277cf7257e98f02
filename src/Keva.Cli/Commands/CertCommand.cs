using System.CommandLine;
using System.Globalization;
using Keva.Cli.Commands.Kubernetes;
using Keva.Cli.Outputs;
using Keva.Cli.Printing;
using Keva.Cli.Security;
using Keva.Node.Base;
using Keva.Node.Base.Network;
using Keva.Node.Configuration;
using Keva.Node.Configuration.KevaToml;

namespace Keva.Cli.Commands;

/// <summary><c>keva cert create</c>: creates a certificate authority for a cluster, and certificates for its nodes.</summary>
internal static class CertCommand
{
    public const int DefaultDays = 365;

    private const int MaxDays = 3650;

    private const string Description = """
        Creates certificates for the nodes, a gossip key, and the matching settings for keva.toml. If the directory has no certificate
        authority yet, the command creates one, too. Otherwise the command uses the existing authority to renew or add certificates. Give
        each node's name exactly as in its --node-identity. After the name, add the addresses at which clients reach the node, separated by
        commas. With --config-file, names and addresses can come from that file. Without names and without --config-file, the command renews
        all certificates in the directory.

        Example:
          keva cert create certs --config-file ./keva.toml
          keva cert create certs host1,10.0.0.1 host2,10.0.0.2 host3,db3.example.com
          keva cert create certs
        """;

    public static Command Create()
    {
        var command = new Command("cert", "Makes certificates for TLS.");
        command.Subcommands.Add(CreateCreate());
        command.Subcommands.Add(CertKubernetesCommand.Create());
        return command;
    }

    private static Command CreateCreate()
    {
        var directory = new Argument<string>("directory") { Description = "the directory for the certificates and keys" };
        var names = new Argument<string[]>("name")
        {
            Description = "the nodes; each is a name, optionally followed by its addresses, as in host1,10.0.0.1,10.0.1.1",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var configFile = new Option<string?>("--config-file")
        {
            HelpName = "file",
            Description = "keva.toml with the nodes and their addresses",
        };
        var days = new Option<int>("--days")
        {
            HelpName = "number",
            Description = "how many days the certificates are valid",
            DefaultValueFactory = _ => DefaultDays,
        };
        var format = new OutputFormatOption();
        var create = new Command("create", Description) { directory, names, configFile, days };
        format.AddTo(create);
        create.SetAction(parsed => Run(
            parsed.GetValue(directory)!,
            parsed.GetValue(names) ?? [],
            parsed.GetValue(configFile),
            parsed.GetValue(days),
            format.Read(parsed)));
        return create;
    }

    private static int Run(string directory, string[] names, string? configFile, int days, CommandOutput output)
    {
        var certificates = new CertificateDirectory(directory, TimeProvider.System);
        var problems = new List<string>();
        var nodes = NodesOf(names, configFile, certificates, problems);
        if (days is < 1 or > MaxDays)
        {
            problems.Add($"--days is from 1 to {MaxDays}");
        }

        if (problems.Count > 0)
        {
            problems.ForEach(Terminal.Error);
            return ExitCode.Usage;
        }

        try
        {
            var made = certificates.Issue(
                nodes, TimeSpan.FromDays(days), configFile is null ? "." : Path.GetDirectoryName(Path.GetFullPath(configFile))!);
            output.Print(
                new CertificatesOutput(
                    certificates.AuthorityFile,
                    certificates.SettingsFile,
                    made.Select(one => new CertificateOutput(one.Node, one.File, one.Names, one.Expiry.UtcDateTime))),
                CliJson.Default.CertificatesOutput,
                TextOf(certificates, made));
            return ExitCode.Ok;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            Terminal.Error(exception.Message);
            return ExitCode.Failure;
        }
    }

    /// <summary>
    /// Returns the nodes named on the command line. If none are named, returns the nodes listed in the configuration file. Without a
    /// configuration file, returns the nodes that already have a certificate.
    /// </summary>
    private static List<(string Identity, IReadOnlyList<string> Addresses)> NodesOf(
        string[] names, string? configFile, CertificateDirectory certificates, List<string> problems)
    {
        var misread = new List<ConfigurationProblem>();
        var listed = configFile is null ? [] : KevaTomlReader.Read(configFile, misread)?.Nodes ?? [];
        problems.AddRange(misread.Select(problem => problem.ToString()));
        if (names.Length == 0)
        {
            names = configFile is null ? [.. certificates.Nodes] : [.. listed.Select(node => node.Member.Name)];
        }

        if (names.Length == 0 && problems.Count == 0)
        {
            problems.Add("name the nodes, by identity, or give the --config-file that lists them");
        }

        var nodes = new List<(string, IReadOnlyList<string>)>();
        foreach (var name in names)
        {
            // The user may also name a node by its address, if the configuration file contains that address.
            var parts = name.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
            var known = listed.FirstOrDefault(node =>
                parts.Length > 0 && (node.Member.Name == parts[0] || node.Member.PeerEndpoint.Host == parts[0]))?.Member;
            var identity = known?.Name ?? parts.FirstOrDefault("");
            string[] addresses = [.. known is null ? Array.Empty<string>() : [known.HttpEndpoint.Host], .. parts.Skip(1)];
            if (ValidateNode(identity, addresses) is { } problem)
            {
                problems.Add(problem);
            }

            nodes.Add((identity, addresses));
        }

        return nodes;
    }

    public static string? ValidateNode(string identity, string[] addresses)
    {
        if (NodeName.Validate(identity) is { } problem)
        {
            return $"{problem}; write the node's addresses after its identity, with a comma before each";
        }

        if (identity == CertificateDirectory.AuthorityName)
        {
            return $"the authority's files are called '{identity}' here: give the node another identity";
        }

        if (identity == CertificateDirectory.GossipKeyName)
        {
            return $"the gossip key's file is called '{identity}' here: give the node another identity";
        }

        // The node's name becomes a DNS name in the certificate. Each label of a DNS name has at most 63 characters, but the name of a node
        // may be longer.
        return Uri.CheckHostName(identity) == UriHostNameType.Unknown
            ? $"'{identity}' cannot stand in a certificate: between two dots there may be 1 to 63 characters"
            : addresses.Select(HostAndPort.ProblemWithHost).FirstOrDefault(wrong => wrong is not null);
    }

    private static string TextOf(CertificateDirectory certificates, IReadOnlyList<NewCertificate> made)
    {
        var lines = made.Select(one => string.Create(
            CultureInfo.InvariantCulture, $"{one.File}: for {string.Join(", ", one.Names)}; valid until {one.Expiry:yyyy-MM-dd}"));
        return $"""
            {string.Join('\n', lines)}

            If keva.toml has no [security] yet: cat {certificates.SettingsFile} >> keva.toml
            Each node needs its own .pem and .key and {certificates.AuthorityFile}; users need the latter (--ca).
            {certificates.AuthorityKeyFile} makes further certificates: keep it where no node is.
            """;
    }
}
