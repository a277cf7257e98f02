using System.Collections.Immutable;
using Keva.Node.Configuration;
using Keva.Node.Security;
using Keva.Node.Security.Tls;

namespace Keva.Node.Hosting.Settings;

/// <summary>
/// Loads the files for TLS as a node does, and reports every problem that would make this node or other nodes refuse the files.
/// </summary>
internal static class CertificateCheck
{
    /// <param name="nodes">The settings of one node, or of all nodes in a file. All settings are valid.</param>
    /// <param name="clock">Gives the time at which the certificates must be valid.</param>
    public static ImmutableArray<ConfigurationProblem> Run(IReadOnlyList<SettingsLoadResult> nodes, TimeProvider clock)
    {
        // The private key of a node is only on that node's machine. So if the configuration file lists several nodes, check only the nodes
        // whose key is on this machine.
        var secured = nodes.Where(node => node.Settings!.Security.Mode != TlsMode.Off).ToList();
        var here = secured.Where(node => File.Exists(node.Settings!.Security.Key)).ToList();
        return [.. (here.Count > 0 ? here : secured).Select(node => Check(node, clock)).OfType<ConfigurationProblem>()];
    }

    private static ConfigurationProblem? Check(SettingsLoadResult node, TimeProvider clock)
    {
        if (Validate(node.Settings!, clock) is not { } problem)
        {
            return null;
        }

        // The text of the problem begins with a setting's name and a colon. That setting holds the path of the faulty file.
        var setting = problem[..problem.IndexOf(':', StringComparison.Ordinal)];
        return new ConfigurationProblem(node.Effective.Values.First(value => value.Path == setting).Origin, problem);
    }

    private static string? Validate(NodeSettings settings, TimeProvider clock)
    {
        try
        {
            using var store = new CertificateStore(settings.Security);
            return Validate(store.Current, settings, clock.GetUtcNow()) is { } problem
                ? $"security.certificate: {settings.Security.Certificate}: {problem}"
                : null;
        }
        catch (IOException exception)
        {
            return exception.Message;
        }
    }

    private static string? Validate(NodeCertificate certificate, NodeSettings settings, DateTimeOffset now)
    {
        if (certificate.ValidateTime(now) is { } problem)
        {
            return problem;
        }

        // In a single-node cluster, only clients see the certificate, and clients do not require it to contain the node's name.
        var isAlone = settings.InitialMembers.Length < 2 && settings.JoinAddresses.IsEmpty;
        return isAlone ? null : PeerTrust.ValidateName(certificate.Certificate, settings.Identity);
    }
}
