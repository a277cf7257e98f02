using System.Text.Json.Serialization;
using Keva.Node.Routing;
using Keva.Store;

namespace Keva.Node.Recovery.Repairs;

/// <summary>What group 0 knows about the spaces and parts, and a backup lacks. A new group 0 finds their replicas with it.</summary>
/// <param name="FormerClusters">The ids that the cluster had before its recoveries.</param>
internal sealed record GroupTable(
    IReadOnlyList<GroupTable.Entry> Spaces, IReadOnlyList<string> FormerClusters, int CommandVersion, long Revision)
{
    /// <summary>The record of the layout; null if the cluster has never moved keys.</summary>
    public byte[]? Layout { get; init; }

    /// <summary>The serializer does not check the elements of lists.</summary>
    [JsonIgnore]
    public bool IsWhole => Spaces.All(space => space is not null) && FormerClusters.All(id => id is not null);

    public static GroupTable Of(StateMachine main, IReadOnlyList<string> formerClusters, int commandVersion)
    {
        // Later targets may be lost, so only the spaces' leaders know the possible voters.
        var spaces = main.Spaces.All.Select(space => new Entry(space.Prefix.ToArray(), (space with { EarlierTargets = null }).Encode()));
        var layout = ReplicaInventory.Encode(GroupsWithoutLayout.LayoutToCopy(main.Spaces));
        return new GroupTable([.. spaces], formerClusters, commandVersion, main.Revision) { Layout = layout };
    }

    /// <param name="Record">The value of the space's record in group 0.</param>
    internal sealed record Entry(byte[] Prefix, byte[] Record);
}
