using Keva.Node.Gateway;
using Keva.Node.Health;
using Keva.Node.State;

namespace Keva.Node.Spaces;

/// <summary>Asks a member of a space for the status of the space. The answer is a <see cref="SpaceStatus"/>.</summary>
internal sealed record AskSpaceStatus
{
    public static readonly AskSpaceStatus Instance = new();
}

/// <summary>The status of a space, as one of its members sees it.</summary>
/// <param name="Error">Why the status is unknown; null if it is known.</param>
/// <param name="Leader">The name of the member that leads the space's group; null if there is none.</param>
/// <param name="Keys">How many keys the space has.</param>
/// <param name="Bytes">The size of the space's keys and values in bytes.</param>
/// <param name="Health">The health of the members.</param>
internal sealed record SpaceStatus(KevaFailure? Error, string? Leader, long Keys, long Bytes, ClusterHealth Health)
{
    public static SpaceStatus Unknown(KevaFailure error) => new(error, null, 0, 0, ClusterHealth.Nothing);

    /// <summary>The status as the replica on this node sees it.</summary>
    public static SpaceStatus Of(ClusterView view, StoreStatistics statistics) =>
        new(null, view.LeaderMember?.Name, statistics.Keys, statistics.Bytes, view.Health);
}
