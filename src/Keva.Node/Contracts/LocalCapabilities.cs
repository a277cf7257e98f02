using Keva.Node.Gateway;

namespace Keva.Node.Contracts;

/// <summary>The capabilities of this release.</summary>
internal static class LocalCapabilities
{
    public const NodeAbilities All =
        Baseline | NodeAbilities.KeptMoments | NodeAbilities.VersionFloor | NodeAbilities.DecidesStops | NodeAbilities.UpperBounds;

    /// <summary>
    /// The 22 flags of release 1.3.0. Every peer has them, but a node of 1.3.0 turns a feature off unless its peers announce the flag.
    /// </summary>
    private const NodeAbilities Baseline = (NodeAbilities)0xfe7fff;

    /// <summary>Whether no member is known to lack the capability. So a member that is down turns no feature off.</summary>
    public static bool IsCommon(NodeAbilities capability, ClusterView view) =>
        view.Members.All(member => member.Capabilities?.HasFlag(capability) != false);
}
