using Keva.Node.Contracts;
using Keva.Node.Contracts.Statistics;

namespace Keva.Node.Telemetry.Instruments;

/// <summary>Adds up a number over group 0 and the node's replicas of spaces and parts.</summary>
internal sealed class GroupTotals(NodeStatistics main, ClusterViewHolder views, Func<IReadOnlyList<SpaceMeasurements>> spaces)
{
    public long SumStores(Func<StoreStatistics, long> number) => number(main.Store) + spaces().Sum(space => number(space.Statistics));

    public long SumGateways(Func<GatewayStatistics, long> number) => number(main.Gateway) + spaces().Sum(space => number(space.Requests));

    public long SumLogs(Func<ConsensusStatistics, long> number) =>
        spaces().Select(space => space.Consensus).Append(views.Statistics).OfType<ConsensusStatistics>().Sum(number);
}
