using Keva.Node.Base.Tracing;

namespace Keva.Node.Contracts.Statistics;

/// <summary>The statistics of a node's actors. Updating them costs almost nothing, so they are updated even if nobody reads them.</summary>
internal sealed class NodeStatistics
{
    public GatewayStatistics Gateway { get; } = new();

    public StoreStatistics Store { get; } = new();

    public GossipStatistics Gossip { get; } = new();

    /// <summary>The writes that are being traced.</summary>
    public TracedWrites TracedWrites { get; } = new();

    internal FoundingStatus Founding { get; } = new();
}
