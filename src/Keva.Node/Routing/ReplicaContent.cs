using Keva.Store.Layouts;
using Keva.Store.Spaces;

namespace Keva.Node.Routing;

/// <summary>What a replica has after all entries of its log.</summary>
/// <param name="Layout">Says which keys the replica has.</param>
internal sealed record ReplicaContent(long Keys, Layout Layout)
{
    /// <param name="own">The table in the replica's own state.</param>
    public static ReplicaContent Of(Space space, long keys, SpaceTable own) => new(keys, own.OwnLayout(space));
}
