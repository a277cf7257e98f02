using Keva.Node.Contracts.Messages;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Store.Commands;

namespace Keva.Node.Group.Upgrades;

/// <summary>Decides which version of log commands a cluster may use while its nodes are upgraded one by one.</summary>
/// <param name="self">This node, which can read the latest version.</param>
internal sealed class CommandVersionPolicy(NodeId self)
{
    /// <summary>
    /// The version that the log may use from now on; null for no change. A member that does not answer is assumed to read only
    /// <see cref="CommandVersions.Floor"/>, because it may come back with the oldest release that is admitted.
    /// </summary>
    /// <param name="configuration">The cluster's Raft configuration.</param>
    /// <param name="connected">The members that answer.</param>
    /// <param name="wanted">The highest version that the cluster needs (<see cref="CommandVersions.Automatic"/>).</param>
    public int? Next(ClusterConfiguration configuration, IReadOnlyDictionary<NodeId, PeerConnected> connected, int wanted)
    {
        var common = Math.Min(wanted, configuration.Members.Min(member => VersionOf(member.Id, connected)));
        return common > configuration.CommandVersion ? common : null;
    }

    /// <summary>
    /// The names of the members that cannot read the wanted version yet, sorted; empty if the cluster already uses this version.
    /// </summary>
    public IReadOnlyList<string> HeldBackBy(
        ClusterConfiguration configuration, IReadOnlyDictionary<NodeId, PeerConnected> connected, int wanted) =>
        configuration.CommandVersion >= wanted
            ? []
            : [.. configuration.Members
                .Where(member => VersionOf(member.Id, connected) < wanted)
                .Select(member => member.Name)
                .Order(StringComparer.Ordinal)];

    public int VersionOf(NodeId member, IReadOnlyDictionary<NodeId, PeerConnected> connected) =>
        member == self ? CommandVersions.Latest : connected.GetValueOrDefault(member)?.CommandVersion ?? CommandVersions.Floor;
}
