using Keva.Journal.Directories;
using Keva.Node.Contracts;
using Keva.Node.Gossip;
using Keva.Node.Security;
using Keva.Node.Security.Admission;
using Keva.Node.Services.Access;

namespace Keva.Node.Hosting.Settings;

/// <summary>Converts a node's settings into the rules for who may use its ports.</summary>
internal static class AdmissionFactory
{
    public static PeerAdmission ForPeers(NodeSettings settings, NodeIdentity identity, KeyringFile keys)
    {
        var members = new KnownMembers(identity.Node, new ClusterId(identity.Cluster), TimeProvider.System);
        var addresses = new AddressAdmission(
            settings.Security.Allow, [.. ListedHosts(settings)], members, new SystemNameService(), TimeProvider.System);
        return new PeerAdmission(settings.Identity, addresses, () => keys.Current, settings.Security.Mode);
    }

    /// <param name="certificates">The node's certificate; null without TLS.</param>
    public static ClientAdmission ForClients(
        NodeSettings settings, AddressAdmission addresses, AccessControl access, CertificateStore? certificates)
    {
        string?[] own = [settings.Identity, settings.PeerEndpoint.Host, settings.HttpEndpoint.Host, settings.EtcdEndpoint?.Host];
        var names = own.Concat(ListedHosts(settings)).Concat(settings.Http.Hosts).ToHashSet(StringComparer.OrdinalIgnoreCase);
        return new ClientAdmission(settings.Identity, addresses, () => access.Tokens, IsOwnName);

        bool IsOwnName(string host) => names.Contains(host) || (certificates is not null && IsCertified(certificates, host));
    }

    /// <summary>The hosts in <c>--join</c> and in keva.toml.</summary>
    public static IEnumerable<string> ListedHosts(NodeSettings settings) =>
        settings.JoinAddresses.Select(seed => seed.Host).Concat(settings.ListedHosts);

    private static bool IsCertified(CertificateStore certificates, string host) =>
        Uri.CheckHostName(host) == UriHostNameType.Dns && certificates.Current.Certificate.MatchesHostname(host);
}
