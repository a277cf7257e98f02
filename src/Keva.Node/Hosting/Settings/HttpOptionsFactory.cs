using Keva.Node.Http.Server;
using Keva.Node.Security;

namespace Keva.Node.Hosting.Settings;

/// <summary>Converts the settings of the HTTP interface into the options of its server.</summary>
internal static class HttpOptionsFactory
{
    /// <param name="settings">The node's settings.</param>
    /// <param name="certificates">The node's certificate; null without TLS.</param>
    public static KevaHttpOptions Create(NodeSettings settings, CertificateStore? certificates) => new()
    {
        Host = settings.Http.ListenEverywhere ? KevaHttpOptions.AnyHost : settings.HttpEndpoint.Host,
        Port = settings.HttpEndpoint.Port,
        HasNeighbourOnLoopback = !settings.PeerEndpoint.IsLoopback
            && AdmissionFactory.ListedHosts(settings).Any(host => (settings.PeerEndpoint with { Host = host }).IsLoopback),
        MaxKeyBytes = settings.Store.MaxKeyBytes,
        MaxValueBytes = settings.Store.MaxValueBytes,
        Settings = settings.Http,
        KeepsPreviousValues = settings.KeepsPreviousValues,
        Certificates = certificates,
    };
}
