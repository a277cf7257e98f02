using Keva.Journal.Directories;
using Keva.Node.Contracts;
using Keva.Raft.Membership;
using Keva.Store.Commands;

namespace Keva.Node.Membership.Joining;

/// <summary>Builds the handshake that a node sends to its peers.</summary>
internal static class GreetingFactory
{
    public static PeerHello Create(MembershipOptions options, NodeIdentity identity) =>
        new(
            options.ClusterName,
            new ClusterId(identity.Cluster),
            identity.Node,
            identity.Name,
            options.PeerEndpoint.ToString(),
            options.HttpEndpoint.ToString(),
            options.Version,
            ClusterConfigurationCodec.TryDecode(identity.FirstConfiguration.Span, out var configuration) ? configuration : null)
        {
            CommandVersion = CommandVersions.Latest,
            WantedCommandVersion = options.WantedCommandVersion,
            Tls = options.Tls,
            Abilities = LocalCapabilities.All,
        };
}
