using System.Runtime.CompilerServices;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Store.Spaces;

namespace Keva.Node.Routing;

/// <summary>Reads from the table of spaces which nodes have a replica of a space, and which nodes should have one.</summary>
internal static class SpaceMembers
{
    // The periodic checks ask for these several times a second for each space. A changed record is a new object.
    private static readonly ConditionalWeakTable<Space, ClusterConfiguration> DecodedKnown = [];

    /// <summary>The last known configuration of the space's Raft group.</summary>
    public static ClusterConfiguration Known(Space space) => DecodedKnown.GetOrAdd(space, static one => Decode(one.Configuration));

    /// <summary>The configuration that the space's Raft group should have.</summary>
    public static ClusterConfiguration Wanted(Space space) => space.IsSettled ? Known(space) : Decode(space.Wanted);

    /// <summary>All nodes that may have a replica now: those that should have one, and those that had one before.</summary>
    public static IEnumerable<NodeId> Possible(Space space) =>
        Wanted(space).Voters.Union(Known(space).Voters);

    private static ClusterConfiguration Decode(ReadOnlyMemory<byte> encoded) =>
        ClusterConfigurationCodec.TryDecode(encoded.Span, out var configuration) ? configuration : ClusterConfiguration.Empty;
}
