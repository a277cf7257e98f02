using Keva.Journal.Directories;
using Keva.Node.Contracts;
using Keva.Node.Gossip;

namespace Keva.Node.Hosting.Settings;

/// <summary>Selects those of a node's settings and ports that its gossip needs.</summary>
internal static class SerfActorSetupFactory
{
    public static SerfActorSetup Create(NodeSettings settings, NodePorts ports, NodeIdentity identity, Random random) => new(
        identity.Node,
        settings.Identity,
        settings.ClusterName,
        new ClusterId(identity.Cluster),
        settings.PeerEndpoint.ToString(),
        settings.HttpEndpoint.ToString(),
        ports.Version,
        settings.Gossip,
        ports.Gossip,
        ports.Clock,
        new Random(random.Next()),
        ports.GossipKeys,
        ports.Logger,
        ports.Statistics.Gossip)
    {
        Tls = settings.Security.Mode,
        Zone = settings.Membership.Zone,
        EtcdUrl = settings.EtcdUrl,
    };
}
