using System.Collections.Immutable;
using Keva.Node.Base.Network;
using Keva.Node.Configuration.Layers;
using Keva.Node.Hosting.Settings;

namespace Keva.Node.Configuration;

/// <summary>
/// The identity, the addresses and the directory of the node to start, and the nodes with which it forms or joins a cluster.
/// </summary>
/// <param name="Self">The name and the addresses of this node.</param>
/// <param name="WorkingDirectory">The directory with the node's data.</param>
/// <param name="InitialMembers">See <see cref="NodeSettings.InitialMembers"/>.</param>
/// <param name="JoinAddresses">See <see cref="NodeSettings.JoinAddresses"/>.</param>
/// <param name="WaitTime">The node's own election timeout; null if keva.toml gives none.</param>
/// <param name="Values">The values above, in the form in which <c>keva config show</c> lists them.</param>
internal sealed record ResolvedNode(
    InitialMember Self,
    string WorkingDirectory,
    ImmutableArray<InitialMember> InitialMembers,
    ImmutableArray<HostAndPort> JoinAddresses,
    SettingValue? WaitTime,
    ImmutableArray<EffectiveValue> Values)
{
    /// <inheritdoc cref="NodeSettings.EtcdEndpoint"/>
    public HostAndPort? EtcdEndpoint { get; init; }

    /// <inheritdoc cref="StartOptions.NewCluster"/>
    public bool IsNewCluster { get; init; }
}
