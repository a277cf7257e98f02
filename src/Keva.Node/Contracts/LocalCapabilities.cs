using Keva.Node.Gateway;
using Keva.Node.Remoting;

namespace Keva.Node.Contracts;

/// <summary>
/// The capabilities of this release. The value of <see cref="NodeAbilities.Latest"/> is part of the released API, so it cannot include
/// them.
/// </summary>
internal static class LocalCapabilities
{
    public const NodeAbilities All = NodeAbilities.AnonymousRights | NodeAbilities.StoreLimit | NodeAbilities.ClockReport
        | NodeAbilities.Relay | NodeAbilities.Attachments | NodeAbilities.Fitness
        | NodeAbilities.SpaceRebuild | NodeAbilities.Bundles | NodeAbilities.WatchCount | NodeAbilities.EvictionReport
        | NodeAbilities.BriefDeletions | NodeAbilities.HistoryCheck | NodeAbilities.SnapshotWindow | NodeAbilities.OrderedRequests
        | NodeAbilities.SessionRevocation | NodeAbilities.AwaitedCommits | NodeAbilities.TermIdentities | NodeAbilities.ChangeFeeds
        | NodeAbilities.Quotas | NodeAbilities.Usage | NodeAbilities.VoteHandover | NodeAbilities.BackupFiles
        | NodeAbilities.KeptMoments | NodeAbilities.VersionFloor;

    /// <summary>Whether no member is known to lack the capability. So a member that is down turns no feature off.</summary>
    public static bool IsCommon(NodeAbilities capability, ClusterView view) =>
        view.Members.All(member => member.Capabilities?.HasFlag(capability) != false);

    /// <summary>Whether a node with these capabilities can read reports of capacity, and refusals by a full store.</summary>
    public static bool SupportsStoreLimit(NodeAbilities? capabilities) => capabilities?.HasFlag(NodeAbilities.StoreLimit) == true;
}
