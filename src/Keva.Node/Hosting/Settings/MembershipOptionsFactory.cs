using Keva.Node.Membership;

namespace Keva.Node.Hosting.Settings;

/// <summary>Selects those of a node's settings that its membership needs.</summary>
internal static class MembershipOptionsFactory
{
    public static MembershipOptions Create(NodeSettings settings) => new(
        settings.Identity,
        settings.ClusterName,
        settings.PeerEndpoint,
        settings.HttpEndpoint,
        settings.InitialMembers,
        settings.JoinAddresses,
        settings.Raft.ElectionTimeout,
        settings.Security.Mode,
        settings.Membership,
        settings.Transport)
    {
        AdoptsClusterName = settings.AdoptsClusterName,
        IsNewCluster = settings.IsNewCluster,
        EtcdUrl = settings.EtcdUrl,
        WantedCommandVersion = settings.Clustering.CommandVersion,
    };
}
