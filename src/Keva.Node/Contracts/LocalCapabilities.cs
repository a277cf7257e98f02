using Keva.Node.Gateway;

namespace Keva.Node.Contracts;

/// <summary>The capabilities of this release.</summary>
internal static class LocalCapabilities
{
    public const NodeAbilities All = NodeAbilities.Baseline | NodeAbilities.KeptMoments | NodeAbilities.VersionFloor;

    /// <summary>Whether no member is known to lack the capability. So a member that is down turns no feature off.</summary>
    public static bool IsCommon(NodeAbilities capability, ClusterView view) =>
        view.Members.All(member => member.Capabilities?.HasFlag(capability) != false);
}
